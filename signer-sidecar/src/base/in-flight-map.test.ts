import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { InFlightMap } from './in-flight-map.ts';

test('replaces a value in place, and appends a key that was deleted before', () => {
  const map = new InFlightMap<string, number>();
  for (const key of ['a', 'b', 'c']) map.set(key, 1);
  map.set('b', 2);
  map.delete('a');
  map.delete('absent');
  expect([map.size, map.get('a'), map.get('b')]).toEqual([2, undefined, 2]);
  map.set('a', 3);
  expect([...map].flat()).toEqual(['b', 2, 'c', 1, 'a', 3]);
});

test('skips an entry that is deleted during iteration', () => {
  const map = new InFlightMap<string, number>();
  for (const [value, key] of ['a', 'b', 'c'].entries()) map.set(key, value);
  const visited = [];
  for (const [key, value] of map) {
    visited.push(value);
    map.delete(key);
    map.delete('b');
  }
  expect(visited).toEqual([0, 2]);
});

test('does not retain a deleted value through a discarded table', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  const map = new InFlightMap<number, object>();
  // An open iterator keeps discarded tables reachable, as the old generation does between full collections.
  const iterator = map.keys();
  const values = Array.from({ length: 64 }, (_, key) => {
    map.set(key, { key });
    return new WeakRef(map.get(key)!);
  });
  for (const key of values.keys()) map.delete(key);
  await setImmediate();
  collect();
  expect(values.filter((value) => value.deref() !== undefined)).toHaveLength(0);
  expect([...iterator]).toEqual([]);
});
