import { expect, test } from 'vitest';
import { outcomeOf, privateOutcomeOf } from './outcome.ts';

test.each([
  ['already known', 'accepted'],
  ['known transaction: 0xabc', 'accepted'],
  ['transaction already imported', 'accepted'],
  ['nonce too low', 'taken'],
  ['replacement transaction underpriced', 'taken'],
  ['txpool is full', 'later'],
  ['the node did not answer this call', 'later'],
  ['Gas price not 0', 'refused'],
  ['exceeds block gas limit', 'refused'],
  ['intrinsic gas too low', 'refused'],
  ['insufficient funds for gas * price + value', 'refused'],
  ['execution reverted: already known', 'refused'],
  ['execution reverted: auction timed out', 'refused'],
  ['cannot send transaction from this node', 'refused'],
  ['oversized data', 'refused'],
  ['only replay-protected (EIP-155) transactions allowed over RPC', 'refused'],
  ['transaction type not supported', 'refused'],
  ['transaction underpriced', 'refused'],
])('classifies "%s" as %s', (message, kind) => {
  expect(outcomeOf({ error: { code: -32000, message } }).kind).toBe(kind);
});

test('retries a private transaction after no response, and treats an unknown error as a refusal', () => {
  const kind = (message: string) => privateOutcomeOf({ error: { code: -32603, message } }).kind;
  expect(kind('the node did not answer this call')).toBe('later');
  expect(kind('404 status: unknown payload')).toBe('refused');
});

test("keeps a private contract's revert reason out of the message that is stored and logged", () => {
  const error = { code: 3, message: 'execution reverted: 4711 is above the limit' };
  expect(privateOutcomeOf({ error })).toEqual({
    kind: 'refused',
    message: 'execution reverted',
    forSender: error.message,
  });
  expect(privateOutcomeOf({ error, unsure: true })).toEqual({ kind: 'later', message: 'execution reverted' });
});

test('treats a refusal as retryable if an earlier node did not respond', () => {
  const error = { code: -32000, message: 'Gas price not 0' };
  expect(outcomeOf({ error, unsure: true }).kind).toBe('later');
});

test('distinguishes a newly accepted transaction from an already known one', () => {
  expect(outcomeOf({ result: '0x1' })).toEqual({ kind: 'accepted', known: false });
  expect(outcomeOf({ error: { code: -32000, message: 'already known' } })).toEqual({ kind: 'accepted', known: true });
});
