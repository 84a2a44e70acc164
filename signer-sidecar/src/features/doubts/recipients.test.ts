import { Interface } from 'ethers';
import { expect, test } from 'vitest';
import { paymentIn } from './examined.ts';
import { recipientDoubt } from './recipients.ts';

const [zero, own, token, payee, retired, otherToken] = [...'012345'].map((digit) => `0x${digit.repeat(40)}`);
const erc20 = new Interface([
  'function transfer(address,uint256)',
  'function mint(address,uint256)',
  'function approve(address,uint256)',
  'function transferFrom(address,address,uint256)',
]);
const context = {
  accounts: { known: () => [{ address: own }, { address: retired, retired: true }] },
  policies: { engine: { snapshot: () => ({ policies: [{ tokens: new Map([[otherToken, {}]]) }] }) } },
};
const call = (name: string, ...values: unknown[]) => ({ to: token, data: erc20.encodeFunctionData(name, values) });

test.each<[string, object, string | undefined]>([
  ['a transfer to a payee', call('transfer', payee, 1), undefined],
  ['a transfer to its token', call('transfer', token, 1), 'token_contract'],
  ["a transfer to a policy's other token", call('transfer', otherToken, 1), 'token_contract'],
  ['a transferFrom to its token', call('transferFrom', payee, token, 1), 'token_contract'],
  ['a mint to the zero address', call('mint', zero, 1), 'zero_address'],
  ['a transfer to a retired key', call('transfer', retired, 1), 'retired_account'],
  ['a transfer to the paying account', call('transfer', own, 1), undefined],
  ['an invoice paid to the paying account', { ...call('transfer', own, 1), reference: 'a' }, 'own_account'],
  ['a mint to the paying account', { ...call('mint', own, 1), reference: 'a' }, undefined],
  ['an allowance for the zero address', call('approve', zero, 1), undefined],
  ['coin for the zero address', { to: zero, value: 1n }, 'zero_address'],
  ['an empty transaction to the zero address', { to: zero }, undefined],
  ['coin for a token that wraps it', { to: otherToken, value: 1n }, undefined],
  ['a creation with coin', { data: '0x60', value: 1n }, undefined],
])('judges the recipient of %s', (_, fields, reason) => {
  const intent = { data: '0x', value: 0n, ...fields } as never;
  const request = { account: { address: own }, intent, payment: paymentIn(intent) };
  expect(recipientDoubt(context as never, request as never)?.reason).toBe(reason);
});
