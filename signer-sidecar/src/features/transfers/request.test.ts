import { expect, test } from 'vitest';
import { transferBody, transferOf } from './request.ts';

const [receiver, token] = [`0x${'11'.repeat(20)}`, `0x${'22'.repeat(20)}`];
const account = { name: 'default', address: `0x${'33'.repeat(20)}`, keyId: '01' };
/** A signer without Tessera, on a chain whose contracts answer every call with no data. */
const context = {
  assertUsable: () => undefined,
  chain: { call: async () => '0x' },
  units: { remember: () => undefined },
};

test.each([
  ['a private transfer of the native coin', { privateFor: [] }, { reason: 'invalid_params', field: 'privateFor' }],
  ['a private transfer without Tessera', { token, privateFor: [] }, { reason: 'private_not_available' }],
  [
    'token units of a token without decimals',
    { token, amountUnits: 'token' },
    { reason: 'not_a_token', field: 'token' },
  ],
  [
    'a typed amount with two readings',
    { amount: '1.250', amountUnits: 'token', amountTyped: true },
    { field: 'amount' },
  ],
])('refuses %s', async (_, fields, data) => {
  const body = transferBody.parse({ amount: '1', receiver, ...fields });
  await expect(transferOf(context as never, body, (text) => text, account)).rejects.toMatchObject({ data });
});
