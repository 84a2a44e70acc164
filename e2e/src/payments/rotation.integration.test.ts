/** One account goes through two rotations. Each test continues from the keys that the previous one left. */

import { quorum as plugin } from '@quorum-operator/cli/test/payments/treasury.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { namedTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/named-token.ts';
import type { Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type CallOptions, CHAIN, erc20, type KeyName, ROTATION, Treasury } from './treasury.ts';

const receiver = `0x${'aa'.repeat(20)}`;

describe.skipIf(!postgresBinaries())(`account rotation on ${CHAIN} (Postgres)`, { timeout: 90_000 }, () => {
  const treasury = new Treasury();
  let token: string;
  /** Held by both keys of the first rotation. */
  let split: string;
  let first: Reply['body'];
  const waiting: string[] = [];

  const pay = async (amount: number, more: object = {}, options: CallOptions = {}) =>
    (
      await treasury.pay(
        'alice',
        { token, receiver, amount: String(amount), ...more },
        { key: crypto.randomUUID(), ...options },
      )
    ).body;
  const payFirst = (more: object = {}) => pay(10, { reference: 'INV-1', wait: 30, ...more }, { key: 'first' });
  const request = (index: number) => pay(60, { reference: `BIG-${index}`, wait: 30 }, { key: `big-${index}` });
  const approve = async (id: string) =>
    (await treasury.call('carol', `/v1/approvals/${id}/approve`, { wait: 30 })).body;
  const move = async (moved: string, amount: number, wait: number) =>
    (
      await treasury.pay('adele', {
        token: moved,
        receiver: treasury.addressOf('second'),
        amount: String(amount),
        wait,
      })
    ).body;
  const remaining = async () => Number((await pay(1, { dryRun: true })).limits[0].remaining);
  const by = (key: KeyName) => ({ account: treasury.addressOf(key), hash: expect.any(String) });
  const administer = (key: KeyName, action: string) => treasury.call('adele', `/v1/accounts/${key}/${action}`, {});

  function declare(successor: KeyName) {
    const approval = { above: '50', roles: ['approver'] };
    const tokens = [
      { address: token, recipients: [receiver], maxPerDay: '300', approval },
      { address: split, maxPerDay: '50', mint: { approval } },
    ];
    return treasury.declare([
      { name: 'payments', roles: ['payer'], tokens },
      treasury.movePolicy([token, split], successor),
    ]);
  }

  /** Sends a request to each gateway, and holds back the first payment's commit until both wait for a lock. */
  async function race(send: (gateway: number) => Promise<Reply['body']>): Promise<Reply['body'][]> {
    const blocked = `SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock'
      AND query ~ 'INSERT INTO (policy_spending|idempotency_keys)|FOR NO KEY UPDATE'`;
    const replies = await treasury.store.transaction(async (queries) => {
      await queries.query('SET LOCAL idle_in_transaction_session_timeout = 0');
      await queries.query('LOCK policy_spending IN SHARE MODE');
      const sent = [0, 1].map(send);
      await until(async () => (await treasury.store.query(blocked)).length >= 2);
      return sent;
    });
    return Promise.all(replies);
  }

  beforeAll(async () => {
    await treasury.start();
    const deploy = () => treasury.sendFromOutside(null, namedTokenCreation(treasury.account, 1_000n, { symbol: 'T' }));
    [token, split] = await Promise.all([deploy(), deploy()]);
    await declare('second');
    [first] = await Promise.all([payFirst(), move(split, 500, 30)]);
    for (const index of [0, 1]) waiting.push((await request(index)).id);
    await treasury.rollOut(ROTATION.declared, [0]);
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);

  describe('while only one gateway has the new key', () => {
    test('the old key pays until the new key has funds', async () => {
      expect(await pay(1)).toMatchObject(by('default'));
      expect(await pay(1, { account: 'second' })).toMatchObject(by('default'));
      expect(await pay(1, { token: split })).toMatchObject(by('second'));
      expect(await pay(1, { token: split }, { gateway: 1 })).toMatchObject(by('default'));
    });

    test('the two keys pay a concurrent reference once', async () => {
      const replies = await race((gateway) => pay(1, { token: split, reference: 'RACE' }, { gateway }));
      expect(replies.map(({ reason }) => reason).sort()).toEqual(['reference_conflict', undefined]);
    });

    test('copies of one request get one transaction, whichever key each gateway chose', async () => {
      const [one, other] = await race((gateway) => pay(1, { token: split }, { gateway, key: 'race' }));
      expect(other).toMatchObject({ id: one.id, account: one.account, hash: expect.any(String) });
      const { id } = await pay(1, { token: split }, { key: 'new' });
      expect(await pay(1, { token: split }, { gateway: 1, key: 'new' })).toMatchObject({ id, ...by('second') });
    });

    test('the two keys cannot exceed the daily limit together', async () => {
      const replies = await race((gateway) => pay(30, { token: split }, { gateway }));
      expect(replies.map(({ rule }) => rule).sort()).toEqual(['maxPerDay', undefined]);
    });

    test('the key that has the right to mint signs an approved mint', async () => {
      const mint = { operation: 'mint', token: split, account: 'second', receiver: treasury.addressOf('second') };
      expect(await approve((await pay(60, mint)).id)).toMatchObject({ state: 'mined', ...by('default') });
    });

    test('a gateway stores the succession again after the database has lost it', async () => {
      await treasury.store.query('UPDATE accounts SET lineage = NULL');
      await treasury.store.query("DELETE FROM gateways WHERE name = 'node-0'");
      await until(
        async () => (await treasury.store.query('SELECT 1 FROM accounts WHERE lineage IS NULL')).length === 0,
      );
      expect(await pay(1, { token: split, reference: 'INV-1' })).toMatchObject({ transactionId: first.id });
    });

    test('a freeze of the new key stops the old key, and either name lifts it', async () => {
      await administer('second', 'freeze');
      expect(await pay(1, {}, { gateway: 1 })).toMatchObject({ reason: 'account_frozen' });
      await administer('default', 'unfreeze');
      expect(await pay(1, { token: split })).toMatchObject(by('second'));
    });
  });

  test('a payment waits for funds that are moving, and the move does not count against its limit', async () => {
    expect(await move(token, 988, 0)).toMatchObject(by('default'));
    expect(await pay(1, { account: 'default' })).toMatchObject(by('second'));
    expect(await remaining()).toBe(287);
    expect(await move(token, 1, 0)).toMatchObject({ reason: 'insufficient_funds' });
  });

  test('the new key signs a waiting request, whose repetition finds that payment', async () => {
    const signed = await approve(waiting[0]!);
    expect(signed).toMatchObject({ state: 'mined', ...by('second') });
    expect(await request(0)).toMatchObject({ id: signed.id, state: 'mined', ...by('second') });
  });

  test('the old name and address pay after the old key is retired, but JSON-RPC keeps its sender', async () => {
    await treasury.rollOut(ROTATION.retired, [1]);
    for (const account of [undefined, 'default', treasury.account]) {
      for (const gateway of [0, 1]) expect(await pay(1, { account }, { gateway })).toMatchObject(by('second'));
    }
    const call = { from: treasury.account, to: token, data: erc20.encodeFunctionData('transfer', [receiver, 1]) };
    const { error } = await treasury.rpc('alice', 'eth_sendTransaction', [call], { gateway: 1 });
    expect(error.data.reason).toBe('retired_account');
  });

  test('a succession that is declared afterwards takes over the freeze and the totals', async () => {
    await declare('third');
    await treasury.moveFunds(token, 'second', 'third');
    await treasury.rollOut([{ name: 'second', retired: true }, { name: 'third' }], [0]);
    await administer('second', 'freeze');
    expect(await pay(5)).toMatchObject(by('third'));
    await treasury.rollOut(
      [
        { name: 'second', retired: true },
        { name: 'third', succeeds: 'second' },
      ],
      [0],
    );
    expect(await pay(1)).toMatchObject({ reason: 'account_frozen' });
    await administer('third', 'unfreeze');
    expect(await remaining()).toBe(216);
  });

  test('references, idempotency keys and waiting requests outlive the removal of their key', async () => {
    expect(await pay(10, { reference: 'INV-1' })).toMatchObject({
      reason: 'reference_conflict',
      transactionId: first.id,
    });
    expect(await pay(10, { reference: 'BIG-1' })).toMatchObject({
      reason: 'reference_conflict',
      approvalId: waiting[1],
    });
    for (const account of [undefined, 'default', 'third']) {
      expect(await payFirst({ account })).toMatchObject({ id: first.id, state: 'mined', ...by('default') });
    }
    expect(await payFirst({ amount: '11' })).toMatchObject({ reason: 'idempotency_conflict' });
    expect(await pay(1, { account: 'default' })).toMatchObject(by('third'));
    const list = async (path: string) => (await treasury.call('alice', path)).body;
    expect((await list('/v1/transactions?account=third&reference=INV-1')).transactions).toMatchObject([
      { id: first.id },
    ]);
    expect((await list('/v1/approvals?state=pending')).approvals).toMatchObject([{ id: waiting[1] }]);
    const { accounts } = await list('/v1/balances?account=default&token=native');
    expect(accounts.map(({ name }: { name: string }) => name).sort()).toEqual(['default', 'second', 'third']);
    expect(await approve(waiting[1]!)).toMatchObject({ state: 'mined', ...by('third') });
    const paid = (await treasury.transfersOnChain(token)).filter(({ to }) => to === receiver);
    expect(paid.reduce((sum, { amount }) => sum + Number(amount), 0)).toBe(300 - (await remaining()));
  });

  test('an abandoned transaction of an old key keeps its reference and key while it can be mined', async () => {
    await treasury.store.query('DELETE FROM idempotency_keys WHERE transaction_id = $1', [first.id]);
    await treasury.store.query(
      "UPDATE transactions SET status = 'failed', followed = true, nonce = 1000, hash = $2 WHERE id = $1",
      [first.id, `0x${'11'.repeat(32)}`],
    );
    expect(await pay(10, { reference: 'INV-1' })).toMatchObject({ reason: 'reference_conflict' });
    expect(await payFirst()).toMatchObject({ transactionId: first.id, reason: 'outcome_unknown' });
  });

  describe('a freeze of all accounts', () => {
    const freezeAll = (gateway: number) =>
      treasury.call('adele', '/v1/accounts/freeze', { reason: 'stolen laptop' }, { gateway, session: false });
    const frozenKeys = async () =>
      (await treasury.store.query<{ name: string }>('SELECT name FROM freezes JOIN accounts USING (address)'))
        .map(({ name }) => name)
        .sort();
    const records = async () => {
      const { text } = await treasury.call('adele', '/v1/audit?tail=true', undefined, { scopes: 'audit:read' });
      const entries = text.split('\n').filter((line) => line.includes('POST /v1/accounts/freeze'));
      const { events } = (await treasury.call('adele', '/v1/events?types=account.frozen')).body;
      return [entries.length, events.filter(({ data }: Reply['body']) => data.reason === 'stolen laptop').length];
    };

    test('covers a key that only another gateway has, and records each account once, however often it is repeated', async () => {
      await treasury.rollOut([{ name: 'third' }, { name: 'reserve' }], [0]);
      await until(
        async () =>
          (await treasury.store.query("SELECT FROM declared_configurations WHERE document ~ 'reserve'")).length > 0,
      );
      await administer('third', 'freeze');
      const freeze = (...args: string[]) =>
        treasury.login('adele').then((login) => plugin('freeze', ...args, ...login));
      expect((await freeze('third')).stdout).toMatch(/Not frozen: reserve\..*--all/);
      for (const args of [[], ['third', '--all']])
        expect((await freeze(...args)).stderr).toContain('Nothing was frozen');
      expect((await treasury.call('alice', '/v1/accounts/freeze', {})).status).toBe(403);

      const { accounts } = (await freezeAll(1)).body;
      expect(accounts.map(({ frozen }: Reply['body']) => [frozen.reason, frozen.later?.[0].reason])).toEqual([
        [undefined, 'stolen laptop'],
        ['stolen laptop', undefined],
      ]);
      expect(await frozenKeys()).toEqual(['default', 'reserve', 'second', 'third']);
      expect(await pay(1, { account: 'third' })).toMatchObject({ reason: 'account_frozen' });
      const repeated = await Promise.all([0, 1, 0, 1].map(freezeAll));
      expect(repeated.map(({ status }) => status)).toEqual([200, 200, 200, 200]);
      await expect.poll(records).toEqual([2, 2]);
    });

    test('covers a retired account without a successor, also from the plugin', async () => {
      await treasury.rollOut([{ name: 'third' }, { name: 'reserve', retired: true }], [0]);
      for (const key of ['third', 'reserve'] as const) await administer(key, 'unfreeze');
      expect(await frozenKeys()).toEqual([]);
      const { stdout } = await plugin(
        'freeze',
        '--all',
        '--cancel-held',
        '-o',
        'json',
        ...(await treasury.login('adele')),
      );
      expect(JSON.parse(stdout).accounts).toMatchObject([
        { name: 'third', cancelled: { count: 0 } },
        { name: 'reserve', cancelled: { count: 0 } },
      ]);
      expect(await frozenKeys()).toEqual(['default', 'reserve', 'second', 'third']);
    });
  });
});
