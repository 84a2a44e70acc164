import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { Interface, ZeroAddress } from 'ethers';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { type CallOptions, CHAIN, erc20, ROTATION, Treasury, type User } from './treasury.ts';

const receiver = `0x${'aa'.repeat(20)}`;
const mintable = new Interface(['function mint(address,uint256)']);
const mintData = (to: string, amount: bigint) => mintable.encodeFunctionData('mint', [to, amount]);
const transferData = (to: string, amount: bigint) => erc20.encodeFunctionData('transfer', [to, amount]);

describe.skipIf(!postgresBinaries())(`token rules on ${CHAIN} (Postgres)`, { timeout: 90_000 }, () => {
  const treasury = new Treasury();
  let tokens: string[];
  let token: string;

  beforeAll(async () => {
    await treasury.start();
    const creation = oddTokenCreation('standard', treasury.account, 1_000n);
    tokens = await Promise.all(Array.from({ length: 7 }, () => treasury.sendFromOutside(null, creation)));
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);
  beforeEach(() => {
    token = tokens.pop()!;
  });

  const policy = (name: string, rules: object) => ({
    name,
    roles: ['payer'],
    methods: ['eth_sendTransaction' as const, 'eth_signTransaction' as const],
    tokens: [{ address: token, ...rules }],
  });
  const pay = async (amount: number, more: object = {}, options?: CallOptions) =>
    (
      await treasury.pay(
        'alice',
        { token, receiver, amount: String(amount), wait: 60, ...more },
        { key: crypto.randomUUID(), ...options },
      )
    ).body;
  const mint = (amount: number, more: object = {}, options?: CallOptions) =>
    pay(amount, { operation: 'mint', ...more }, options);
  const send = (data: string) =>
    treasury.rpc('alice', 'eth_sendTransaction', [{ from: treasury.account, to: token, data }]);
  const sign = (data: string) =>
    treasury.rpc('alice', 'eth_signTransaction', [{ from: treasury.account, to: token, data, nonce: '0x999' }]);
  const approve = async (user: User, id: string, role = 'approver') =>
    (await treasury.call(user, `/v1/approvals/${id}/approve`, { wait: 60 }, { roles: [role], gateway: 1 })).body;
  const get = async (path: string) => (await treasury.call('alice', path)).body;
  const balance = async (owner: string) =>
    Number(await treasury.chain.call({ to: token, data: erc20.encodeFunctionData('balanceOf', [owner]) }));

  test('demands one approver until their daily limit is used up, and then the board', async () => {
    await treasury.declare([
      policy('board', { approval: { count: 2, roles: ['board'] } }),
      policy('small', { maxPerTransaction: '1000', maxPerDay: '100', approval: { roles: ['approver'] } }),
    ]);
    const demanded = async () => [
      (await pay(60, { dryRun: true })).policy,
      (await pay(60)).approval.policy,
      (await send(transferData(receiver, 60n))).error.data.policy,
    ];
    expect(await demanded()).toEqual(['small', 'small', 'small']);
    const [first, second] = [await pay(60), await pay(60)];
    expect((await approve('carol', first.id)).state).toBe('mined');

    expect(await demanded()).toEqual(['board', 'board', 'board']);
    expect((await get(`/v1/approvals/${second.id}`)).required).toEqual({ count: 2, roles: ['board'] });
    expect((await approve('bob', second.id, 'board')).state).toBe('awaiting_approval');
    expect((await approve('dave', second.id, 'board')).state).toBe('mined');
    expect(await balance(receiver)).toBe(120);
  });

  test('pays a daily limit once, although its policy is renamed and split', async () => {
    await treasury.declare([policy('first', { maxPerDay: '900' })]);
    await pay(800);
    await treasury.declare([policy('renamed', { maxPerDay: '900' })]);
    expect((await pay(800, { dryRun: true })).limits).toMatchObject([{ policy: 'renamed', remaining: '100' }]);
    expect((await pay(101, {}, { gateway: 1 })).rule).toBe('maxPerDay');
    await pay(100);
    await treasury.declare([policy('shared', { maxPerDay: '450' }), policy('own', { maxPerUserAndDay: '900' })]);
    expect((await pay(1)).reason).toBe('policy_refused');
    expect(await balance(receiver)).toBe(900);
  });

  test('refuses the token contract, the zero address and the account on every route', async () => {
    await treasury.declare([policy('p', { refuseRecipients: ['TokenContract', 'ZeroAddress', 'OwnAccount'] })]);
    for (const to of [token, ZeroAddress, treasury.account]) {
      expect((await pay(1, { receiver: to })).rule).toBe('refuseRecipients');
      for (const call of [send, sign])
        expect((await call(transferData(to, 1n))).error.data.rule).toBe('refuseRecipients');
    }
  });

  test('counts mints of every route against their own limit, and records their amounts', async () => {
    await treasury.declare([policy('p', { maxPerDay: '10', mint: { maxPerDay: '5000' } })]);
    const minted = await mint(3_000, { reference: 'issue-1' });
    expect(minted).toMatchObject({ state: 'mined', operation: 'mint', received: '3000' });
    expect((await mint(1, { reference: 'issue-1' })).reason).toBe('reference_conflict');
    expect((await send(mintData(receiver, 1_500n))).result).toMatch(/^0x/);
    expect((await sign(mintData(receiver, 400n))).error).toBeUndefined();
    expect((await pay(10)).state).toBe('mined');
    expect((await mint(100, { dryRun: true })).limits).toMatchObject([{ rule: 'mint.maxPerDay', remaining: '100' }]);
    expect((await send(mintData(receiver, 101n))).error.data.rule).toBe('mint.maxPerDay');
    expect([await balance(receiver), await balance(treasury.account)]).toEqual([4_510, 990]);

    const list = async (operation: string) =>
      (await get(`/v1/transactions?token=${token}&operation=${operation}`)).transactions;
    await expect
      .poll(() => list('mint'), { timeout: 60_000 })
      .toMatchObject([
        { operation: 'mint', amount: '400', state: 'signed' },
        { operation: 'mint', amount: '1500', outcome: 'moved' },
        { operation: 'mint', amount: '3000', outcome: 'moved', recipient: receiver },
      ]);
    expect(await list('transfer')).toMatchObject([{ amount: '10' }]);
  });

  test('keeps a mint apart from a transfer while it waits for approval', async () => {
    await treasury.declare([policy('p', { mint: { approval: { roles: ['approver'] } } })]);
    expect((await send(mintData(receiver, 70n))).error.data.reason).toBe('approval_required');
    const waiting = await mint(70, {}, { key: 'mint' });
    expect(waiting).toMatchObject({ operation: 'mint', approval: { operation: 'mint', token } });
    expect((await pay(70, {}, { key: 'mint' })).reason).toBe('idempotency_conflict');

    expect(await approve('carol', waiting.id)).toMatchObject({ state: 'mined', operation: 'mint' });
    expect([await balance(receiver), await balance(treasury.account)]).toEqual([70, 1_000]);
    const allowed = (await treasury.entries(token)).filter(({ verdict }) => verdict.result === 'allowed');
    expect(allowed).toMatchObject(Array(3).fill({ purpose: { payment: { operation: 'mint', amount: '70' } } }));
  });

  test('refuses to mint the coin, an address without a contract, or a token without mint', async () => {
    await treasury.declare([]);
    expect((await mint(1, { token: undefined })).field).toBe('token');
    expect((await mint(1, { token: receiver })).reason).toBe('not_a_token');
    expect((await mint(1, { token: (await treasury.newTokens(1))[0] })).reason).toBe('would_revert');
  });

  test("doubts a payee's new address for payer and approvers until an approved payment, also after a rotation", async () => {
    const changed = `0x${'d4'.repeat(20)}`;
    const rules = [
      policy('payments', { approval: { above: '50', roles: ['approver'] } }),
      treasury.movePolicy([token]),
    ];
    const declare = (address: string) => treasury.declare(rules, { payees: [{ name: 'Acme GmbH', address }] });
    const accept = ['payee_changed'];
    const acme = { receiver: 'Acme GmbH' };
    const changes = ({ doubts, warnings }: Record<'doubts' | 'warnings', { reason: string }[]>) =>
      (doubts ?? warnings).filter(({ reason }) => reason === 'payee_changed');
    const warned = [{ message: expect.stringMatching(`"Acme GmbH" .* ${receiver}.* ${changed}`) }];
    const asApprover = async (path: string) =>
      (await treasury.call('carol', `/v1/approvals${path}`, undefined, { gateway: 1 })).body;
    const rows = [{ recipient: 'Acme GmbH', amount: '0.00006', reference: 'acme/1' }];
    const payFile = async (dryRun: boolean) =>
      (await treasury.call('alice', '/v1/payment-files', { rows, token, dryRun })).body;
    await declare(receiver);
    expect(changes(await pay(10, acme))).toEqual([]);
    await treasury.rollOut(ROTATION.declared);
    await treasury.moveFunds(token);
    await declare(changed);

    expect(changes(await pay(10, { receiver: changed, dryRun: true }))).toMatchObject(warned);
    expect(changes(await payFile(true))).toMatchObject(warned);
    expect(changes(await pay(1, acme))).toMatchObject(warned);
    await pay(1, { ...acme, accept });
    for (const own of [await pay(1, { ...acme, dryRun: true }), await payFile(true)]) expect(changes(own)).toEqual([]);
    const strict = ['pay', '9', 'Acme GmbH', '--units=base', '--token', token, '--fail-on-warning', '-o', 'json'];
    expect(changes(JSON.parse((await quorum(...strict, ...(await treasury.login('bob')))).stdout))).toMatchObject(
      warned,
    );

    const [{ id }, { approval }] = [await pay(100, acme), await payFile(false)];
    expect(changes(await asApprover(`/${id}`))).toMatchObject(warned);
    expect(changes((await asApprover(`/${approval.id}`)).file)).toMatchObject(warned);
    expect((await asApprover('?limit=2')).approvals.map(changes)).toMatchObject([warned, warned]);
    expect(changes(await approve('carol', id))).toMatchObject(warned);
    await treasury.call('carol', `/v1/approvals/${id}/approve`, { wait: 60, accept }, { gateway: 1 });
    expect(changes((await asApprover(`/${approval.id}`)).file)).toEqual([]);
    expect(await balance(changed)).toBe(101);
  });
});
