import { expect, test } from 'vitest';
import { authorizationIn } from './token-authorization.ts';

const [own, other] = [`0x${'a1'.repeat(20)}`, `0x${'b2'.repeat(20)}`];
const permit = { owner: own, spender: `0x${'B2'.repeat(20)}`, value: '0x10', deadline: 9 };
const transfer = { from: own, to: other, value: 16, validBefore: '9' };

test.for<[string, Record<string, unknown>, string | undefined, string?]>([
  ['Permit', permit, 'permit'],
  ['TransferWithAuthorization', transfer, 'transfer'],
  ['ReceiveWithAuthorization', transfer, 'transfer'],
  ['Permit', { ...permit, owner: other }, undefined],
  ['Permit', permit, undefined, 'value'],
  ['constructor', permit, undefined],
])('%s of %j authorizes %s', ([primaryType, message, kind, unsigned]) => {
  const fields = Object.keys(message).flatMap((name) => (name === unsigned ? [] : { name, type: '' }));
  const typed = { primaryType, message, types: { [primaryType]: fields }, domain: { verifyingContract: '0xCC' } };
  expect(authorizationIn(typed, own)).toEqual(
    kind && { address: own, token: '0xcc', kind, spender: other, amount: '16', expires: '9' },
  );
});
