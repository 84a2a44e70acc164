/**
 * A failover to an asynchronous standby loses every stop of `makeStops`. The gateway that answered them restarts while
 * the database is down, so only the other gateway can restore them. The tests continue one another.
 */
import { once } from 'node:events';
import { userHash } from '@quorum-operator/common/contracts/issuers-file.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import { ISSUER, type Reply, rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { TestEndpoint } from '@quorum-operator/signer-sidecar/test/store/endpoint-fixture.ts';
import { postgresBinaries, type TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { Administrators, PASSWORD } from './administrators.ts';
import { CHAIN, erc20, type KeyName, Treasury, type User } from './treasury.ts';

const KEYS = (['default', 'second', 'third'] as const).map((name) => ({ name }));
const RECEIVER = `0x${'b1'.repeat(20)}`;
const NEW_PASSWORD = 'another horse, another staple';

const treasury = new Treasury();
const admins = new Administrators(treasury);
/** Relays: `link` between primary and standby, and `endpoint` between gateways and primary. */
let link: TestEndpoint;
let endpoint: TestEndpoint;
let standby: TestPostgres;
let token: string;
const made = { rejected: '', withdrawn: '', voted: '', vetoed: '', invitation: undefined as unknown as Reply };

const outcome = async (reply: Promise<Reply>) => (await reply).body?.reason ?? (await reply).status;
const rpcOutcome = async (reply: Promise<Reply['body']>) => (await reply).error?.data.reason ?? 'ok';
const account = (name: KeyName, action: string) => admins.call('adele', `/v1/accounts/${name}/${action}`, {});
const sign = (user: User, key: KeyName, gateway = 0) =>
  rpcOutcome(treasury.rpc(user, 'personal_sign', ['0x01', treasury.addressOf(key)], { gateway }));
const readBalance = (user: User, gateway: number) => {
  const data = erc20.encodeFunctionData('balanceOf', [treasury.account]);
  return rpcOutcome(treasury.rpc(user, 'eth_call', [{ to: token, data }, 'latest'], { gateway }));
};
const pay = (reference: string, amount = '500') =>
  treasury.pay('alice', { account: 'default', token, receiver: RECEIVER, amount, reference });

async function subscribeToLogs(user: User): Promise<string> {
  const options = { ca: treasury.pki.organization.certificatePem, headers: await treasury.headers(user) };
  const socket = new WebSocket(`wss://localhost:${treasury.port(0)}/`, options);
  await once(socket, 'open');
  socket.send(JSON.stringify(rpc('eth_subscribe', ['logs', { address: token }])));
  const [message] = await once(socket, 'message');
  socket.terminate();
  return JSON.parse(String(message)).error?.data.reason ?? 'ok';
}

async function ok(reply: Promise<Reply>): Promise<Reply['body']> {
  const { status, text, body } = await reply;
  expect(status, text).toBeLessThan(300);
  return body;
}

async function prepare(): Promise<void> {
  await admins.openSession('adele');
  for (const user of ['boris', 'clara']) await admins.add(user);
  await ok(admins.call('adele', '/v1/pin', {}));
  made.rejected = (await ok(pay('one', '501'))).id;
  made.withdrawn = (await ok(pay('two', '502'))).id;
  made.voted = (await ok(pay('three', '503'))).id;
  await ok(treasury.call('bob', `/v1/approvals/${made.voted}/approve`, {}));
  made.invitation = await admins.invite('erin');
  await Promise.all([ok(account('second', 'freeze')), ok(account('third', 'freeze'))]);
}

async function makeStops(): Promise<void> {
  await ok(treasury.call('carol', `/v1/approvals/${made.rejected}/reject`, { reason: 'no invoice' }));
  await ok(treasury.call('alice', `/v1/approvals/${made.withdrawn}/withdraw`, {}));
  for (const action of ['disable', 'enable'] as const) await ok(admins.changeUser('adele', action, 'bob'));
  await ok(treasury.call('bob', '/v1/password', { password: PASSWORD, newPassword: NEW_PASSWORD }));
  await ok(admins.changeUser('adele', 'disable', 'carol'));
  await ok(admins.changeUser('adele', 'delete', 'dave'));
  await ok(admins.invite('erin'));
  await ok(admins.invite('clara'));
  await ok(treasury.call('alice', '/v1/sessions/current', '', { method: 'DELETE' }));
  await ok(admins.call('adele', '/v1/accounts/freeze', {}));
  for (const name of ['second', 'third'] as const) await ok(account(name, 'unfreeze'));
  await admins.agree((await ok(admins.call('adele', '/v1/quorum', { required: 2 }))).id);
  made.vetoed = (await admins.invite('mallory', 'administrator')).body.changeId;
  await ok(admins.reject('boris', made.vetoed, 'unknown person'));
}

describe.skipIf(postgresBinaries() === undefined)(
  `stops and a failover, on ${CHAIN} (Postgres)`,
  { timeout: 120_000 },
  () => {
    beforeAll(async () => {
      await treasury.start();
      const primary = treasury.postgres;
      [link, endpoint] = await Promise.all([
        TestEndpoint.start(primary.config.port),
        TestEndpoint.start(primary.config.port),
      ]);
      [standby, [token]] = (await Promise.all([primary.replica(link.port), treasury.newTokens(1)])) as [
        TestPostgres,
        [string],
      ];
      await treasury.rollOut(KEYS, []);
      await treasury.switchDatabase({ ...primary.config, port: endpoint.port });
      const approval = { above: '100', count: 2, roles: ['approver'] };
      await treasury.declare([
        { name: 'payers', roles: ['payer'], tokens: [{ address: token, approval }] },
        { name: 'messages', everyone: true, methods: ['personal_sign'] },
      ]);
      for (const gateway of [0, 1]) await until(async () => (await treasury.status(gateway)).ready);
      await prepare();
      await until(async () => (await standby.sql('SELECT FROM freezes')).length === 2);
      link.silence();
      await makeStops();
      // The gateway registers again after its next copy of the stops.
      await primary.sql("DELETE FROM gateways WHERE name = 'node-1'");
      await until(async () => (await primary.sql('SELECT FROM gateways')).length === 2);
      await primary.kill();
      link.stop();
      // The standby is no database for a gateway until it is promoted.
      treasury.useDatabase(standby.config);
      await treasury.killGateway(0);
    }, 240_000);

    afterAll(async () => {
      await treasury.stop();
      link?.stop();
      endpoint?.stop();
      await standby?.stop();
    });

    test('a gateway that starts without its database refuses every user what it would refuse a disabled one', async () => {
      expect([await readBalance('carol', 0), await readBalance('alice', 0)]).toEqual(
        Array(2).fill('database_unavailable'),
      );
      for (const path of ['/v1/accounts', '/v1/assets', `/v1/balances?token=${token}`, '/v1/transactions'])
        expect((await treasury.call('carol', path)).body).toMatchObject({
          reason: 'database_unavailable',
          retryable: true,
        });
      const events = treasury.call('carol', '/v1/events', undefined, { scopes: 'signer:payments:read' });
      expect([await outcome(events), await subscribeToLogs('carol')]).toEqual(Array(2).fill('database_unavailable'));
      expect(await rpcOutcome(treasury.rpc('carol', 'eth_blockNumber', []))).toBe('ok');
      expect([await readBalance('carol', 1), await readBalance('alice', 1)]).toEqual(['user_disabled', 'ok']);
    });

    test('until the stops are restored, nothing is signed or confirmed, but an account can be frozen', async () => {
      await standby.sql('SELECT pg_promote()');
      expect(await standby.sql("SELECT FROM users WHERE state = 'disabled'")).toEqual([]);
      await until(async () => (await treasury.status(0)).ready);
      const attempts = [
        sign('alice', 'default'),
        outcome(pay('four', '1')),
        outcome(treasury.call('carol', `/v1/approvals/${made.rejected}/approve`, {})),
        outcome(admins.invite('mallory', 'administrator')),
        readBalance('carol', 0),
      ];
      expect(await outcome(account('third', 'freeze'))).toBe(200);
      expect(await Promise.all(attempts)).toEqual(attempts.map(() => 'database_unavailable'));
    });

    test('a gateway still refuses a disabled user whom the new server has as active', async () => {
      const store = new PostgresStore(standby.config, pino({ level: 'silent' }));
      await store.whenReady();
      await store.transaction(async (queries) => {
        // Delays the restore.
        await queries.query('LOCK TABLE stops IN SHARE MODE');
        endpoint.target = standby.config.port;
        const list = (user: User) => outcome(treasury.call(user, '/v1/transactions', undefined, { gateway: 1 }));
        await until(async () => (await list('bob')) === 200);
        expect([await list('carol'), await readBalance('carol', 1)]).toEqual(['user_disabled', 'user_disabled']);
      });
      await store.close();
    });

    test('a lost freeze and a lost unfreeze hold, and a freeze on the new server outlasts a lost unfreeze', async () => {
      for (const gateway of [0, 1]) {
        await until(async () => (await sign('adele', 'second', gateway)) !== 'database_unavailable');
        const outcomes = await Promise.all(KEYS.map(({ name }) => sign('adele', name, gateway)));
        expect(outcomes).toEqual(['account_frozen', 'ok', 'account_frozen']);
      }
      expect(await treasury.chain.getTransactionCount(treasury.account, 'pending')).toBe(0);
    });

    test('removed users, ended sessions, replaced passwords and replaced invitations stay invalid', async () => {
      for (const gateway of [0, 1]) {
        const reads = await Promise.all((['carol', 'dave', 'bob'] as const).map((user) => readBalance(user, gateway)));
        expect(reads).toEqual(['user_disabled', 'user_deleted', 'ok']);
        for (const user of ['alice', 'bob'] as const)
          expect(await sign(user, 'second', gateway)).toBe('session_invalid');
      }
      const logIn = (password: string) =>
        outcome(treasury.call('bob', '/v1/sessions', { password }, { session: false }));
      expect([await logIn(PASSWORD), await logIn(NEW_PASSWORD)]).toEqual(['wrong_password', 201]);
      expect(await outcome(admins.enrol('erin', made.invitation))).toBe('invitation_invalid');
    });

    test('a demoted administrator stays a user, without her session', async () => {
      expect((await admins.call('clara', '/v1/me')).body.enrolledAs).toBe('user');
      expect(await outcome(admins.call('clara', '/v1/pin', {}))).toBe('session_invalid');
      expect(await outcome(admins.call('clara', '/v1/pin', {}, { proof: PASSWORD }))).toBe('administrator_required');
    });

    test('closed requests, revoked approvals, the quorum and its veto hold', async () => {
      const read = (id: string) => ok(treasury.call('alice', `/v1/approvals/${id}`));
      expect(await read(made.rejected)).toMatchObject({ state: 'rejected', reason: 'no invoice' });
      expect(await standby.sql('SELECT key FROM rejected_payments')).toEqual([{ key: 'one' }]);
      expect((await read(made.withdrawn)).state).toBe('withdrawn');
      expect((await read(made.voted)).warnings).toContainEqual(expect.objectContaining({ reason: 'approval_revoked' }));
      expect((await admins.read(made.vetoed)).state).toBe('rejected');
      const again = await admins.read((await admins.invite('mallory', 'administrator')).body.changeId);
      expect(again.warnings).toContainEqual({ reason: 'vetoed', message: expect.stringContaining('unknown person') });
    });

    test('a gateway reports its disabled and deleted users to the operator', async () => {
      const hashOf = (subject: string) => userHash({ issuer: ISSUER, subject });
      const { removedUsers } = (await treasury.ops(0, '/issuers')).body;
      expect(removedUsers).toEqual({ disabled: [hashOf('carol')], deleted: [hashOf('dave')] });
    });
  },
);
