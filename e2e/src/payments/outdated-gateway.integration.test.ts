import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@quorum-operator/common/test/until.ts';
import { NEWEST_MIGRATION } from '@quorum-operator/signer-sidecar/adapters/store/migrate.ts';
import { post, rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CHAIN, Treasury } from './treasury.ts';

const receiver = `0x${'aa'.repeat(20)}`;

describe.skipIf(!postgresBinaries())(`an outdated gateway on ${CHAIN} (Postgres)`, { timeout: 120_000 }, () => {
  const treasury = new Treasury();
  let token: string;
  let waiting: string;

  const pay = (amount: number, key: string) =>
    treasury.pay('alice', { token, receiver, amount: String(amount), wait: 30 }, { key });
  const amounts = async () => (await treasury.transfersOnChain(token)).map(({ amount }) => Number(amount));
  const setMinWriter = (version: number) =>
    treasury.postgres.sql(
      `SET application_name = psql; UPDATE database_identity SET min_writer = ${version}`,
      treasury.postgres.config.database,
    );
  const untilReported = (minWriter: number) =>
    until(async () => (await treasury.status(0)).fence?.minWriter === minWriter);

  beforeAll(async () => {
    await treasury.start();
    token = (await treasury.newTokens(1))[0]!;
    const tokens = [{ address: token, approval: { above: '50', count: 1, roles: ['approver'] } }];
    await treasury.declare([
      { name: 'payments', roles: ['payer'], methods: ['eth_sendTransaction', 'personal_sign'], tokens },
    ]);
    expect((await pay(1, 'before')).body.state).toBe('mined');
    waiting = (await pay(100, 'waiting')).body.id;
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);

  async function expectNoWrite(): Promise<void> {
    const replies = [
      await pay(2, 'fenced'),
      await treasury.call('carol', `/v1/approvals/${waiting}/approve`, { wait: 0 }),
      await treasury.call('carol', `/v1/approvals/${waiting}/reject`, ''),
      await treasury.call('adele', '/v1/accounts/default/freeze', {}),
    ];
    const refusal = { status: 503, reason: 'database_unavailable', title: expect.stringContaining('outdated') };
    expect(replies.map(({ body }) => body)).toMatchObject(replies.map(() => refusal));
    const { error } = await treasury.rpc('alice', 'personal_sign', ['0x01', treasury.account]);
    expect(error.data).toMatchObject({ reason: 'database_unavailable', retryable: true });
  }

  async function expectReadsAndReport(): Promise<void> {
    await untilReported(NEWEST_MIGRATION + 1);
    expect(await treasury.status(0)).toMatchObject({
      ready: false,
      fence: { version: NEWEST_MIGRATION },
      lastError: expect.stringContaining('outdated'),
    });
    const read = await treasury.call('alice', `/v1/approvals/${waiting}`);
    expect([read.body.state, read.headers.connection]).toEqual(['pending', 'close']);
    expect((await treasury.call('alice', '/v1/transactions')).text).toContain(receiver);
    expect(Number((await treasury.rpc('alice', 'eth_blockNumber', [])).result)).toBeGreaterThan(0);
  }

  test('signs and changes nothing from the moment of a newer migration', async () => {
    await setMinWriter(NEWEST_MIGRATION + 1);
    await expectNoWrite();
  });

  test('serves reads, forwards, reports why, and sends clients elsewhere', expectReadsAndReport);

  test('does the same when it starts behind the fence', async () => {
    await treasury.switchDatabase(treasury.postgres.config);
    await expectReadsAndReport();
    await expectNoWrite();
    expect(await amounts()).toEqual([1]);
  });

  test('a refused request is paid once by a gateway that may write', async () => {
    await setMinWriter(NEWEST_MIGRATION);
    await until(async () => (await treasury.status(0)).ready);
    for (const _ of [1, 2]) expect((await pay(2, 'fenced')).body.state).toBe('mined');
    expect(await amounts()).toEqual([1, 2]);
  });

  test("a new gateway leaves the database to the running one until a user's request", async () => {
    const running = "SELECT FROM gateways WHERE name = 'node-1' AND seen_at > now() - interval '25 seconds'";
    await until(async () => (await treasury.store.query(running)).length === 1);
    await setMinWriter(NEWEST_MIGRATION - 1);
    const restart = treasury.rollOut([{ name: 'default' }], [0]);
    const waits = async () =>
      (await treasury.status(0).catch(() => undefined))?.lastError?.includes('will be migrated');
    await expect.poll(waits, { timeout: 60_000 }).toBe(true);
    // The checklist's probes call the gateway's own port.
    expect((await treasury.ops(0, '/evidence')).status).toBe(200);
    expect((await post(treasury.port(0), treasury.pki, rpc('eth_blockNumber'))).status).toBe(401);
    // The gateway checks its database once a second, and nothing shows that it has decided against a migration.
    await sleep(3_000);
    expect(await waits()).toBe(true);
    const request = { headers: await treasury.headers('alice') };
    await post(treasury.port(0), treasury.pki, rpc('eth_blockNumber'), request);
    await restart;
    expect((await pay(3, 'upgraded')).body.state).toBe('mined');
  });
});
