import { policy } from '@quorum-operator/common/api/policies.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import { Interface, id, MaxUint256, ZeroAddress, ZeroHash } from 'ethers';
import { expect, test } from 'vitest';
import { callArguments } from '../audit/arguments.ts';
import { PayeeTimeline } from '../payees/timeline.ts';
import { callHash, reviewCall } from './call-view.ts';

const addressOf = (byte: string): string => `0x${byte.repeat(20)}`;
const [TOKEN, NFT, MUTE] = [addressOf('c0'), addressOf('c1'), addressOf('c2')];
const [ACME, OWN, STRANGER] = [addressOf('ac'), addressOf('0e'), addressOf('66')];
const selectors = ['execute(address,bytes)', 'note(string,address)', 'pay(address[])', 'settle((address,uint256)[])'];
const snapshot = compilePolicies([policy.parse({ name: 'p', everyone: true, selectors })], {
  payees: [{ name: 'Acme', address: ACME }],
});
const FORMER = addressOf('f0');
const timeline = new PayeeTimeline();
const former = { name: 'Acme', address: FORMER };
timeline.add({ number: 1, hash: 'earlier', time: 1 }, { added: [former], removed: [] });
timeline.add({ number: 2, hash: snapshot.hash, time: 2 }, { added: snapshot.settings.payees!, removed: [former] });
const context = {
  policies: { engine: { snapshot: () => snapshot }, history: { payees: { timeline } } },
  accounts: { known: () => [{ name: 'default', address: OWN }] },
  units: {
    read: async (token: string) => (token === TOKEN ? { symbol: 'EURT', decimals: 2 } : {}),
    isErc721: async (token: string) => token === NFT,
  },
} as never;

const encode = (signature: string, ...values: unknown[]) =>
  new Interface([`function ${signature}`]).encodeFunctionData(signature, values);
const review = (data: string, to = TOKEN, roleNames: string[] = []) =>
  reviewCall(context, { account: { address: OWN }, call: { to, data, roleNames }, amount: 0n, privacy: undefined });
const transfer = (amount: bigint, to = ACME) => encode('transfer(address,uint256)', to, amount);
const nest = (data: string, depth: number): string => (depth === 0 ? data : nest(batch(data), depth - 1));
const approve = (amount: bigint) => encode('approve(address,uint256)', ACME, amount);
const batch = (...calls: string[]) => encode('multicall(bytes[])', calls);

test.each<[string, string, string[], string?]>([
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
  ['calls nested too deeply', nest(approve(0n), 90), ['undecoded_call']],
  [
    'more values than are shown',
    batch(...Array(400).fill(approve(0n)), approve(MaxUint256)),
    ['undecoded_call', 'unlimited_allowance'],
  ],
  ['a nested transfer', batch(transfer(1n)), ['moves_funds']],
  ['a nested transfer to a stranger', batch(transfer(1n, STRANGER)), ['unknown_payee', 'moves_funds']],
  ['a mint to an own account', encode('mint(address,uint256)', OWN, 1), []],
  ['the approval of item 0', approve(0n), ['allowance'], NFT],
  ['the approval of an item with a large ID', approve(MaxUint256), ['allowance'], NFT],
  ["the end of an item's approval", encode('approve(address,uint256)', ZeroAddress, 7), [], NFT],
  ['a zero that may be an item', approve(0n), ['allowance'], MUTE],
  [
    'Permit2',
    encode('approve(address,address,uint160,uint48)', TOKEN, ACME, 2n ** 160n - 1n, 1),
    ['unlimited_allowance'],
    MUTE,
  ],
  ['a revocation in Permit2', encode('approve(address,address,uint160,uint48)', TOKEN, ACME, 0, 0), [], MUTE],
  ['approveAndCall', encode('approveAndCall(address,uint256,bytes)', ACME, 5, '0x'), ['allowance']],
  ['increaseApproval', encode('increaseApproval(address,uint256)', ACME, 5), ['allowance']],
  ['authorizeOperator', encode('authorizeOperator(address)', ACME), ['unlimited_allowance']],
  ['the end of an operator', encode('setApprovalForAll(address,bool)', ACME, false), []],
  ['a role of AccessManager', encode('grantRole(uint64,address,uint32)', 0, ACME, 0), ['role_change']],
  ['a function of a policy', encode('settle((address,uint256)[])', [[ACME, 1]]), ['unknown_effect']],
  [
    'more changes of roles than are checked',
    batch(...Array(17).fill(encode('revokeRole(bytes32,address)', ZeroHash, ACME))),
    ['role_change', 'unknown_effect'],
  ],
  ['an unknown function', encode('drain()'), ['undecoded_call']],
  ['extra bytes', `${approve(0n)}00`, ['undecoded_call']],
  ['missing bytes', approve(0n).slice(0, -2), ['undecoded_call']],
  ['a padded address', approve(0n).replace('00acac', 'ffacac'), ['undecoded_call']],
  ['text that is not UTF-8', encode('note(string,address)', 'zz', ACME).replace('7a7a', 'ffff'), ['undecoded_call']],
])('warns an approver of %s as needed', async (_, data, reasons, to) => {
  expect((await review(data, to)).warnings.map(({ reason }) => reason)).toEqual(reasons);
});

test("names payees, accounts and roles, and uses the token's unit only for its own calls", async () => {
  const texts = async (data: string) => (await review(data)).call.arguments!.flatMap(({ text }) => text ?? []);
  expect(await texts(encode('grantRole(bytes32,address)', id('MINTER_ROLE'), OWN))).toEqual([
    'MINTER_ROLE',
    'own account default',
  ]);
  expect(await texts(batch(approve(150n)))).toEqual(['payee "Acme"', '1.50 EURT']);
  expect(await texts(encode('execute(address,bytes)', TOKEN, approve(150n)))).toEqual([
    'payee "Acme"',
    '150 base units',
  ]);
});

test('shows the name that the requester wrote only for the role that is its hash', async () => {
  const grant = encode('grantRole(bytes32,address)', id('FREEZER_ROLE'), ACME);
  const textWith = async (name: string) => (await review(grant, TOKEN, [name])).call.arguments![0]!.text;
  expect([await textWith('FREEZER_ROLE'), await textWith('READER_ROLE')]).toEqual(['FREEZER_ROLE', undefined]);
});

const transferFrom = (from: string, amount: number) =>
  encode('transferFrom(address,address,uint256)', from, ACME, amount);

test.each<[string, string, object[], string?]>([
  [
    'transfers at any depth',
    batch(transfer(100n), nest(transfer(50n, STRANGER), 20), transferFrom(OWN, 1)),
    [{ operation: 'transfer', token: TOKEN, amount: '151', amountText: '1.51 EURT', parties: 'to 2 addresses' }],
  ],
  ['more transfers than are shown', batch(...Array(400).fill(transfer(1n))), [{ amount: '400' }]],
  [
    "mints, burns and another holder's funds",
    batch(transfer(1n), encode('mint(address,uint256)', OWN, 2), encode('burn(uint256)', 3), transferFrom(STRANGER, 4)),
    [
      { operation: 'transfer', amount: '1' },
      { operation: 'mint', amount: '2' },
      { operation: 'burn', amount: '3', parties: '' },
      { operation: 'transfer', amount: '4', parties: expect.stringContaining(`from ${STRANGER}`) },
    ],
  ],
  ['a batch with an undecoded part', batch(transfer(1n), `${transfer(9n)}00`), [{ amountText: 'at least 0.01 EURT' }]],
  ['ERC-721 items', batch(transferFrom(OWN, 0), transferFrom(OWN, 9)), [{ amount: '2', items: true }], NFT],
  [
    'ERC-1155 items',
    encode('safeBatchTransferFrom(address,address,uint256[],uint256[],bytes)', OWN, ACME, [1, 2], [30, 4], '0x'),
    [{ amount: '34', items: true }],
    MUTE,
  ],
  [
    'a transfer through Permit2',
    encode('transferFrom(address,address,uint160,address)', OWN, ACME, 150, TOKEN),
    [{ token: TOKEN, amountText: '1.50 EURT' }],
    MUTE,
  ],
  [
    'a transfer to an unknown contract',
    encode('execute(address,bytes)', TOKEN, transfer(150n)),
    [{ token: undefined, amountText: 'at least 150 base units of an unknown token' }],
  ],
])('adds up %s', async (_, data, funds, to) => {
  expect((await review(data, to)).call.funds).toMatchObject(funds);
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

test("names a payee's former address as such, and by its name in a call that was signed before", async () => {
  const data = new Interface(['function note(string,address)']).encodeFunctionData('note', ['a', FORMER]);
  const request = { account: { address: OWN }, call: { to: TOKEN, data }, amount: 0n, privacy: undefined };
  const textAt = async (moment?: object) =>
    (await reviewCall({ ...(context as object), moment } as never, request)).call.arguments![1]!.text;
  expect(await textAt()).toBe('former address of the payee "Acme"');
  expect(await textAt({ policyVersion: 'earlier' })).toBe('payee "Acme"');
});
