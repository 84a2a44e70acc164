import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:https';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import type { RowResult } from '@quorum-operator/common/contracts/payment-file.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { toBeHex } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { FeedReader } from './feed.ts';
import { CHAIN, erc20, Treasury, type User } from './treasury.ts';

const ROWS = CHAIN === 'GoQuorum' ? 2_000 : 400;
const ONE = 1_000_000;
const SLOWLY = { timeout: 120_000, interval: 500 };

describe.skipIf(!postgresBinaries())(`approved files on ${CHAIN} (Postgres)`, { timeout: 300_000 }, () => {
  const treasury = new Treasury();
  const feed = new FeedReader(treasury);
  let token: string;
  let rows: { recipient: string; amount: string; reference: string }[];
  let id: string;

  beforeAll(async () => {
    treasury.spawns = true;
    await treasury.start();
    await treasury.store.query(`CREATE TABLE outage (nonce bigint); INSERT INTO outage VALUES (NULL);
      CREATE FUNCTION outage() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        IF OLD.next >= (SELECT nonce FROM outage) THEN RAISE query_canceled; END IF; RETURN NEW; END $$;
      CREATE TRIGGER outage BEFORE UPDATE ON nonces FOR EACH ROW EXECUTE FUNCTION outage()`);
  }, 400_000);
  afterAll(() => treasury.stop(), 60_000);

  /** Keeps a run halfway at any speed: after this many further rows, the database times out on storing a batch. */
  async function outageAfter(count: number) {
    const nonce = (await treasury.nextNonce()) + count;
    await treasury.store.query('UPDATE outage SET nonce = $1', [nonce]);
    return () => until(async () => (await treasury.nextNonce()) >= nonce, undefined, 120_000);
  }
  const endOutage = () => treasury.store.query('UPDATE outage SET nonce = NULL');

  function declare(maxPerDay: number) {
    const approval = { above: '0', count: 1, roles: ['approver'] };
    return treasury.declare([
      { name: 'pay', roles: ['payer'], tokens: [{ address: token, approval, maxPerDay: `${maxPerDay * ONE}` }] },
    ]);
  }

  /** The file takes all funds and the whole limit, so counting a row twice would refuse it. */
  async function requestFile(count: number) {
    token = (await treasury.newTokens(1, BigInt(count * ONE)))[0]!;
    rows = Array.from({ length: count }, (_, at) => ({
      recipient: toBeHex(0x50_000 + at, 20),
      amount: '1',
      reference: randomUUID(),
    }));
    await Promise.all([declare(count), endOutage()]);
    id = (await send({ rows })).approval.id;
  }
  const send = async (more = {}) =>
    (await treasury.call('alice', '/v1/payment-files', { token, rows: rows.toReversed(), wait: 1, ...more })).body;
  const approve = async (user: User, gateway = 0, wait = 0) =>
    (await treasury.call(user, `/v1/approvals/${id}/approve`, { wait }, { gateway })).body;
  const show = async () => (await treasury.call('bob', `/v1/approvals/${id}`, undefined, { gateway: 1 })).body;
  const listed = async () =>
    (await treasury.call('bob', '/v1/approvals?limit=1', undefined, { gateway: 1 })).body.approvals[0];
  const plugin = async (...args: string[]) => quorum('approvals', ...args, ...(await treasury.login('bob')));
  const stoppedFiles = async () =>
    Number(/^quorum_signer_approved_files_stopped\S* (\d+)/m.exec((await treasury.ops(1, '/metrics')).text)?.[1]);

  /** Waits for the progress, compares the request with the chain, and returns what was paid. */
  async function expectViews(state: string, progress: string) {
    await expect.poll(listed, SLOWLY).toMatchObject({ state, file: { progress, unconfirmed: [] } });
    const payees = (await treasury.transfersOnChain(token)).map(({ to }) => to).sort();
    const paid = [{ token, count: payees.length, amount: `${payees.length * ONE}` }];
    const { file } = await show();
    expect([file.paid, (await listed()).file.paid]).toMatchObject([paid, paid]);
    expect(file.rows.map((row: RowResult) => row.state)).toEqual(
      rows.map(({ recipient }) => (payees.includes(recipient) ? 'paid' : 'unpaid')),
    );
    expect(payees).toEqual(progress === 'paid' ? rows.map(({ recipient }) => recipient) : [...new Set(payees)]);
    const { stdout } = await plugin('--state', 'any', '--limit', '1');
    expect(stdout).toContain(`${state}, ${progress.replace('_', ' ')}`);
    expect(stdout).toContain(`paid in ${payees.length} of`);
    return paid;
  }

  test(`pays each of ${ROWS} rows once after its approver disconnects and signs out, and then logs out of the HSM`, async () => {
    await requestFile(ROWS);
    // A new process has no login of another user.
    await treasury.killGateway(1);
    await outageAfter(100);
    const options = {
      host: 'localhost',
      port: treasury.port(1),
      ca: treasury.pki.organization.certificatePem,
      method: 'POST',
    };
    const headers = { ...(await treasury.headers('dave')), 'content-type': 'application/json' };
    const approving = request({ ...options, headers, path: `/v1/approvals/${id}/approve` }).end('{"wait":60}');
    await until(async () => (await listed()).file.progress === 'paying');
    await once(approving.destroy(), 'error');
    expect((await treasury.call('dave', '/v1/sessions/current', '', { method: 'DELETE', gateway: 1 })).status).toBe(
      204,
    );
    const other = await treasury.call('alice', '/v1/payment-files', { token, rows }, { gateway: 1, session: false });
    expect(other.body.reason).toBe('session_required');
    await endOutage();

    await expectViews('signed', 'paid');
    await until(async () => !(await treasury.status(1)).loggedIn);
    const events = await feed.until('approval.signed', { approvalId: id });
    const types = events.map(({ type }) => type);
    expect(types.filter((type) => type.startsWith('approval'))).toEqual([
      'approval.requested',
      'approval.approved',
      'approval.signed',
    ]);
    expect(types.indexOf('approval.signed')).toBeGreaterThan(ROWS - 128);
    expect(events[0]!.data.totals).toMatchObject([{ token, count: ROWS, amount: `${ROWS * ONE}` }]);
    const entries = await treasury.entries(token);
    expect(entries[0]!.purpose).toMatchObject({ action: 'request', file: { totals: [{ count: ROWS }] } });
    expect(entries.at(-1)!.verdict.rules).toEqual(expect.arrayContaining([`approval ${id}`, 'hold']));
  });

  test('reads partly paid after its gateway is killed, until the requester continues it', async () => {
    await requestFile(ROWS);
    const halfway = await outageAfter(ROWS / 4);
    expect(await approve('carol')).toMatchObject({ state: 'paying', unattended: true });
    await halfway();
    await treasury.killGateway(0, endOutage);

    const paid = await expectViews('pending', 'partly_paid');
    expect(
      (await feed.until('approval.partly_paid', { approvalId: id, progress: 'partly_paid' }))[0]!.data,
    ).toMatchObject({ paid });
    await expect.poll(stoppedFiles, SLOWLY).toBe(1);

    let file = await send();
    while (file.state === 'paying') file = await send({ run: file.run });
    expect([file.state, file.errors]).toEqual(['paid', []]);
    await expectViews('signed', 'paid');
    await expect.poll(stoppedFiles, SLOWLY).toBe(0);
  });

  test('lets a client repeat its approval at both gateways, and the second take over from a killed one', async () => {
    await requestFile(200);
    await outageAfter(1);
    for (const gateway of [0, 1, 0]) expect((await approve('carol', gateway)).state).toBe('paying');
    await treasury.killGateway(0, endOutage);

    await expectViews('signed', 'paid');
    expect((await approve('carol')).state).toBe('paid');
  });

  test('ends the hold at a freeze, a limit, a disabled user, a shutdown and a rejection', async () => {
    await requestFile(20);
    treasury.spawns = false;
    await treasury.restartGateways();
    treasury.spawns = true;
    await treasury.killGateway(1);
    const account = (action: string) => treasury.call('adele', `/v1/accounts/default/${action}`, {});
    const causes: [string, () => Promise<unknown>, (() => Promise<unknown>)?][] = [
      ['frozen', () => account('freeze'), () => account('unfreeze')],
      ['maxPerDay', () => declare(2), () => declare(20)],
      ['revoked', () => treasury.setEnabled('carol', false), () => treasury.setEnabled('carol', true)],
      ['disabled', () => treasury.setEnabled('alice', false), () => treasury.setEnabled('alice', true)],
      ['shut down', () => treasury.killGateway(0)],
    ];
    for (const [text, cause, undo] of causes) {
      await outageAfter(1);
      expect((await approve('carol')).state).toBe('paying');
      await cause();
      await expect.poll(listed, SLOWLY).toMatchObject({ file: { progress: 'partly_paid' } });
      await Promise.all([undo?.(), endOutage()]);
      expect((await listed()).nextStep).toContain(text);
    }
    await outageAfter(1);
    const { run } = await send();
    const rejected = await plugin('reject', id);
    await endOutage();

    expect(rejected).toMatchObject({ code: 0, stderr: expect.stringContaining('of 20 rows') });
    const paid = await expectViews('rejected', 'partly_paid');
    expect(paid[0]!.count).toBe(causes.length + 1);
    expect(
      (await feed.until('approval.rejected', { approvalId: id })).find(({ type }) => type === 'approval.rejected')!
        .data,
    ).toMatchObject({ progress: 'partly_paid', paid });
    expect(await send({ run })).toMatchObject({ state: 'incomplete', errors: [{ reason: 'approval_closed' }] });
    expect(await send({ dryRun: true })).toMatchObject({ state: 'needs_approval', unpaid: [{ count: 14 }] });
  });

  test('counts no signed row as paid that moved nothing, and alerts until a new request pays it', async () => {
    const setMode = (mode: number) => treasury.sendFromOutside(token, erc20.encodeFunctionData('setMode', [mode]));
    await requestFile(2);
    await outageAfter(1);
    await approve('carol');
    await treasury.transfersOnChain(token);
    await setMode(tokenModes.movesNothing);
    await endOutage();

    await expectViews('signed', 'partly_paid');
    await expect.poll(stoppedFiles, SLOWLY).toBe(1);
    await Promise.all([setMode(tokenModes.normal), declare(3)]);
    id = (await send()).approval.id;
    expect((await approve('carol', 0, 60)).state).toBe('paid');
    await expect.poll(stoppedFiles, SLOWLY).toBe(0);
  });
});
