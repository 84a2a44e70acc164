import { policy } from '@quorum-operator/common/api/policies.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import { Interface, id, MaxUint256, ZeroHash } from 'ethers';
import { expect, test } from 'vitest';
import { callArguments } from '../audit/arguments.ts';
import { callHash, reviewCall } from './call-view.ts';

const [TOKEN, ACME, OWN] = ['c0', 'ac', '0e'].map((byte) => `0x${byte.repeat(20)}`) as [string, string, string];
const selectors = ['execute(address,bytes)', 'note(string,address)', 'pay(address[])'];
const snapshot = compilePolicies([policy.parse({ name: 'p', everyone: true, selectors })], {
  payees: [{ name: 'Acme', address: ACME }],
});
const context = {
  policies: { engine: { snapshot: () => snapshot } },
  accounts: { known: () => [{ name: 'default', address: OWN }] },
  units: { read: async () => ({ symbol: 'EURT', decimals: 2 }) },
} as never;

const encode = (signature: string, ...values: unknown[]) =>
  new Interface([`function ${signature}`]).encodeFunctionData(signature, values);
const review = (data: string) => reviewCall(context, { call: { to: TOKEN, data }, amount: 0n, privacy: undefined });
const approve = (amount: bigint) => encode('approve(address,uint256)', ACME, amount);
const batch = (...calls: string[]) => encode('multicall(bytes[])', calls);

test.each<[string, string, string[]]>([
  ['a transfer', encode('transfer(address,uint256)', ACME, 1), []],
  ['a revocation', approve(0n), []],
  ['an allowance', approve(5n), ['allowance']],
  ['the largest allowance', approve(MaxUint256), ['unlimited_allowance']],
  ['nearly the largest allowance', approve(MaxUint256 - 1n), ['unlimited_allowance']],
  ['an increase', encode('increaseAllowance(address,uint256)', ACME, MaxUint256), ['unlimited_allowance']],
  ['an operator', encode('setApprovalForAll(address,bool)', ACME, true), ['unlimited_allowance']],
  ['a role', encode('grantRole(bytes32,address)', ZeroHash, ACME), ['role_change']],
  ['a new owner', encode('transferOwnership(address)', ACME), ['new_owner']],
  ['no owner', encode('renounceOwnership()'), ['new_owner']],
  ['an upgrade', encode('upgradeToAndCall(address,bytes)', ACME, '0x'), ['upgrade']],
  [
    'an upgrade with a call',
    encode('upgradeToAndCall(address,bytes)', ACME, '0x12345678'),
    ['undecoded_call', 'upgrade'],
  ],
  ['a call in a batch', batch(approve(0n), batch(encode('transferOwnership(address)', ACME))), ['new_owner']],
  ['calls nested too deeply', batch(batch(batch(batch(approve(0n))))), ['undecoded_call']],
  ['more values than are shown', batch(...Array(400).fill(approve(0n)), approve(MaxUint256)), ['undecoded_call']],
  ['an unknown function', encode('drain()'), ['undecoded_call']],
  ['extra bytes', `${approve(0n)}00`, ['undecoded_call']],
  ['missing bytes', approve(0n).slice(0, -2), ['undecoded_call']],
  ['a padded address', approve(0n).replace('00acac', 'ffacac'), ['undecoded_call']],
  ['text that is not UTF-8', encode('note(string,address)', 'zz', ACME).replace('7a7a', 'ffff'), ['undecoded_call']],
])('warns an approver of %s as needed', async (_, data, reasons) => {
  expect((await review(data)).warnings.map(({ reason }) => reason)).toEqual(reasons);
});

test("names payees, accounts and roles, and uses the token's unit only for its own calls", async () => {
  const texts = async (data: string) => (await review(data)).call.arguments!.flatMap(({ text }) => text ?? []);
  expect(await texts(encode('grantRole(bytes32,address)', id('MINTER_ROLE'), OWN))).toEqual([
    'MINTER_ROLE',
    'own account default',
  ]);
  expect(await texts(batch(approve(150n)))).toEqual(['payee "Acme"', '1.50 EURT']);
  expect(await texts(encode('execute(address,bytes)', TOKEN, approve(150n)))).toEqual(['payee "Acme"']);
});

test("a call's hash covers its contract, data, coin and parties", () => {
  const terms = { call: { to: TOKEN, data: '0x01' }, amount: 0n, privacy: undefined };
  const changes = [{}, { call: { data: '0x01' } }, { call: { to: TOKEN, data: '0x02' } }, { amount: 1n }];
  const hashes = [...changes, { privacy: { privateFor: [] } }].map((change) => callHash({ ...terms, ...change }));
  expect(new Set(hashes).size).toBe(5);
});

test('an audit entry keeps the address after a long text, and says when it lacks a part', () => {
  const recorded = (data: string) => callArguments({ to: TOKEN, data }, snapshot.signatures);
  expect(recorded(encode('note(string,address)', '\0'.repeat(9_000), ACME))).toMatchObject({
    arguments: [{ value: '\ufffd'.repeat(256) }, { value: ACME }],
    cut: true,
  });
  const many = recorded(encode('pay(address[])', Array(100).fill(ACME)));
  expect([many.arguments!.length, many.data!.length, many.cut]).toEqual([64, 2 + 2 * 2_048, true]);
  const unknown = encode('drain(address)', ACME);
  expect(recorded(unknown)).toEqual({ arguments: [], data: unknown });
});
