import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ARCHIVE_FILE, type ArchiveFile, bytes, writeArchive } from '@quorum-operator/common/formats/backup/archive.ts';
import type { Manifest } from '@quorum-operator/common/formats/backup/manifest.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { computeAddress, SigningKey } from 'ethers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { KEY as CHECKPOINT_KEY, TestLog } from '../../../test/audit/audit-fixture.ts';
import { migrate } from '../../adapters/store/migrate.ts';
import { openPglite } from '../../adapters/store/pglite.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { dumpDatabase } from './dump.ts';
import { testRestore } from './restore-test.ts';

const NODE_KEY = '42'.repeat(32);
const ADDRESS = computeAddress(`0x${NODE_KEY}`);
const ENODE = new SigningKey(`0x${NODE_KEY}`).publicKey.slice(4);
const secret = (nodekey: string) =>
  JSON.stringify({ kind: 'Secret', data: { nodekey: Buffer.from(nodekey).toString('base64') } });

const config = {
  expected: {
    nodeKeys: [{ secret: 'member-nodekey', address: ADDRESS, enodeId: ENODE }],
    tesseraKeys: [],
    genesis: [],
    tokens: [],
  },
  objects: [
    {
      content: 'NodeKeys',
      directory: '/unused',
      manifest: {
        apiVersion: 'v1',
        kind: 'Secret' as const,
        metadata: { name: 'member-nodekey', namespace: 'demo-alpha' },
      },
    },
  ],
  signers: [
    {
      name: 's',
      url: 'https://s.demo-alpha.svc',
      serverName: 's.demo-alpha.svc',
      tls: { caFile: '/x', certFile: '/x', keyFile: '/x' },
      publicKeys: [CHECKPOINT_KEY.publicKey],
      database: true,
      audit: true,
    },
  ],
  databases: [],
  scratchDirectory: mkdtempSync(join(tmpdir(), 'quorum-prove-')),
};
afterAll(() => rmSync(config.scratchDirectory, { recursive: true }));

let identity: string;
let database: string;
let audit: string;

beforeAll(async () => {
  identity = await generateX25519Identity();
  const log = new TestLog();
  log.entry('w1');
  log.entry('w1');
  log.checkpoint();
  audit = `${log.lines.join('\n')}\n`;
  database = '';
  const pglite = await openPglite('memory://');
  await pglite.transaction(async (tx) => {
    const queries: Queries = {
      query: async <Row>(sql: string, values: unknown[] = []) => (await tx.query<Row>(sql, values)).rows,
    };
    await migrate(queries, (sql) => tx.exec(sql));
    await dumpDatabase(queries, 'signer', (lines) => {
      database += lines;
    });
  });
  await pglite.close();
}, 180_000);

/** Runs a restore test. `changes` overrides files of the archive, and `undefined` omits one. */
async function runRestoreTest(
  changes: Record<string, string | undefined> = {},
  of: Partial<Manifest['archive']> = {},
  expected = config,
) {
  const contents: Record<string, string | undefined> = {
    'objects/Secret-member-nodekey.json': secret(NODE_KEY),
    'databases/signer-s.ndjson.000000': database.slice(0, 100),
    'databases/signer-s.ndjson.000001': database.slice(100),
    'audit/s.ndjson.000000': audit,
    ...changes,
  };
  const files = async function* (): AsyncGenerator<ArchiveFile> {
    for (const [path, text] of Object.entries(contents)) {
      if (text !== undefined) yield { path, content: 'Test', size: Buffer.byteLength(text), body: [Buffer.from(text)] };
    }
  };
  const archive = await bytes(writeArchive(files(), [await identityToRecipient(identity)], new Date()));
  const sha256 = createHash('sha256').update(archive).digest('hex');
  const manifest = { name: 'b', archive: { file: ARCHIVE_FILE, size: archive.length, sha256, ...of } } as Manifest;
  return testRestore(
    (async function* () {
      yield archive;
    })(),
    manifest,
    identity,
    expected,
  );
}

describe('the restore test', () => {
  it('verifies the keys, database and audit log', async () => {
    expect((await runRestoreTest()).map(({ path }) => path)).toHaveLength(4);
    expect(readdirSync(config.scratchDirectory)).toEqual([]);
  }, 180_000);

  it.each<[string, () => Record<string, string | undefined>, string]>([
    [
      'a missing Secret',
      () => ({ 'objects/Secret-member-nodekey.json': undefined }),
      'Secret member-nodekey (NodeKeys) is missing',
    ],
    [
      'a missing database',
      () => ({ 'databases/signer-s.ndjson.000000': undefined, 'databases/signer-s.ndjson.000001': undefined }),
      'databases/signer-s.ndjson is missing',
    ],
    [
      'a truncated database',
      () => ({ 'databases/signer-s.ndjson.000001': database.slice(100).split('\n').slice(0, -2).join('\n') }),
      'truncated',
    ],
    [
      'a modified audit entry',
      () => ({ 'audit/s.ndjson.000000': audit.replace('alice', 'mallo') }),
      'audit/s.ndjson: changed',
    ],
    ['a missing audit log', () => ({ 'audit/s.ndjson.000000': undefined }), 'audit/s.ndjson is missing'],
  ])(
    'fails and names the problem for %s',
    async (_, changes, expectedMessage) => {
      const withDatabase = expectedMessage === 'truncated';
      const signers = config.signers.map((signer) => ({
        ...signer,
        database: withDatabase || expectedMessage.startsWith('databases'),
      }));
      const without = { 'databases/signer-s.ndjson.000000': undefined, 'databases/signer-s.ndjson.000001': undefined };
      const changed = { ...(withDatabase ? {} : without), ...changes() };
      await expect(runRestoreTest(changed, {}, { ...config, signers })).rejects.toMatchObject({
        reason: 'RestoreFailed',
        message: expect.stringContaining(expectedMessage),
      });
    },
    180_000,
  );

  it('finds the public key of a signer whose name starts with "signer-"', async () => {
    const signers = config.signers.map((signer) => ({ ...signer, name: 'signer-s', database: false }));
    const files = ['databases/signer-s.ndjson.000000', 'databases/signer-s.ndjson.000001', 'audit/s.ndjson.000000'];
    const changes = {
      ...Object.fromEntries(files.map((file) => [file, undefined])),
      'audit/signer-s.ndjson.000000': audit,
    };
    expect(await runRestoreTest(changes, {}, { ...config, signers })).toHaveLength(2);
  }, 180_000);

  it('fails when the archive does not match its manifest', async () => {
    await expect(runRestoreTest({}, { sha256: 'a'.repeat(64) })).rejects.toThrow(/damaged: .*SHA-256/);
  }, 180_000);

  it('reports a lack of space without calling the backup damaged', async ({ skip }) => {
    const scratchDirectory = mkdtempSync(join(tmpdir(), 'quorum-prove-small-'));
    try {
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=48m', 'tmpfs', scratchDirectory], { stdio: 'ignore' });
    } catch {
      rmSync(scratchDirectory, { recursive: true });
      skip('a small volume can be mounted by root alone');
    }
    try {
      const tables = {
        format: 1,
        kind: 'tables',
        tables: ['t'],
        before: ['CREATE TABLE t (body text STORAGE EXTERNAL)'],
        after: [],
      };
      const row = () => JSON.stringify({ t: 't', r: { body: randomBytes(5_000).toString('hex') } });
      const lines = [{ header: tables }, { end: { t: 1500 } }].map((line) => JSON.stringify(line));
      const dump = [lines[0], ...Array.from({ length: 1500 }, row), lines[1], ''].join('\n');
      const without = { 'databases/signer-s.ndjson.000000': undefined, 'databases/signer-s.ndjson.000001': undefined };
      const signers = config.signers.map((signer) => ({ ...signer, database: false }));
      const small = { ...config, signers, scratchDirectory };
      const tried = runRestoreTest({ ...without, 'databases/tessera-t.ndjson.000000': dump }, {}, small);
      await expect(tried).rejects.toMatchObject({
        reason: 'BackupFailed',
        message: expect.stringContaining('spec.resources.limits.memory'),
      });
      expect(readdirSync(scratchDirectory)).toEqual([]);
    } finally {
      execFileSync('umount', [scratchDirectory]);
      rmSync(scratchDirectory, { recursive: true });
    }
  });
});
