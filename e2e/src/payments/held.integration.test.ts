/** A freeze while the chain stalls and the send window holds a backlog. The chain shows what was paid. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { TestEndpoint } from '@quorum-operator/signer-sidecar/test/store/endpoint-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { toBeHex } from 'ethers';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { FeedReader } from './feed.ts';
import { CHAIN, Treasury } from './treasury.ts';

const AMOUNT = 100_000_000n;
const WINDOW = 64;
/** Longer than a pass of the repair loop, which would send a transaction that it may send. */
const PASS_MS = 2_500;

let treasury: Treasury;
let token: string;

const rowsOf = (count: number) =>
  Array.from({ length: count }, (_, at) => ({
    recipient: toBeHex(0x60_000 + at, 20),
    amount: '100',
    reference: randomUUID(),
  }));
type Rows = ReturnType<typeof rowsOf>;

const tally = (count: number) => ({
  count,
  private: 0,
  totals: count === 0 ? [] : [{ token, count, amount: String(BigInt(count) * AMOUNT), amountText: expect.any(String) }],
});

const administer = async (action: string, options = {}) =>
  (await treasury.call('adele', `/v1/accounts/default/${action}`, {}, { gateway: 1, ...options })).body;
const frozenFor = async (user: 'adele' | 'alice') =>
  (await treasury.call(user, '/v1/accounts')).body.accounts?.[0].frozen;
const atNode = () => treasury.chain.getTransactionCount(treasury.account, 'pending');
const mined = () => treasury.chain.getTransactionCount(treasury.account);

const declare = (rules: object) =>
  treasury.declare([{ name: 'pay', roles: ['payer'], tokens: [{ address: token, ...rules }] }]);

/** Runs the file until each row has a transaction, or it stops. */
async function payFile(rows: Rows, wait = 0) {
  for (let run: string | undefined; ; ) {
    const { body } = await treasury.call('alice', '/v1/payment-files', { token, rows, wait, run });
    if (body.state !== 'paying' || (wait === 0 && body.signed === rows.length && body.rows)) return body;
    run = body.run;
  }
}

async function expectPaidOnce(rows: Rows): Promise<void> {
  const paid = (await treasury.transfersOnChain(token)).map(({ to }) => to);
  expect(paid.sort()).toEqual(rows.map(({ recipient }) => recipient));
}

describe.skipIf(!postgresBinaries())(`held transactions on ${CHAIN} (Postgres)`, { timeout: 240_000 }, () => {
  beforeEach(async () => {
    treasury = new Treasury();
    treasury.follows = true;
    await treasury.start();
    [token] = (await treasury.newTokens(1, 1_000n * AMOUNT)) as [string];
    await treasury.stall();
  }, 400_000);
  afterEach(() => treasury.stop(), 60_000);

  test('keeps the backlog of a frozen file, cancels it, and pays exactly the rest when the file runs again', async () => {
    const rows = rowsOf(300);
    // Without refunds, the limit would refuse each later run.
    await declare({ maxPerDay: String(301n * AMOUNT) });
    // Saves the ten seconds after which a stalled chain counts as halted.
    const clock = vi
      .spyOn(Date, 'now')
      .mockImplementation(() => Math.round(performance.timeOrigin + performance.now()) + 11_000);
    onTestFinished(() => clock.mockRestore());
    await payFile(rows);
    const single = { token, receiver: toBeHex(0x70_000, 20), amount: String(AMOUNT), reference: 'single' };
    const { body: first } = await treasury.pay('alice', single, { key: 'single', gateway: 1 });
    expect((await administer('cancel-held')).reason).toBe('account_not_frozen');

    const { frozen } = await administer('freeze', { session: false });
    expect(frozen).toMatchObject({ held: tally(237), beyondRecall: tally(WINDOW) });
    expect(await frozenFor('adele')).toEqual(frozen);
    expect(Object.keys(await frozenFor('alice'))).toEqual(['since', 'by']);
    expect((await administer('cancel-held', { session: false })).reason).toBe('session_required');

    // All at once.
    const waiting = treasury.pay('alice', { ...single, wait: 60 }, { key: 'single' });
    const plugin = async (...args: string[]) => quorum(...args, ...(await treasury.login('adele')));
    expect((await plugin('freeze', 'default')).stdout).toMatch(/Held.*: 237 .*23,700.*--cancel-held.*Beyond.*: 64 /s);
    const cancelled = await plugin('freeze', 'default', '--cancel-held', '-o', 'json');
    expect(JSON.parse(cancelled.stdout)).toMatchObject({ cancelled: tally(237), frozen: { held: tally(0) } });
    expect((await waiting).body.reason).toBe('cancelled');
    expect((await administer('cancel-held')).cancelled).toEqual(tally(0));
    expect(await treasury.nextNonce()).toBe(WINDOW);
    const { body: view } = await treasury.call('alice', `/v1/transactions/${first.id}`);
    expect(view).toMatchObject({ state: 'failed', cancelled: true });
    const events = await new FeedReader(treasury).until('payment.not_paid', { transactionId: first.id });
    expect(events.at(-1)!.data.outcome).toBe('cancelled');
    const audited = await treasury.store.query(
      "SELECT entry::jsonb -> 'purpose' AS purpose FROM audit WHERE entry::jsonb #>> '{purpose,kind}' = 'cancellation'",
    );
    expect(audited).toMatchObject([{ purpose: { firstNonce: WINDOW, lastNonce: 300, count: 237 } }]);

    // The references and the key are free. One row, from the middle, is cancelled again.
    await administer('unfreeze');
    const again = await payFile(rows);
    const { body: second } = await treasury.pay('alice', single, { key: 'single' });
    expect([second.state, second.id === first.id]).toEqual(['sent', false]);
    await administer('freeze');
    const { body: replaced } = await treasury.call('adele', '/v1/transactions/default:100/replace', { cancel: true });
    expect(replaced).toMatchObject({ cancel: true, held: true });
    const left = again.rows.findIndex(({ transactionId }: { transactionId: string }) => transactionId === replaced.id);

    // The chain goes on, and the gateways restart.
    await treasury.resume();
    clock.mockRestore();
    await treasury.restartGateways();
    await until(async () => (await frozenFor('adele')).beyondRecall.count === 0);
    await sleep(PASS_MS);
    expect([await mined(), await atNode()]).toEqual([WINDOW, WINDOW]);
    expect((await frozenFor('adele')).held).toEqual(tally(236));

    await administer('unfreeze');
    const singleRow = { ...rows[0]!, recipient: single.receiver };
    await expectPaidOnce([...rows.toSpliced(left, 1), singleRow]);
    expect((await payFile(rows, 60)).state).toBe('paid');
    await expectPaidOnce([...rows, singleRow]);
  });

  const nightly = test.skipIf(process.env.QUORUM_NIGHTLY !== '1');

  nightly('needs a new approval for the cancelled rows of an approved file (QUORUM_NIGHTLY=1)', async () => {
    const rows = rowsOf(100);
    await declare({ approval: { above: '0', count: 1, roles: ['approver'] } });
    await treasury.untilHalted();
    const approve = async (wait: number) =>
      treasury.call('carol', `/v1/approvals/${(await payFile(rows)).approval.id}/approve`, { wait });
    await approve(0);
    await until(async () => (await treasury.nextNonce()) === rows.length);
    await administer('freeze');
    expect((await administer('cancel-held')).cancelled).toEqual(tally(36));
    await administer('unfreeze');
    await treasury.resume();
    expect(await treasury.transfersOnChain(token)).toHaveLength(WINDOW);
    expect((await payFile(rows)).state).toBe('awaiting_approval');
    await approve(60);
    await expectPaidOnce(rows);
  });

  nightly('sends no row whose freeze and cancellation a failover has lost (QUORUM_NIGHTLY=1)', async () => {
    const rows = rowsOf(100);
    const primary = treasury.postgres;
    const endpoint = await TestEndpoint.start(primary.config.port);
    onTestFinished(() => endpoint.stop());
    await treasury.switchDatabase({ ...primary.config, port: endpoint.port });
    for (const index of [0, 1]) await until(async () => (await treasury.status(index)).ready);
    await declare({});
    await treasury.untilHalted();
    await payFile(rows);
    const standby = await primary.replica();
    onTestFinished(() => standby.stop());
    await standby.sql('SELECT pg_promote()');
    await administer('freeze');
    expect((await administer('cancel-held')).cancelled).toEqual(tally(36));

    endpoint.target = standby.config.port;
    await primary.kill();
    await treasury.resume();
    await until(async () => (await frozenFor('adele'))?.beyondRecall.count === 0);
    expect((await frozenFor('adele')).held).toEqual(tally(0));
    await until(async () => (await administer('unfreeze')).name !== undefined);
    await until(async () => (await mined()) === rows.length);
    const paid = () =>
      treasury.chain.getLogs({ address: token, topics: [null, toBeHex(treasury.account, 32)], fromBlock: 0 });
    expect(await paid()).toHaveLength(WINDOW);
    await until(async () => (await payFile(rows, 60)).state === 'paid');
    expect(await paid()).toHaveLength(rows.length);
  });

  nightly.each([
    ['were mined', true],
    ['reached no node', false],
  ])('pays once if rows that a promoted standby holds %s (QUORUM_NIGHTLY=1)', async (_, wereMined) => {
    const rows = rowsOf(100);
    await declare({});
    await treasury.untilHalted();
    await payFile(rows);
    await administer('freeze');
    const standby = await treasury.postgres.replica();
    onTestFinished(() => standby.stop());
    await standby.sql('SELECT pg_promote()');
    await treasury.resume();
    if (wereMined) await administer('unfreeze');
    await until(async () => (await mined()) === (wereMined ? rows.length : WINDOW));

    await treasury.switchDatabase(standby.config);
    for (const index of [0, 1]) await until(async () => (await treasury.status(index)).ready);
    const { cancelled } = await administer('cancel-held');
    expect(cancelled).toEqual(wereMined ? tally(0) : { ...tally(36), unproven: true });
    await administer('unfreeze');
    // Fillers have the nonces of the cancelled rows.
    await until(async () => (await payFile(rows, 60)).state === 'paid');
    expect(await mined()).toBe(wereMined ? 100 : 136);
    await expectPaidOnce(rows);
  });
});
