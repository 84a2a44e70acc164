import { policy } from '@quorum-operator/common/api/policies.ts';
import { compilePolicies, type PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { toBeHex } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import type { z } from 'zod';
import { MemoryHsm, noCheckpoints } from '../../../test/accounts/memory-hsm-fixture.ts';
import { launchSigner, user } from '../../../test/signing/signer-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import type { ChainClient, UpstreamResponse } from '../../adapters/geth/chain.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import type { RpcError } from '../../base/errors.ts';
import type { LocalMethod } from '../../base/methods.ts';
import type { Signer } from '../../server/signer/signer.ts';
import type { TransferApproval } from '../approvals/approval.ts';
import { approve, close } from '../approvals/approvals.ts';
import { type Current, findApproval } from '../approvals/state.ts';
import { paymentResponder } from '../approvals/views.ts';
import { transferBody } from '../transfers/request.ts';
import { transfer } from '../transfers/transfer.ts';
import { PolicyEngine } from './engine.ts';

const log = pino({ level: 'silent' });
const CONTRACT = `0x${'c0'.repeat(20)}`;

/** Stand-in node that accepts everything, with free gas. */
const chain: ChainClient = {
  call: async (method) => {
    if (method === 'eth_getBlockByNumber') return { gasLimit: '0x3938700' };
    if (method === 'eth_estimateGas') return '0xffff';
    if (method === 'eth_call') return toBeHex(1_000_000, 32);
    return method === 'eth_getBalance' ? '0xffffffffffffffffffffffff' : '0x0';
  },
  batch: async (calls): Promise<UpstreamResponse[]> => calls.map(() => ({ result: null })),
};

let snapshot: PolicySnapshot | undefined;
let now = new Date('2026-01-07T12:00:00Z');
const use = (...list: z.input<typeof policy>[]) => {
  snapshot = compilePolicies(list.map((one) => policy.parse(one)));
};

class TestGateway {
  readonly signer: Signer;
  readonly hsm: MemoryHsm;
  readonly refusals: string[] = [];

  constructor(store: Store, hsm: MemoryHsm, node: string) {
    this.hsm = hsm;
    this.signer = launchSigner(hsm.account, {
      node,
      hsm,
      store,
      chain,
      policies: new PolicyEngine(
        () => snapshot && { ...snapshot, accounts: { active: ['default'], retired: [] } },
        () => now,
      ),
      onRefusal: (rule) => this.refusals.push(rule),
      checkpoints: noCheckpoints,
    });
  }

  async start(): Promise<this> {
    await until(() => this.signer.status().databaseReady, undefined, 60_000);
    return this;
  }

  request(method: LocalMethod, params: unknown[], subject = 'alice'): Promise<unknown> {
    return this.signer.handle(method, params, { identity: user(subject), rules: ['scope rpc://eth_*'] });
  }

  transaction(value: bigint, changes: object = {}) {
    return {
      from: this.hsm.account.address,
      to: CONTRACT,
      gas: '0xffff',
      value: `0x${value.toString(16)}`,
      ...changes,
    };
  }

  send(value: bigint, subject?: string, changes?: object): Promise<unknown> {
    return this.request('eth_sendTransaction', [this.transaction(value, changes)], subject);
  }
}

const failed = (work: Promise<unknown>): Promise<RpcError> =>
  work.then(
    () => {
      throw new Error('it was not refused');
    },
    (error: RpcError) => error,
  );

interface Entry {
  who: { subject: string };
  method: string;
  digest: string;
  verdict: { result: string; rules: string[] };
  purpose: { kind: string; nonce?: number; value?: string };
}

async function entries(store: Store): Promise<Entry[]> {
  const rows = await store.query<{ entry: string }>('SELECT entry FROM audit ORDER BY created_at, writer, sequence');
  return rows.map(({ entry }) => JSON.parse(entry) as Entry);
}

describe('one gateway', () => {
  let store: Store;
  let sidecar: TestGateway;

  beforeAll(async () => {
    store = new EmbeddedStore('memory://', log);
    sidecar = await new TestGateway(store, new MemoryHsm(1), 'n1').start();
  });
  afterAll(async () => {
    await sidecar.signer.stop();
    await store.close();
  });
  beforeEach(async () => {
    now = new Date('2026-01-07T12:00:00Z');
    await store.query('DELETE FROM policy_spending');
  });

  test('audits a refusal with its policy and rule, and neither signs nor uses a nonce', async () => {
    use({ name: 'payments', everyone: true, receivers: [`0x${'0e'.repeat(20)}`] });
    const signed = sidecar.hsm.signed;
    const error = await failed(sidecar.send(1n));
    expect(error).toMatchObject({
      code: -32001,
      httpStatus: 403,
      message: expect.stringContaining(`policy payments, receivers: ${CONTRACT}`),
      data: { reason: 'policy_refused', policy: 'payments', rule: 'receivers', retryable: false },
    });
    expect(error.data.action).toContain('policy payments');
    expect(sidecar.hsm.signed).toBe(signed);
    expect(await store.query('SELECT 1 FROM transactions')).toEqual([]);
    expect((await entries(store)).at(-1)).toMatchObject({
      who: { subject: 'alice' },
      method: 'eth_sendTransaction',
      digest: `0x${'00'.repeat(32)}`,
      purpose: { kind: 'refused', what: 'transaction', to: CONTRACT, value: '1', private: false },
      verdict: {
        result: 'refused',
        rules: ['scope rpc://eth_*', `policy payments, receivers: ${CONTRACT} is not an allowed receiver`],
      },
    });
    expect(sidecar.refusals).toEqual(['receivers']);
  });

  test('records the allowing policy in the audit log', async () => {
    use({ name: 'payments', everyone: true });
    await sidecar.send(1n);
    expect((await entries(store)).at(-1)?.verdict).toEqual({
      policyVersion: snapshot!.hash,
      result: 'allowed',
      rules: ['scope rpc://eth_*', 'policy payments'],
    });
    use();
    await sidecar.send(1n);
    expect((await entries(store)).at(-1)?.verdict.rules).toContain('no policy names account default');
  });

  test('checks policies for every signing method', async () => {
    use({ name: 'nothing', users: [{ subject: 'nobody' }] });
    const signed = sidecar.hsm.signed;
    const { address } = sidecar.hsm.account;
    const typed = {
      types: { Order: [{ name: 'amount', type: 'uint256' }] },
      primaryType: 'Order',
      domain: { verifyingContract: CONTRACT },
      message: { amount: '1' },
    };
    const calls: [LocalMethod, unknown[]][] = [
      ['eth_sendTransaction', [sidecar.transaction(0n)]],
      ['eth_signTransaction', [sidecar.transaction(0n, { nonce: '0x0' })]],
      ['eth_sign', [address, '0x01']],
      ['personal_sign', ['0x01', address]],
      ['eth_signTypedData_v4', [address, typed]],
    ];
    for (const [method, params] of calls) {
      expect((await failed(sidecar.request(method, params))).data).toMatchObject({
        reason: 'policy_refused',
        rule: 'users',
      });
    }
    use({ name: 'typed', everyone: true, methods: ['eth_signTypedData_v4'], verifyingContracts: [CONTRACT] });
    await sidecar.request('eth_signTypedData_v4', [address, typed]);
    const otherContract = { ...typed, domain: { verifyingContract: `0x${'0e'.repeat(20)}` } };
    const refused = await failed(sidecar.request('eth_signTypedData_v4', [address, otherContract]));
    expect(refused.data.rule).toBe('verifyingContracts');
    expect(sidecar.hsm.signed).toBe(signed + 1);
  });

  test('enforces the daily limit across sending and signing, and resets it the next day', async () => {
    use({
      name: 'daily',
      everyone: true,
      methods: ['eth_sendTransaction', 'eth_signTransaction'],
      maxValuePerDay: '10',
    });
    await sidecar.send(4n);
    expect((await entries(store)).at(-1)?.verdict.rules).toEqual(['scope rpc://eth_*', 'policy daily']);
    const before = sidecar.hsm.signed;
    await sidecar.request('eth_signTransaction', [sidecar.transaction(5n, { nonce: '0x99' })], 'bob');
    expect((await entries(store)).at(-1)?.verdict.rules).toEqual(['scope rpc://eth_*', 'policy daily']);
    expect(await failed(sidecar.send(2n))).toMatchObject({
      message: expect.stringMatching(/policy daily, maxValuePerDay: 2 wei .* 9 .*2026-01-07.* 10 wei$/),
      data: { reason: 'policy_refused', policy: 'daily', rule: 'maxValuePerDay' },
    });
    expect((await entries(store)).at(-1)?.verdict.result).toBe('refused');
    const alone = failed(sidecar.request('eth_signTransaction', [sidecar.transaction(2n, { nonce: '0x99' })]));
    expect((await alone).data.rule).toBe('maxValuePerDay');
    expect(sidecar.hsm.signed).toBe(before + 1);
    await sidecar.send(1n);
    await sidecar.send(0n);
    now = new Date('2026-01-08T00:00:00Z');
    await sidecar.send(10n);
  });

  test('keeps a daily limit per user, and falls back to another policy when it is used up', async () => {
    use({ name: 'each', everyone: true, maxValuePerUserAndDay: '3' });
    await sidecar.send(3n, 'alice');
    await sidecar.send(3n, 'bob');
    expect((await failed(sidecar.send(1n, 'alice'))).data.rule).toBe('maxValuePerUserAndDay');
    use(
      { name: 'each', everyone: true, maxValuePerUserAndDay: '3' },
      { name: 'more', users: [{ subject: 'alice' }], maxValuePerDay: '100' },
    );
    await sidecar.send(1n, 'alice');
    expect((await entries(store)).at(-1)?.verdict.rules).toContain('policy more');
    expect((await failed(sidecar.send(1n, 'bob'))).data.rule).toBe('maxValuePerUserAndDay');
  });

  test('counts gas against the transaction limit', async () => {
    use({
      name: 'calls',
      everyone: true,
      methods: ['eth_sendTransaction', 'eth_signTransaction'],
      maxValuePerTransaction: '0',
    });
    const signed = sidecar.hsm.signed;
    const expensive = { gas: '0x5208', gasPrice: '0xffffffffffffffff' };
    const message =
      'policy calls, maxValuePerTransaction: 387,381.625547900583915 coins, gas included, exceeds the limit of 0 wei';
    for (const work of [
      () => sidecar.send(0n, 'alice', expensive),
      () => sidecar.request('eth_signTransaction', [sidecar.transaction(0n, { ...expensive, nonce: '0x99' })]),
    ]) {
      expect(await failed(work())).toMatchObject({ message: `refused by policy: ${message}`, httpStatus: 403 });
      expect((await entries(store)).at(-1)?.verdict).toEqual({
        policyVersion: snapshot!.hash,
        result: 'refused',
        rules: ['scope rpc://eth_*', message],
      });
    }
    expect(sidecar.hsm.signed).toBe(signed);
    await sidecar.send(0n);
    expect(sidecar.hsm.signed).toBe(signed + 1);
  });

  test("keeps the day's total of a renamed policy, and one that was stored without a basis", async () => {
    const stored = "INSERT INTO policy_spending VALUES ($1, 'first', '2026-01-07', '', 300)";
    await store.query(stored, [sidecar.hsm.account.address]);
    for (const name of ['first', 'second', 'third']) {
      use({ name, everyone: true, maxValuePerDay: '900' });
      await sidecar.send(200n);
    }
    use({ name: 'fourth', everyone: true, maxValuePerDay: '900' });
    expect((await failed(sidecar.send(1n))).data).toMatchObject({ policy: 'fourth', rule: 'maxValuePerDay' });
  });

  test('counts gas against the daily limit and audits the policy that covers it', async () => {
    const gas = { gas: '0x5208', gasPrice: '0x1' };
    use(
      { name: 'small', everyone: true, maxValuePerTransaction: '20999' },
      { name: 'gas-of-a-day', users: [{ subject: 'alice' }], maxValuePerDay: '42005' },
    );
    await sidecar.send(5n, 'alice', gas);
    expect((await entries(store)).at(-1)?.verdict.rules).toEqual(['scope rpc://eth_*', 'policy gas-of-a-day']);
    await sidecar.send(0n, 'alice', gas);
    expect((await failed(sidecar.send(0n, 'alice', gas))).data.rule).toBe('maxValuePerDay');
    const sums = await store.query(
      "SELECT spent::text FROM policy_spending WHERE policy = 'gas-of-a-day' AND user_key = ''",
    );
    expect(sums).toEqual([{ spent: '42005' }]);
  });

  test('does not charge a transaction that the HSM fails to sign', async () => {
    use({ name: 'unsigned', everyone: true, maxValuePerDay: '5' });
    sidecar.hsm.before = async () => {
      throw new Error('away');
    };
    await failed(sidecar.send(5n));
    sidecar.hsm.before = undefined;
    await sidecar.send(5n);
    expect((await failed(sidecar.send(1n))).data.rule).toBe('maxValuePerDay');
  });

  test('signs nothing while no policies are loaded', async () => {
    snapshot = undefined;
    const signed = sidecar.hsm.signed;
    expect(await failed(sidecar.send(0n))).toMatchObject({
      httpStatus: 503,
      data: { reason: 'policies_not_loaded', retryable: true },
    });
    expect(sidecar.hsm.signed).toBe(signed);
  });

  describe('a transfer that needs approval', () => {
    const as = (subject: string, idempotencyKey?: string): Caller => ({
      identity: { ...user(subject), roles: ['approver'] },
      rules: [],
      idempotencyKey,
    });
    const pay = async (amount: string, caller: Caller): Promise<string> => {
      const body = transferBody.parse({ token: CONTRACT, receiver: `0x${'0e'.repeat(20)}`, amount, wait: 0 });
      return ((await transfer(sidecar.signer.context, body, caller)) as { id: string }).id;
    };
    /** The freeze check follows the vote and the lookup of the key, and precedes the account's lock. */
    const beforeLock = (work: () => Promise<unknown>) =>
      vi.spyOn(sidecar.signer.context.freezes, 'check').mockImplementationOnce(async () => void (await work()));
    beforeEach(() => {
      const approval = { above: '50', count: 1, roles: ['approver'] };
      use({ name: 'tokens', everyone: true, tokens: [{ address: CONTRACT, approval }] });
    });

    test.each<[string, string, (id: string) => Promise<unknown>]>([
      [
        'it is withdrawn',
        'withdrawn',
        (id) => close(sidecar.signer.context, 'withdraw', id, as('ann'), { isAdministrator: false, reason: undefined }),
      ],
      [
        'a vote is lost',
        'awaiting_approval',
        (id) => store.query('DELETE FROM approval_votes WHERE approval_id = $1', [id]),
      ],
    ])('is not signed if %s after the last approval', async (_, state, change) => {
      const id = await pay('100', as('ann'));
      const { signed } = sidecar.hsm;
      beforeLock(() => change(id));
      expect(
        await approve(
          sidecar.signer.context,
          (await findApproval(sidecar.signer.context, id)) as Current<TransferApproval>,
          as('ben'),
          0,
          paymentResponder(sidecar.signer.context),
        ).catch((error) => error.data),
      ).toMatchObject({
        state,
      });
      expect(sidecar.hsm.signed).toBe(signed);
    });

    test('gives concurrent copies one request and no nonce, if only the daily total calls for approval', async () => {
      const approval = { above: '0', count: 1, roles: ['approver'] };
      use(
        { name: 'petty', everyone: true, tokens: [{ address: CONTRACT, maxPerDay: '100' }] },
        { name: 'approved', everyone: true, tokens: [{ address: CONTRACT, approval }] },
      );
      const first = await pay('90', as('ann'));
      const { signed } = sidecar.hsm;
      sidecar.refusals.length = 0;
      const copies = await Promise.all(Array.from({ length: 8 }, () => pay('20', as('ann', 'order-2'))));
      const last = await pay('10', as('ann'));
      const requests = await store.query("SELECT id, policy FROM approval_requests WHERE idempotency_key = 'order-2'");
      expect(requests).toEqual([...new Set(copies)].map((id) => ({ id, policy: 'approved' })));
      expect(requests).toHaveLength(1);
      const sql = 'SELECT (max(nonce) - min(nonce))::int AS apart FROM transactions WHERE id IN ($1, $2)';
      expect(await store.query(sql, [first, last])).toEqual([{ apart: 1 }]);
      expect([sidecar.hsm.signed, sidecar.refusals]).toEqual([signed + 1, []]);
    });

    test('is refused if a concurrent payment has taken its idempotency key', async () => {
      beforeLock(() => pay('1', as('ann', 'order-1')));
      expect((await failed(pay('100', as('ann', 'order-1')))).data.reason).toBe('idempotency_conflict');
    });

    test('is refused if its user has 1,000 pending requests', async () => {
      await store.query(
        `INSERT INTO approval_requests SELECT (jsonb_populate_record(a, jsonb_build_object('id', gen_random_uuid()))).*
         FROM approval_requests a, generate_series(1, 998) WHERE id = $1`,
        [await pay('100', as('cleo'))],
      );
      await pay('101', as('cleo'));
      expect((await failed(pay('102', as('cleo')))).data.reason).toBe('too_many_approvals');
      await pay('103', as('ann'));
    });
  });
});

describe.skipIf(postgresBinaries() === undefined)('two gateways with one Postgres', () => {
  let postgres: TestPostgres;
  const stores: Store[] = [];
  const sidecars: TestGateway[] = [];

  beforeAll(async () => {
    postgres = await TestPostgres.start();
    for (const node of ['n1', 'n2']) {
      const store = new PostgresStore(postgres.config, log);
      stores.push(store);
      sidecars.push(await new TestGateway(store, new MemoryHsm(2), node).start());
    }
  });
  afterAll(async () => {
    for (const { signer } of sidecars) await signer.stop();
    for (const store of stores) await store.close();
    await postgres?.stop();
  });

  test('two gateways together spend exactly the daily limit under concurrent requests', async () => {
    use({
      name: 'daily',
      everyone: true,
      methods: ['eth_sendTransaction', 'eth_signTransaction'],
      maxValuePerDay: '50',
    });
    const outcomes = await Promise.all(
      Array.from({ length: 120 }, (_, index) => {
        const sidecar = sidecars[index % 2]!;
        const work =
          index % 10 === 0
            ? sidecar.request('eth_signTransaction', [sidecar.transaction(1n, { nonce: '0x999' })])
            : sidecar.send(1n, `user-${index % 7}`);
        return work.then(
          () => 'signed',
          (error: RpcError) => error.data.rule as string,
        );
      }),
    );
    expect(outcomes.filter((outcome) => outcome === 'signed')).toHaveLength(50);
    expect(outcomes.filter((outcome) => outcome === 'maxValuePerDay')).toHaveLength(70);
    expect(sidecars[0]!.hsm.signed + sidecars[1]!.hsm.signed).toBe(50);
    const [row] = await stores[0]!.query<{ spent: string }>(
      "SELECT spent::text FROM policy_spending WHERE policy = 'daily' AND user_key = ''",
    );
    expect(row?.spent).toBe('50');
    const nonces = await stores[0]!.query<{ nonce: string }>('SELECT nonce FROM transactions ORDER BY nonce');
    expect(nonces.map(({ nonce }) => Number(nonce))).toEqual(nonces.map((_, index) => index));
    expect((await entries(stores[0]!)).filter(({ verdict }) => verdict.result === 'refused')).toHaveLength(70);
  });
});
