import { describe, expect, it } from 'vitest';
import { memoize } from './memoize.ts';

describe('memoize', () => {
  it('computes once for equal texts', () => {
    const computedFor: string[] = [];
    const length = memoize((text) => computedFor.push(text) && text.length);
    expect([length('ab'), length('ab'), length('abc')]).toEqual([2, 2, 3]);
    expect(computedFor).toEqual(['ab', 'abc']);
  });

  it('caches undefined, but not exceptions', () => {
    let calls = 0;
    const nothing = memoize(() => void calls++);
    nothing('a');
    nothing('a');
    expect(calls).toBe(1);
    const fails = memoize(() => {
      calls++;
      throw new Error('no');
    });
    expect(() => fails('a')).toThrow('no');
    expect(() => fails('a')).toThrow('no');
    expect(calls).toBe(3);
  });

  it('evicts the oldest result when the limit is exceeded', () => {
    const computedFor: string[] = [];
    const echo = memoize((text) => computedFor.push(text), 2);
    for (const text of ['a', 'b', 'c', 'b', 'a']) echo(text);
    expect(computedFor).toEqual(['a', 'b', 'c', 'a']);
  });
});

it('returns a seeded result without computing it', () => {
  let computed = 0;
  const length = memoize((text) => {
    computed += 1;
    return text.length;
  });
  length.seed('abc', 3);
  expect([length('abc'), length('de'), computed]).toEqual([3, 2, 1]);
});
