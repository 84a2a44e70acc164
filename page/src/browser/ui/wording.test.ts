import { expect, test } from 'vitest';
import { adviceOf, lineText, sentences, setOwnIssuer, timeText } from './wording.ts';

setOwnIssuer('https://id.example');
const TIME = '2026-12-31T23:30:00.000Z';

test.each([
  [
    'invalid params: privateFor.0: must be a key; reason: must have at most 500 characters',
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
  ['access denied: token needs scope rpc://eth_accounts', 'Your sign-in has no permission to use the accounts.'],
  ['payees.0.name: must not be empty', 'The name must not be empty.'],
  [
    `frozen since ${TIME}; nothing was signed and no nonce was used`,
    `Frozen since ${timeText(TIME)}; nothing was signed.`,
  ],
])('%s reads %s', (message, expected) => {
  expect(sentences(message)).toBe(expected);
});

test('keeps only the advice that can be followed on the page', () => {
  const action =
    'Set token, or remove sendReference. Ask an administrator (spec.policies of the HsmSigner). See GET /v1/payees.';
  expect(adviceOf(action)).toBe('Ask an administrator.');
});

test.each([
  [
    'It was frozen by "Ann" (ann) of https://id.example on 2026-12-31 at 23:30 UTC.',
    `It was frozen by "Ann" (ann) on ${timeText(TIME)}.`,
  ],
  ['Enable user ann of https://id.example.', 'Enable user ann.'],
  [String.raw`Reason: "the \"5 wei\" in C:\\new" of 0 wei`, String.raw`Reason: “the "5 wei" in C:\new” of 0.00 coins`],
  [String.raw`Reason: "\"”. Checked. “"`, String.raw`Reason: “"\u201d. Checked. “”`],
])('the line %s reads %s', (line, expected) => {
  expect(lineText(line)).toBe(expected);
  expect(lineText(expected)).toBe(expected);
});

test.each([
  'Invite ann of https://id.example.org as user.',
  'Invite ann of https://id.example/other as user.',
  `Reason: "ann of https://id.example at ${TIME}".`,
  'The cell "C:\\dir" has one " mark, and is from 2026-13-45T00:00:00Z.',
])("keeps another issuer and a user's text: %s", (line) => {
  expect(lineText(line)).toBe(line);
});
