/** A signer's database is switched, moved and restored. The chain shows what was paid. */
import { readFileSync, writeFileSync } from 'node:fs';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { verifyAudit } from '@quorum-operator/common/formats/audit/verify.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { nodeUri, post, type Reply, TestChain } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { sectionOf } from '../docs/page.ts';
import { CHAIN, Treasury } from './treasury.ts';

const PAYEE = `0x${'5a'.repeat(20)}`;
const treasury = new Treasury();
let token: string;
/** The id that the operator has recorded. */
let id: string;

const identity = async () => (await treasury.status(0)).identity;
const pay = (reference: string, amount: number, gateway = 0) =>
  treasury.pay('alice', { token, receiver: PAYEE, amount: String(amount), reference }, { key: reference, gateway });
const payAgain = async (reference: string) =>
  (await treasury.pay('bob', { token, receiver: PAYEE, amount: '1', reference })).body.reason;
const admin = (action: string) => treasury.call('adele', `/v1/accounts/default/${action}`, { reason: 'test' });
const frozen = async () => (await treasury.call('adele', '/v1/accounts')).body.accounts[0].frozen;

/** Returns the amounts that the chain has paid, once the node's pool is empty. */
async function paid(): Promise<number[]> {
  const count = (tag: string) => treasury.chain.getTransactionCount(treasury.account, tag);
  await until(async () => (await count('pending')) === (await count('latest')));
  return (await treasury.transfersOnChain(token)).map(({ amount }) => Number(amount));
}

async function asBackup(method: string, path: string, body = '', role = 'backup'): Promise<Reply> {
  const client = await treasury.pki.issue(treasury.pki.organization, nodeUri(role));
  return post(treasury.gateways[0]!.ports.ops, treasury.pki, body, { method, path, client });
}

async function plugin(...args: string[]): Promise<string> {
  const [ca, jwt] = [treasury.pki.file('organization-ca.crt'), treasury.pki.file('adele.jwt')];
  writeFileSync(jwt, (await treasury.headers('adele')).authorization!.replace('Bearer ', ''));
  const url = `https://127.0.0.1:${treasury.port(0)}`;
  const { stdout, stderr } = await quorum(...args, '--url', url, '--ca-file', ca, '--token-file', jwt);
  return stdout + stderr;
}

async function backUp(): Promise<string> {
  const { status, text } = await asBackup('GET', '/backup/database');
  expect(status).toBe(200);
  return text;
}

async function newPostgres(database: string): Promise<DatabaseConfig> {
  await treasury.postgres.sql(`CREATE DATABASE ${database}`);
  return { ...treasury.postgres.config, database };
}

async function switchToEmpty(database: DatabaseConfig, node?: string): Promise<void> {
  await treasury.switchDatabase(database, node);
  // Creating an embedded database takes long on a busy host.
  await expect.poll(identity, { timeout: 90_000 }).toEqual({ state: 'empty' });
}

/** Loads a dump, and records the new id as the operator does. */
async function load(dump: string, query = ''): Promise<void> {
  expect((await asBackup('PUT', `/database${query}`, dump)).body).toMatchObject({ rows: { users: 5 } });
  await expect.poll(identity).toEqual({ state: 'serving', id: expect.not.stringMatching(id), replaces: id });
  id = ((await identity()) as { id: string }).id;
  treasury.expectDatabase({ id });
}

async function ready(): Promise<void> {
  for (const index of treasury.gateways.keys()) await until(async () => (await treasury.status(index)).ready);
}

async function close(): Promise<void> {
  treasury.expectDatabase({ id, closed: true });
  await expect.poll(identity).toMatchObject({ state: 'closed', id });
}

describe.skipIf(postgresBinaries() === undefined || process.env.QUORUM_NIGHTLY !== '1')(
  `a signer's database, on ${CHAIN} (Postgres, QUORUM_NIGHTLY=1)`,
  { timeout: 180_000 },
  () => {
    let open: string;
    let closed: string;
    let approval: string;

    beforeAll(async () => {
      await treasury.start();
      [token] = (await treasury.newTokens(1)) as [string];
      const rule = {
        address: token,
        maxPerDay: '1000',
        approval: { above: '100', count: 1, roles: ['approver'] },
      };
      await treasury.declare([{ name: 'payments', users: [{ subject: 'alice' }, { subject: 'bob' }], tokens: [rule] }]);
      id = ((await identity()) as { id: string }).id;
      treasury.expectDatabase({ id });
    }, 180_000);
    afterAll(() => treasury.stop());

    test('signs nothing, creates no administrator and gives no backup after a switch to an empty database', async () => {
      expect((await pay('inv-1', 1)).status).toBe(202);
      approval = (await pay('large', 900)).body.id;
      await admin('freeze');
      open = await backUp();

      await switchToEmpty(await newPostgres('other'));
      const init = { pin: readFileSync(treasury.hsm.pinFile, 'utf8').trim(), password: 'correct horse battery staple' };
      for (const reply of [
        await treasury.call('adele', '/v1/bootstrap', init, { session: false }),
        await pay('inv-1', 1),
        await asBackup('GET', '/backup/database'),
      ])
        expect([reply.status, reply.body.reason]).toEqual([503, 'database_unavailable']);
      expect(await treasury.status(1)).toMatchObject({ ready: false, databaseReady: false });
      expect(await treasury.postgres.sql("SELECT FROM pg_tables WHERE schemaname = 'public'", 'other')).toEqual([]);
      expect(await paid()).toEqual([1]);
    });

    test('refuses a dump of the open database for a move, and a load by another role', async () => {
      const refused = await asBackup('PUT', `/database?closed=${id}`, open);
      expect([refused.status, refused.body.reason]).toEqual([422, 'not_closed']);
      expect((await asBackup('PUT', '/database', open, 'node')).status).toBe(403);
      expect(await identity()).toEqual({ state: 'empty' });
    });

    test('moves to an embedded database with its freeze, sessions, references and audit chain', async () => {
      await treasury.switchDatabase(treasury.postgres.config);
      await ready();
      await close();
      expect((await admin('unfreeze')).body.reason).toBe('database_unavailable');
      const before = (await asBackup('GET', '/audit?tail=true')).text;
      closed = await backUp();

      await switchToEmpty({ kind: 'embedded', directory: 'memory://' });
      await load(closed, `?closed=${id}`);
      await ready();
      // The body is large enough to be unsent when the refusal is known.
      const again = await asBackup('PUT', '/database', closed.repeat(200));
      expect([again.status, again.body.reason]).toEqual([409, 'not_empty']);
      const { reason, missingTransactions } = await frozen();
      expect([reason, missingTransactions]).toEqual(['test', undefined]);
      expect((await pay('inv-2', 2)).body.reason).toBe('account_frozen');
      await admin('unfreeze');
      expect(await payAgain('inv-1')).toBe('reference_conflict');
      expect((await pay('inv-1', 1)).status).toBeLessThan(300);
      expect((await treasury.call('carol', `/v1/approvals/${approval}/approve`, {})).status).toBeLessThan(300);
      expect((await pay('over-the-limit', 100)).body.rule).toBe('maxPerDay');
      expect(await paid()).toEqual([1, 900]);

      const after = (await asBackup('GET', '/audit?tail=true')).text.trim().split('\n');
      expect(after).toEqual(expect.arrayContaining(before.trim().split('\n')));
      const publicKey = treasury.hsm.record.keys.map((key) => key.publicKey);
      expect((await verifyAudit(after, { publicKey })).faults).toEqual([]);
    });

    test('moves on to Postgres under load, with every payment that reached the chain', async () => {
      await close();
      const dump = await backUp();
      await switchToEmpty({ ...treasury.postgres.config, database: 'other' });
      await load(dump, `?closed=${id}`);
      await ready();

      const payUntilRefused = async (worker: number): Promise<void> => {
        const to = {
          from: treasury.account,
          to: token,
          data: `0xa9059cbb${PAYEE.slice(2).padStart(64, '0')}${'0'.repeat(64)}`,
        };
        while ('result' in (await treasury.rpc('alice', 'eth_sendTransaction', [to], { gateway: worker % 2 })));
      };
      const workers = [0, 1, 2, 3].map(payUntilRefused);
      await until(async () => (await treasury.chain.getTransactionCount(treasury.account, 'pending')) > 5);
      await close();
      const last = await backUp();
      await Promise.all(workers);
      await switchToEmpty(await newPostgres('third'));
      await load(last, `?closed=${id}`);
      await ready();
      expect(await frozen()).toBeUndefined();
    });

    test('never serves from the former database again', async () => {
      await treasury.switchDatabase(treasury.postgres.config);
      await expect.poll(identity).toMatchObject({ state: 'foreign' });
      expect((await asBackup('GET', '/backup/database')).status).toBe(503);
    });

    test('freezes a dump that is behind the chain, once its node is synced, and lists what it lacks', async () => {
      const third = { ...treasury.postgres.config, database: 'third' };
      await treasury.switchDatabase(third);
      await ready();
      const dump = await backUp();
      const { hash } = (await pay('inv-3', 3)).body;
      const before = await paid();

      // This node stays at block 0, and does not report that it is syncing.
      const unsynced = await TestChain.start('istanbul', ['--no-mining']);
      onTestFinished(() => unsynced.stop());
      const restored = await newPostgres('restored');
      await switchToEmpty(restored, unsynced.url);
      await load(dump);
      const height = await treasury.chain.getBlockNumber();
      await until(async () => {
        expect((await pay('inv-3', 3)).body.reason).toBe('database_unavailable');
        return (await treasury.chain.getBlockNumber()) > height + 2;
      });

      expect(await treasury.status(0)).toMatchObject({ uncompared: true });

      await treasury.switchDatabase(restored);
      await until(async () => (await pay('inv-3', 3)).body.reason !== 'database_unavailable');
      await ready();
      expect((await pay('inv-3', 3, 1)).body.reason).toBe('account_frozen');
      expect(await frozen()).toMatchObject({ by: { issuer: 'quorum-operator' }, missingTransactions: 1 });
      const { blockNumber: block, nonce } = (await treasury.chain.getTransaction(hash))!;
      const path = '/v1/accounts/default/missing-transactions';
      expect((await treasury.call('adele', path)).body).toEqual({
        count: 1,
        pending: 0,
        transactions: [{ hash, nonce, block, from: treasury.account, to: token, token, recipient: PAYEE, amount: '3' }],
      });
      expect(await plugin('balance')).toContain('unfreeze default --show-missing');
      const rows = (await plugin('unfreeze', 'default', '--show-missing')).split('\n');
      expect(rows[1]!.split(/ +/)).toEqual([hash, nonce, block, token, PAYEE, 3].map(String));
      expect((await treasury.call('alice', path)).status).toBe(403);
      expect((await asBackup('GET', '/audit?tail=true')).text).toContain('"method":"restore"');

      await admin('unfreeze');
      await pay('inv-4', 4);
      expect(await paid()).toEqual([...before, 4]);
    });

    test('keeps an earlier freeze, and expires approvals, when an old closed dump is restored', async () => {
      await switchToEmpty({ kind: 'embedded', directory: 'memory://' });
      await load(closed);
      await ready();
      const missingTransactions = (await treasury.chain.getTransactionCount(treasury.account)) - 1;
      expect(await frozen()).toMatchObject({ by: { subject: 'adele' }, reason: 'test', missingTransactions });
      expect((await treasury.call('carol', `/v1/approvals/${approval}`)).body.state).toBe('expired');
    });

    test('freezes an old database that is adopted after an abandon', async () => {
      await treasury.switchDatabase({ ...treasury.postgres.config, database: 'third' });
      await expect.poll(identity).toMatchObject({ state: 'foreign' });
      treasury.expectDatabase({ create: true });
      await ready();
      expect(await frozen()).toMatchObject({ missingTransactions: 1 });
    });

    test("freezes a database that Postgres's own tools have restored, after the manual's statement", async () => {
      await admin('unfreeze');
      id = ((await identity()) as { id: string }).id;
      treasury.expectDatabase({ id });
      const { next } = (await treasury.call('adele', '/v1/events?after=now')).body;
      await treasury.switchDatabase(treasury.postgres.config);
      await treasury.postgres.sql('CREATE DATABASE rewound TEMPLATE third');
      await treasury.switchDatabase({ ...treasury.postgres.config, database: 'third' });
      await ready();
      expect((await pay('inv-5', 5)).status).toBe(202);
      const before = await paid();

      const [, statement] = /^```sql\n(.*)\n```/m.exec(sectionOf('RESTORE.md', "Restore with Postgres's own tools"))!;
      await treasury.postgres.sql(statement!, 'rewound');
      await treasury.switchDatabase({ ...treasury.postgres.config, database: 'rewound' });
      await ready();
      expect((await pay('inv-5', 5)).body.reason).toBe('account_frozen');
      expect((await treasury.call('adele', `/v1/events?after=${next}`)).body.reason).toBe('cursor_lost');
      expect(await paid()).toEqual(before);
    });

    test("starts afresh with the Secret's PIN on gateways that were logged in with a rotated PIN", async () => {
      const password = 'correct horse battery staple';
      const logIn = async (gateway: number) =>
        (await treasury.call('adele', '/v1/sessions', { password }, { session: false, gateway })).status;
      expect((await treasury.call('adele', '/v1/pin', {})).status).toBe(200);
      expect([await logIn(0), await logIn(1)]).toEqual([201, 201]);

      await treasury.postgres.sql('DROP SCHEMA public CASCADE; CREATE SCHEMA public', 'rewound');
      await expect.poll(identity).toEqual({ state: 'empty' });
      treasury.expectDatabase({ create: true });
      await ready();
      const init = { pin: readFileSync(treasury.hsm.pinFile, 'utf8').trim(), password };
      expect((await treasury.call('adele', '/v1/bootstrap', init, { session: false })).status).toBe(201);
      expect([await logIn(0), await logIn(1)]).toEqual([201, 201]);
    });
  },
);
