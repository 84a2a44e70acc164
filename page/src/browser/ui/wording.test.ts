import { expect, test } from 'vitest';
import { adviceOf, sentences } from './wording.ts';

test.each([
  [
    'invalid params: privateFor.0: must be a key; reason: Too big: expected string to have <=500 characters',
    'Each private party must be a key; the reason must have at most 500 characters.',
  ],
  [
    "invalid params: privateFor: the chain's native coin cannot be transferred privately",
    "The network's coin cannot be transferred privately.",
  ],
  [
    'refused by policy: policy clerks, maxValuePerDay: 1,000,000 wei exceeds the limit of 0 wei',
    'Under the policy clerks, 0.000000000001 coins exceeds the limit of 0.00 coins.',
  ],
  ['its reference "5 wei; token: x" is similar', 'Its reference "5 wei; token: x" is similar.'],
])('%s reads %s', (message, expected) => {
  expect(sentences(message)).toBe(expected);
});

test('keeps only the advice that can be followed on the page', () => {
  const action =
    'Set token, or remove sendReference. Ask an administrator (spec.policies of the HsmSigner). See GET /v1/payees.';
  expect(adviceOf(action)).toBe('Ask an administrator.');
});
