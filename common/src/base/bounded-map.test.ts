import { expect, test } from 'vitest';
import { BoundedMap } from './bounded-map.ts';

test('drops the entry that was written longest ago, even if it was just read', () => {
  const map = new BoundedMap<string, number>(2).set('a', 1).set('b', 2).set('a', 3);
  expect(map.get('b')).toBe(2);
  expect(Object.fromEntries(map.set('c', 4))).toEqual({ a: 3, c: 4 });
});
