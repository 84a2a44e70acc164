import v8 from 'node:v8';
import vm from 'node:vm';
import { expect, it } from 'vitest';
import { shareStrings } from './shared-strings.ts';

/** Returns the heap size after garbage collection, in bytes. */
function used(): number {
  v8.setFlagsFromString('--expose-gc');
  vm.runInNewContext('gc')();
  return process.memoryUsage().heapUsed;
}

it('stores equal strings once, at any depth', () => {
  const json = JSON.stringify({
    data: { peers: 'p'.repeat(50_000) },
    spec: [{ args: Array(200).fill('a'.repeat(250)) }],
  });
  const before = used();
  const kept = Array.from({ length: 200 }, () => shareStrings(JSON.parse(json)));
  // Separate copies would take 20 MB.
  expect(used() - before).toBeLessThan(5e6);
  expect(new Set(kept.map((value) => JSON.stringify(value)))).toEqual(new Set([json]));
});

it('changes no value', () => {
  const json =
    '{"__proto__":"a long string","n":[1,null,true,"012345678901","123456789012","constructor","äöü äöü äöü 😀"]}';
  expect(JSON.stringify(shareStrings(JSON.parse(json)))).toBe(json);
});
