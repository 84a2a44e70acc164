/** Setup file of every project: `toMatchObject` treats a RegExp as an object without properties, which matches any value. */
import { expect } from 'vitest';

function refuseBareRegExp(actual: unknown, expected: unknown): undefined {
  if (expected instanceof RegExp && !(actual instanceof RegExp)) {
    throw new Error(`A RegExp is not a matcher. Use expect.stringMatching(${expected}).`);
  }
}

expect.addEqualityTesters([refuseBareRegExp]);
