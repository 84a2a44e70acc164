import type { Head } from '@quorum-operator/common/formats/audit/chain.ts';
import { expect, test } from 'vitest';
import { OwnEntries } from './own-entries.ts';

const at = (sequence: number): Head => ({ writer: 'n1', sequence, hash: `hash-${sequence}` });

test.each<[string, Head, Head, boolean]>([
  ['consecutive commits', at(2), at(6), true],
  ['a range that starts before the first commit', at(1), at(6), false],
  ["a range with another process's entry", at(4), at(9), false],
  ["a range after another process's entry", at(7), at(9), true],
  ['a head with another hash', at(2), { ...at(6), hash: 'forged' }, false],
  ['a head in another chain', at(2), { ...at(6), writer: 'n2' }, false],
  ['a head at another sequence', at(2), { ...at(6), sequence: 5 }, false],
])('decides whether this process wrote %s', (_, from, to, expected) => {
  const own = new OwnEntries();
  own.add(at(2), at(4));
  own.add(at(4), at(6));
  own.add(at(7), at(9));
  expect(own.has(from, to)).toBe(expected);
});

test('forgets the oldest commit at its limit', () => {
  const own = new OwnEntries(2);
  for (const sequence of [1, 2, 3]) own.add(at(sequence - 1), at(sequence));
  expect([1, 2, 3].map((sequence) => own.has(at(0), at(sequence)))).toEqual([false, true, true]);
});
