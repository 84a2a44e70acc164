import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { PGlite } from '@electric-sql/pglite';
import { GENESIS, legacyEntryHash, type SignedCheckpoint } from '@quorum-operator/common/formats/audit/chain.ts';
import { verifyAudit } from '@quorum-operator/common/formats/audit/verify.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import pg from 'pg';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { MemoryHsm, noCheckpoints } from '../../../test/accounts/memory-hsm-fixture.ts';
import { readySigner, user } from '../../../test/signing/signer-fixture.ts';
import { failCommits } from '../../../test/store/failing-commit-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { makeTestToken } from '../../../test/token/softhsm-fixture.ts';
import type { ChainClient, UpstreamResponse } from '../../adapters/geth/chain.ts';
import { startHsm } from '../../adapters/hsm/client.ts';
import type { HsmClient } from '../../adapters/hsm/types.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { sql as firstVersion } from '../../adapters/store/migrations/0001-signer.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { LocalMethod } from '../../base/methods.ts';
import type { Signer } from '../../server/signer/signer.ts';
import { fillGaps } from '../repair/nonce-gaps.ts';
import { accountCheckpointKey, Checkpointer } from './checkpoints.ts';
import { auditEntry, ownOrigin } from './entry.ts';
import { exportAudit } from './export.ts';
import { AuditLog } from './log.ts';

const log = pino({ level: 'silent' });
const CHAIN_ID = 83210;
const receiver = `0x${'22'.repeat(20)}`;
const typed = {
  types: { Order: [{ name: 'amount', type: 'uint256' }] },
  primaryType: 'Order',
  domain: { name: 'Shop', version: '1', chainId: CHAIN_ID },
  message: { amount: '424242' },
};

/** Stand-in node that accepts every call. */
const chain: ChainClient = {
  call: async (method) => (method === 'eth_getBlockByNumber' ? { gasLimit: '0x3938700' } : '0x0'),
  batch: async (calls): Promise<UpstreamResponse[]> => calls.map(() => ({ result: null })),
};

interface Sidecar {
  signer: Signer;
  request(method: LocalMethod, params: unknown, subject?: string): Promise<unknown>;
  send(subject?: string): Promise<unknown>;
}

type Keyed = HsmClient & { account: { name: string; address: string; keyId: string } };

async function sidecar(store: Store, hsm: Keyed, node: string): Promise<Sidecar> {
  const signer = await readySigner(hsm.account, { node, hsm, store, chain, checkpoints: noCheckpoints });
  const request: Sidecar['request'] = (method, params, subject = 'alice') =>
    signer.handle(method, params, { identity: user(subject), rules: ['scope rpc://eth_*'] });
  const transaction = { from: hsm.account.address, to: receiver, data: '0xa9059cbb00', gas: '0xffff', value: '0x0' };
  return { signer, request, send: (subject) => request('eth_sendTransaction', [transaction], subject) };
}

function checkpointer(store: Store, hsm: Keyed, node = 'n1', changes: object = {}): Checkpointer {
  return new Checkpointer({
    store,
    audit: new AuditLog({ store, node, organization: 'alpha' }),
    key: accountCheckpointKey(hsm, hsm.account),
    organization: 'alpha',
    chainId: CHAIN_ID,
    log,
    options: { everyEntries: 1, everySeconds: 0, pollMs: 1e6 },
    ...changes,
  });
}

/** Retries while the lock is busy: the test's signer creates its own first checkpoint concurrently. */
async function pollUntilNotBusy(creator: Checkpointer): ReturnType<Checkpointer['poll']> {
  for (let attempt = 1; ; attempt++) {
    const result = await creator.poll();
    if (result.kind !== 'busy' || attempt === 100) return result;
    await sleep(20);
  }
}

async function createCheckpoint(creator: Checkpointer): Promise<SignedCheckpoint> {
  const result = await pollUntilNotBusy(creator);
  if (result.kind !== 'made') throw new Error(`no checkpoint: ${result.kind}`);
  return result.signed;
}

async function lines(store: Store, options: Parameters<typeof exportAudit>[2] = { tail: true }): Promise<string[]> {
  const out: string[] = [];
  await exportAudit(store, (line) => out.push(line.slice(0, -1)), options);
  return out;
}

const entriesOf = (all: string[]) => all.map((line) => JSON.parse(line).entry).filter((entry) => entry !== undefined);
const count = async (store: Store) =>
  Number((await store.query<{ n: string }>('SELECT count(*) AS n FROM audit'))[0]!.n);

/** Appends a format 1 entry. */
async function appendFormat1Entry(
  query: (sql: string, parameters: unknown[]) => Promise<unknown>,
  sequence: number,
  previous: string,
) {
  const entry = JSON.stringify({ action: 'message', subject: 'alice', sequence });
  const hash = legacyEntryHash(previous, sequence, entry);
  const head =
    sequence === 1
      ? 'INSERT INTO audit_heads (sequence, hash, writer) VALUES ($1, $2, $3)'
      : 'UPDATE audit_heads SET sequence = $1, hash = $2 WHERE writer = $3';
  await query(head, [sequence, hash, 'former']);
  await query('INSERT INTO audit (writer, sequence, previous, hash, entry) VALUES ($1, $2, $3, $4, $5)', [
    'former',
    sequence,
    previous,
    hash,
    entry,
  ]);
  return hash;
}

/** Tests shared by both databases. As in production there is one log: every test appends to it, and it must verify. */
function sharedTests(open: () => Promise<Store>): void {
  let store: Store;
  const hsm = new MemoryHsm(77);
  const { publicKey } = hsm.keys()[0]!;
  let one: Sidecar;
  beforeAll(async () => {
    store = await open();
    await store.whenReady();
    one = await sidecar(store, hsm, 'n1');
  });
  afterAll(async () => {
    await one?.signer.stop();
    await store?.close();
  });

  test('migrates a version 1 database, whose chains verify with the new ones', async () => {
    expect(await store.query('SELECT sequence FROM audit WHERE format = 1')).toHaveLength(2);
    await one.request('personal_sign', ['0x68', hsm.account.address]);
    expect((await pollUntilNotBusy(checkpointer(store, hsm))).kind).not.toBe('busy');
    expect(await verifyAudit(await lines(store), { publicKey })).toMatchObject({
      ok: true,
      faults: [],
    });
  });

  test('records the caller, purpose, arguments and rules, but no plain message', async () => {
    const before = new Set(await lines(store));
    const secret = Buffer.from('the secret message').toString('hex');
    await one.request('personal_sign', [`0x${secret}`, hsm.account.address]);
    await one.request('eth_signTypedData_v4', [hsm.account.address, typed]);
    await one.send('bob');
    const all = await lines(store);
    const [message, data, transaction] = entriesOf(all.filter((line) => !before.has(line)))
      .filter(({ method }) => method !== 'checkpoint')
      .sort((a, b) => (a.time < b.time ? -1 : 1));
    const common = { organization: 'alpha', node: 'n1', account: hsm.account.address, keyId: '01' };
    expect(message).toMatchObject({
      ...common,
      who: { issuer: 'https://login.alpha.example', subject: 'alice' },
      method: 'personal_sign',
      purpose: { kind: 'message', bytes: 18 },
      verdict: { result: 'allowed', rules: ['scope rpc://eth_*'] },
      digest: expect.stringMatching(/^0x[0-9a-f]{64}$/),
    });
    const domain = { name: 'Shop', version: '1', chainId: `${CHAIN_ID}` };
    expect(data.purpose).toEqual({
      kind: 'typed-data',
      primaryType: 'Order',
      domain,
      arguments: [{ name: 'amount', value: '424242' }],
    });
    expect(transaction).toMatchObject({ ...common, who: { subject: 'bob' }, writer: `n1/${hsm.account.address}` });
    expect(transaction.purpose).toEqual({
      kind: 'transaction',
      type: 0,
      chainId: CHAIN_ID,
      nonce: 0,
      to: receiver,
      value: '0',
      gas: '65535',
      selector: '0xa9059cbb',
      dataBytes: 5,
      call: { arguments: [], data: '0xa9059cbb00' },
    });
    expect(all.join()).not.toMatch(new RegExp(`the secret|${secret}`));
  });

  test('commits the entry before requesting the signature', async () => {
    const entryCounts: number[] = [];
    const before = await count(store);
    hsm.before = async (digest) => {
      const hex = `0x${Buffer.from(digest).toString('hex')}`;
      entryCounts.push((await store.query('SELECT 1 AS one FROM audit WHERE entry LIKE $1', [`%${hex}%`])).length);
    };
    const sign = { from: hsm.account.address, to: receiver, nonce: '0x63', gas: '0x5208' };
    await one.request('personal_sign', ['0x6869', hsm.account.address]);
    await one.request('eth_signTransaction', [sign]);
    hsm.before = undefined;
    expect(entryCounts).toEqual([1, 1]);
    expect(await count(store)).toBe(before + 2);
  });

  test('signs nothing and returns a retryable error when the entry cannot be written', async () => {
    const signed = hsm.signed;
    const before = await count(store);
    await store.query('ALTER TABLE audit ADD CONSTRAINT full_disk CHECK (sequence < 0) NOT VALID');
    const requests = [
      one.request('personal_sign', ['0x68', hsm.account.address]),
      one.request('eth_signTypedData_v4', [hsm.account.address, typed]),
      one.request('eth_signTransaction', [{ from: hsm.account.address, to: receiver, nonce: '0x63', gas: '0x5208' }]),
      one.send(),
      one.send('bob'),
    ];
    for (const result of await Promise.allSettled(requests)) {
      expect((result as PromiseRejectedResult).reason).toMatchObject({
        code: -32603,
        httpStatus: 503,
        data: { reason: 'audit_unavailable', retryable: true },
      });
    }
    await store.query('ALTER TABLE audit DROP CONSTRAINT full_disk');
    expect(hsm.signed).toBe(signed);
    expect(await count(store)).toBe(before);
    await one.send();
    expect(hsm.signed).toBe(signed + 1);
  });

  test('records every HSM signature even if the surrounding database transaction fails to commit', async () => {
    const digests: string[] = [];
    hsm.before = async (digest) => void digests.push(`0x${Buffer.from(digest).toString('hex')}`);
    const before = new Set(await lines(store));
    const { address } = hsm.account;
    const { audit, facts } = one.signer.context;
    const tools = { store, hsm, chainConfig: { chainId: CHAIN_ID }, audit, facts };
    const free = (await store.query<{ next: string }>('SELECT next FROM nonces WHERE address = $1', [address]))[0]!
      .next;
    const fill = () => fillGaps(tools, hsm.account, Number(free));
    for (const table of ['transactions', 'audit_checkpoints']) {
      const commitAgain = await failCommits(store, table);
      if (table === 'transactions') {
        await expect(one.send()).rejects.toHaveProperty('cause.message', 'no room on the disk');
        await store.query('UPDATE nonces SET next = next + 2 WHERE address = $1', [address]);
        await expect(fill()).rejects.toThrow('no room');
      } else {
        await one.send();
        await expect(pollUntilNotBusy(checkpointer(store, hsm))).rejects.toThrow('no room');
      }
      await commitAgain();
    }
    expect(await fill()).toHaveLength(2);
    await createCheckpoint(checkpointer(store, hsm));
    hsm.before = undefined;
    expect(digests).toHaveLength(1 + 2 + 1 + 1 + 2 + 1);
    const all = await lines(store);
    const recorded = entriesOf(all.filter((line) => !before.has(line))).map(({ digest }) => digest);
    expect(recorded.sort()).toEqual(digests.sort());
    expect((await verifyAudit(all, { publicKey })).faults).toEqual([]);
  });

  test('keeps the entry when the HSM refuses to sign', async () => {
    const before = await count(store);
    hsm.before = async () => {
      throw Object.assign(new Error('lost'), { code: 'SESSION_LOST', retryable: true });
    };
    await expect(one.send()).rejects.toMatchObject({ data: { hsmCode: 'SESSION_LOST' } });
    hsm.before = undefined;
    expect(await count(store)).toBe(before + 1);
  });

  test('keeps all chains valid with two gateways and many concurrent users', async () => {
    const two = await sidecar(store, hsm, 'n2');
    const signed = hsm.signed;
    const before = await count(store);
    await Promise.all(
      Array.from({ length: 60 }, (_, index) => {
        const at = index % 2 === 0 ? one : two;
        return index % 3 === 0 ? at.send(`u${index}`) : at.request('personal_sign', ['0x68', hsm.account.address]);
      }),
    );
    await two.signer.stop();
    expect(hsm.signed - signed).toBe(60);
    expect(await count(store)).toBe(before + 60);
    const last = await createCheckpoint(checkpointer(store, hsm));
    const report = await verifyAudit(await lines(store), { publicKey, lastCheckpoint: last });
    expect(report).toMatchObject({ ok: true, faults: [] });
    expect(report.heads.map(({ writer }) => writer)).toEqual(
      expect.arrayContaining(['n1', 'n2', 'former', 'n1/checkpoints']),
    );
  });

  test('keeps a chain valid when two processes write to it by mistake', async () => {
    const twin = await sidecar(store, hsm, 'n1');
    await Promise.all(
      Array.from({ length: 20 }, (_, index) =>
        (index % 2 ? one : twin).request('personal_sign', ['0x68', hsm.account.address]),
      ),
    );
    await twin.signer.stop();
    await createCheckpoint(checkpointer(store, hsm));
    expect((await verifyAudit(await lines(store), { publicKey })).faults).toEqual([]);
  });

  test('reuses chains across replaced replicas and gives concurrent replicas separate chains', async () => {
    const digest = Buffer.alloc(32);
    const replica = (name: string) => {
      const audit = new AuditLog({ store, node: name, replicaOf: 'shared', organization: 'alpha' });
      const origin = ownOrigin(name, 'self-test', 'test');
      const entry = auditEntry(origin, { address: receiver, keyId: '01' }, digest, {
        kind: 'self-test',
        signatures: 1,
      });
      return { commit: () => audit.commit([entry]), write: () => audit.write(entry) };
    };
    const chains = () =>
      store.query<{ writer: string; sequence: string }>(
        "SELECT writer, sequence FROM audit_heads WHERE writer LIKE 'shared#%' ORDER BY writer",
      );
    const replicas = Array.from({ length: 30 }, (_, pod) => replica(`pod-${pod}`));
    for (const { commit } of replicas) await commit();
    expect(await chains()).toHaveLength(8);
    // Replica 24 was the last to take over replica 0's chain, and both are still running.
    const [first, second] = [replicas[0]!, replicas[24]!];
    await first.commit();
    await second.commit();
    const before = await chains();
    for (let time = 0; time < 20; time += 1) await Promise.all([first.write(), second.write()]);
    const grown = (await chains()).filter(({ sequence }, index) => sequence !== before[index]!.sequence);
    expect(grown).toHaveLength(2);
    await createCheckpoint(checkpointer(store, hsm));
    expect((await verifyAudit(await lines(store), { publicKey })).faults).toEqual([]);
  });

  test('creates checkpoints by entry count or age, one gateway at a time, and only for new entries', async () => {
    const busy = checkpointer(store, hsm, 'n1');
    const other = checkpointer(store, hsm, 'n2');
    await one.send();
    const results = await Promise.all([busy.poll(), other.poll()]);
    expect(results.filter(({ kind }) => kind === 'made')).toHaveLength(1);
    expect((await busy.poll()).kind).toBe('none');
    const after = (everyEntries: number, everySeconds: number) =>
      checkpointer(store, hsm, 'n1', { options: { everyEntries, everySeconds, pollMs: 1e6 } });
    await one.send();
    expect((await after(3, 1e6).poll()).kind).toBe('none');
    await one.send();
    await one.send();
    expect((await after(3, 1e6).poll()).kind).toBe('made');
    await one.send();
    expect((await after(1e6, 0).poll()).kind).toBe('made');
  });

  test('retries a checkpoint that the HSM failed to sign', async () => {
    await one.send();
    const logged: string[] = [];
    const spy = pino({ level: 'info' }, { write: (line: string) => void logged.push(line) });
    const events: (number | string)[] = [];
    const creator = checkpointer(store, hsm, 'n1', {
      log: spy,
      options: { everyEntries: 1, everySeconds: 0, pollMs: 20 },
      onLast: (seconds: number) => events.push(seconds),
      onFailure: () => events.push('failed'),
    });
    hsm.before = async () => {
      throw new Error('device error');
    };
    creator.start();
    await until(() => events.includes('failed'));
    hsm.before = undefined;
    await until(() => logged.some((line) => line.includes('"audit checkpoint"')));
    await creator.stop();
    // The log line alone is enough to detect truncation.
    const { checkpoint, hash, signature } = JSON.parse(logged.find((line) => line.includes('"audit checkpoint"'))!);
    const report = await verifyAudit(await lines(store), {
      publicKey,
      lastCheckpoint: { checkpoint, hash, signature },
    });
    expect(report).toMatchObject({ ok: true, last: { number: checkpoint.number } });
    expect(events.at(-1)).toBeCloseTo(Date.now() / 1000, -2);
  });

  test('exports pages that end at checkpoints and concatenate to the full export', async () => {
    const whole = await lines(store, {});
    const pages: string[] = [];
    for (let after = 0; ; ) {
      const page = await exportAudit(store, (line) => pages.push(line.slice(0, -1)), { after, limit: 2 });
      after = page.next;
      if (page.complete) break;
    }
    expect(pages).toEqual(whole);
    expect(JSON.parse(whole.at(-1)!).checkpoint).toBeDefined();
    await expect(lines(store, { after: 1e6 })).rejects.toMatchObject({
      name: 'UnknownCheckpointError',
      message: expect.stringContaining('1000000'),
    });
  });

  test.each([
    "UPDATE audit SET entry = '{}'",
    'DELETE FROM audit WHERE sequence = 1',
    'TRUNCATE audit',
    "UPDATE audit_checkpoints SET signature = '0x'",
    'DELETE FROM audit_checkpoints',
    'TRUNCATE audit_checkpoints',
    'UPDATE audit_heads SET sequence = sequence - 1',
    "UPDATE audit_heads SET writer = 'x', sequence = sequence + 1",
    'DELETE FROM audit_heads',
    'TRUNCATE audit_heads',
  ])('refuses the statement %s', async (sql) => {
    const before = await lines(store);
    await expect(store.query(sql)).rejects.toThrow('is refused');
    const asReplica = store.transaction(async (queries) => {
      await queries.query('SET LOCAL session_replication_role = replica');
      await queries.query(sql);
    });
    await expect(asReplica).rejects.toThrow('is refused');
    expect(await lines(store)).toEqual(before);
  });

  test('detects an entry that the database owner changed with the trigger disabled', async () => {
    const before = await lines(store);
    const [row] = await store.query<{ sequence: string; entry: string }>(
      "SELECT sequence, entry FROM audit WHERE writer = 'n1' ORDER BY sequence LIMIT 1",
    );
    await store.query('ALTER TABLE audit DISABLE TRIGGER audit_only_added');
    await store.query(
      "UPDATE audit SET entry = replace(entry, 'alice', 'mallory') WHERE writer = 'n1' AND sequence = $1",
      [row!.sequence],
    );
    expect((await verifyAudit(await lines(store), { publicKey })).faults).toMatchObject([
      { writer: 'n1', sequence: Number(row!.sequence), what: expect.stringMatching(/^changed: .*hash/) },
    ]);
    await store.query("UPDATE audit SET entry = $2 WHERE writer = 'n1' AND sequence = $1", [row!.sequence, row!.entry]);
    await store.query('ALTER TABLE audit ENABLE ALWAYS TRIGGER audit_only_added');
    expect(await lines(store)).toEqual(before);
    expect((await verifyAudit(before, { publicKey })).ok).toBe(true);
  });
}

describe('embedded database', () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorum-audit-'));
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  sharedTests(async () => {
    const database = await PGlite.create(join(directory, 'db'));
    await database.exec(`${firstVersion}
      CREATE TABLE schema_migrations (version integer PRIMARY KEY, name text NOT NULL, applied_at timestamptz NOT NULL DEFAULT now());
      INSERT INTO schema_migrations VALUES (1, 'signer')`);
    const query = (sql: string, parameters: unknown[]) => database.query(sql, parameters);
    await appendFormat1Entry(query, 2, await appendFormat1Entry(query, 1, GENESIS));
    await database.close();
    return new EmbeddedStore(join(directory, 'db'), log);
  });
});

describe.skipIf(postgresBinaries() === undefined)('Postgres', () => {
  let postgres: TestPostgres;
  beforeAll(async () => {
    postgres = await TestPostgres.start();
  });
  afterAll(() => postgres?.stop());

  sharedTests(async () => {
    const { host, port, database, user: name, caFile, certFile, keyFile } = postgres.config;
    const [ca, cert, key] = [caFile, certFile, keyFile].map((file) => readFileSync(file, 'utf8'));
    const client = new pg.Client({ host, port, database, user: name, ssl: { ca, cert, key } });
    await client.connect();
    await client.query(`${firstVersion};
      CREATE TABLE schema_migrations (version integer PRIMARY KEY, name text NOT NULL, applied_at timestamptz NOT NULL DEFAULT now());
      INSERT INTO schema_migrations VALUES (1, 'signer')`);
    const query = (sql: string, parameters: unknown[]) => client.query(sql, parameters);
    await appendFormat1Entry(query, 2, await appendFormat1Entry(query, 1, GENESIS));
    await client.end();
    return new PostgresStore(postgres.config, log, { checkMs: 100 });
  });

  test('returns a retryable error and signs nothing while the server is down, then resumes with a valid log', async () => {
    const hsm = new MemoryHsm(78);
    const store = new PostgresStore(postgres.config, log, { checkMs: 100 });
    const { signer, request, send } = await sidecar(store, hsm, 'lost');
    await Promise.all([send(), request('personal_sign', ['0x68', hsm.account.address])]);
    const signed = hsm.signed;
    await postgres.kill();
    for (const attempt of [() => send(), () => request('personal_sign', ['0x68', hsm.account.address]), () => send()]) {
      await expect(attempt()).rejects.toMatchObject({
        code: -32603,
        httpStatus: 503,
        data: { reason: 'database_unavailable', retryable: true },
      });
    }
    expect(hsm.signed).toBe(signed);
    await postgres.run();
    await until(() => store.ready());
    await Promise.all([send(), request('personal_sign', ['0x68', hsm.account.address])]);
    expect(hsm.signed).toBe(signed + 2);
    await createCheckpoint(checkpointer(store, hsm, 'lost'));
    const keys = [new MemoryHsm(77), hsm].map((each) => each.keys()[0]!.publicKey);
    expect((await verifyAudit(await lines(store), { publicKey: keys })).faults).toEqual([]);
    await signer.stop();
    await store.close();
  });

  test('creates checkpoints while another gateway builds indexes', async () => {
    const hsm = new MemoryHsm(79);
    const store = new PostgresStore(postgres.config, log, { checkMs: 100 });
    const { signer, send } = await sidecar(store, hsm, 'going-on');
    await send();
    await store.query('DROP INDEX transactions_ended');
    let other: PostgresStore | undefined;
    try {
      await store.transaction(async ({ query }) => {
        await query('LOCK TABLE transactions IN ROW EXCLUSIVE MODE'); // A writer's lock, which blocks the index build.
        other = new PostgresStore(postgres.config, log, { checkMs: 100 });
        await until(
          async () => {
            await query('SELECT 1');
            return other!.lastError() === 'indexes are being built';
          },
          undefined,
          60_000,
        );
        await createCheckpoint(checkpointer(store, hsm, 'going-on'));
      });
      await other!.whenReady();
    } finally {
      await other?.close();
      await signer.stop();
      await store.close();
    }
  });
});

test('verifies a checkpoint from a real token with the public key that the token Job recorded', async () => {
  const token = await makeTestToken();
  const record = token.record.keys[0]!;
  const client = await startHsm(token.options, log);
  const account = { name: 'default', address: record.address.toLowerCase(), keyId: record.id };
  const hsm: Keyed = {
    account,
    keys: () => client.keys(),
    ready: () => client.ready(),
    lastError: () => client.lastError(),
    sign: (keyId, digest) => client.sign(keyId, digest),
    stop: () => client.stop(),
  };
  const store = new EmbeddedStore('memory://', log);
  try {
    await store.whenReady();
    await until(() => client.ready());
    const { signer, send } = await sidecar(store, hsm, 'n1');
    await Promise.all([send(), send('bob')]);
    const last = await createCheckpoint(checkpointer(store, hsm));
    const report = await verifyAudit(await lines(store), { publicKey: record.publicKey, lastCheckpoint: last });
    expect(report).toMatchObject({ ok: true, entries: 3, checkpoints: 1, uncovered: 1 });
    await signer.stop();
  } finally {
    await client.stop();
    await store.close();
    rmSync(token.directory, { recursive: true, force: true });
  }
});
