import v8 from 'node:v8';
import vm from 'node:vm';
import { expect, it } from 'vitest';
import { SharedStrings } from './shared-strings.ts';

const text = (letter: string) => `${letter}${'x'.repeat(100_000)}`;
/** Copies a string to new memory. */
const copy = (value: string) => Buffer.from(value, 'latin1').toString('latin1');

/** Returns the heap size after garbage collection, in bytes. */
function used(): number {
  v8.setFlagsFromString('--expose-gc');
  vm.runInNewContext('gc')();
  return process.memoryUsage().heapUsed;
}

it('stores equal strings once', () => {
  const shared = new SharedStrings();
  const before = used();
  const kept = Array.from({ length: 200 }, () => shared.shareValues({ long: copy(text('a')), short: 'b', number: 1 }));
  // Separate copies would take 20 MB.
  expect(used() - before).toBeLessThan(5e6);
  expect(kept.every(({ long, short, number }) => long === text('a') && short === 'b' && number === 1)).toBe(true);
});

it('returns an equal string even after eviction', () => {
  const shared = new SharedStrings(2);
  for (const letter of ['a', 'b', 'a', 'c', 'b', 'a']) expect(shared.share(copy(text(letter)))).toBe(text(letter));
  const values = { short: 'a' };
  expect(shared.shareValues(values)).toBe(values);
});
