import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { quorumBackupSpec } from '@quorum-operator/common/api/backup.ts';
import { type ArchiveFile, writeArchive } from '@quorum-operator/common/formats/backup/archive.ts';
import { backupJob } from '@quorum-operator/operator/controllers/backup/build/job.ts';
import type { BackupObservation } from '@quorum-operator/operator/controllers/backup/observation.ts';
import { planOf } from '@quorum-operator/operator/controllers/backup/plan.ts';
import { backupPaths } from '@quorum-operator/operator/domain/backup/destination.ts';
import { parentOf } from '@quorum-operator/operator/domain/backup/parent.ts';
import { evaluateDatabase, unpackDatabases } from '@quorum-operator/signer-sidecar/features/backup/embedded.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openStore } from '../../fixtures/tessera/store.ts';

/** The tests also need Java. */
const h2Jar = process.env.H2_JAR;
const PASSWORD = 'a "password" \\ of H2';
const ROWS = 3;

const backup = {
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'QuorumBackup',
  metadata: { name: 'nightly', namespace: 'demo-alpha', uid: 'u' },
  spec: quorumBackupSpec.parse({
    consortiumRef: { name: 'demo' },
    organization: 'alpha',
    environment: 'Development',
    recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
    destination: { volume: { claimName: 'backups' } },
  }),
};
const box = { metadata: { name: 'box', namespace: 'demo-alpha' }, spec: { database: { embedded: {} }, keys: [] } };
const observation = {
  backup,
  operator: { sidecarImage: 'sidecar:1', defaultTesseraImage: 'tessera:1' },
  nodes: [],
  tesseras: [box],
  signers: [],
  sources: [],
  jobs: [],
} as unknown as BackupObservation;
const job = (observed: BackupObservation) =>
  backupJob(parentOf(observed.backup), planOf(observed, 'nightly-1', '2026-03-10T12:00:00Z')).spec.template.spec;

it('the Job prefers amd64 nodes only if it runs the official Tessera image', () => {
  const operator = { ...observation.operator, defaultTesseraImage: 'docker.io/quorumengineering/tessera:24.4.2' };
  expect(job({ ...observation, operator }).affinity!.nodeAffinity).toMatchObject({
    preferredDuringSchedulingIgnoredDuringExecution: [{ preference: { matchExpressions: [{ values: ['amd64'] }] } }],
  });
  expect(job(observation).affinity).toBeUndefined();
});

it("the Job opens an embedded database in its Tessera's image, with only the scratch volume mounted", () => {
  const { initContainers, containers } = job(observation);
  expect(initContainers!.map(({ name }) => name)).toEqual(['write', 'unpack', 'database-0']);
  const [, unpack, database] = initContainers!;
  expect(database).toMatchObject({ image: 'tessera:1', volumeMounts: [{ name: 'scratch' }] });
  for (const each of [unpack, containers[0]])
    expect(each!.volumeMounts).toContainEqual({ name: 'scratch', mountPath: backupPaths.scratch });
  const untried = { ...observation, backup: { ...backup, spec: { ...backup.spec, restoreTest: false } } };
  expect(job(untried as unknown as BackupObservation).initContainers).toHaveLength(1);
});

it("the restore test's heap is 60% of its container's memory limit", () => {
  const tessera = { ...box, spec: { ...box.spec, resources: { limits: { memory: '1000Mi' } } } };
  const { initContainers } = job({ ...observation, tesseras: [tessera] } as unknown as BackupObservation);
  expect(initContainers!.at(-1)).toMatchObject({
    resources: { limits: { memory: '1000Mi' } },
    args: ['-c', expect.stringContaining(' -Xms16m -Xmx600m ')],
  });
});

interface Engine {
  readonly name: string;
  readonly available: boolean;
  /** Directory with the engine's jars. */
  readonly jars: string;
  /** Installs a `java` command in this directory, unless the host's is used. */
  install(folder: string): void;
  make(folder: string): Promise<void> | void;
}

const standIn: Engine = {
  name: 'the stand-in for Tessera',
  available: true,
  jars: '/tessera/lib',
  install: (folder) => {
    const main = join(import.meta.dirname, '../../fixtures/tessera/main.ts');
    writeFileSync(join(folder, 'java'), `#!/bin/sh\nexec '${process.execPath}' '${main}' java "$@"\n`, { mode: 0o755 });
  },
  make: async (folder) => {
    const store = await openStore({ kind: 'h2', file: join(folder, 'tessera.standin.json'), password: PASSWORD });
    for (let row = 0; row < ROWS; row++)
      await store.put('transactions', `digest ${row}`, { ciphertext: 'c', sender: 's', boxes: {} });
  },
};
const h2: Engine = {
  name: 'real H2 (H2_JAR)',
  available: h2Jar !== undefined,
  jars: dirname(h2Jar ?? '/'),
  install: () => undefined,
  make: (folder) => {
    const file = join(folder, 'make.sql');
    const row = (id: number) => `INSERT INTO payloads VALUES (${id}, X'${'ab'.repeat((id + 1) * 5_000)}');`;
    const sql = [
      'CREATE TABLE payloads (id INT PRIMARY KEY, body BLOB);',
      ...Array.from({ length: ROWS }, (_, id) => row(id)),
    ];
    writeFileSync(file, sql.join('\n'));
    const login = ['-url', `jdbc:h2:${folder}/tessera;MODE=Oracle`, '-user', 'sa', '-password', PASSWORD];
    const result = spawnSync('java', ['-cp', h2Jar!, 'org.h2.tools.RunScript', ...login, '-script', file]);
    expect(result.status, result.stderr?.toString()).toBe(0);
    rmSync(file);
  },
};

describe.each([standIn, h2])('the restore test of an embedded database with $name', (engine) => {
  let folder: string;
  let scratch: string;

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'quorum-embedded-trial-'));
    scratch = join(folder, 'scratch');
    for (const name of ['data', 'scratch', 'bin']) mkdirSync(join(folder, name));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  /** Runs the steps of the Job's containers in order, and returns the row count. */
  async function runRestoreTest({
    password = PASSWORD,
    damage = (file: Buffer) => file,
    java = true,
  } = {}): Promise<number> {
    await engine.make(join(folder, 'data'));
    const [name] = readdirSync(join(folder, 'data')).filter((file) => file.startsWith('tessera.'));
    const database = damage(readFileSync(join(folder, 'data', name!)));
    const identity = await generateX25519Identity();
    const secret = JSON.stringify({ data: { password: Buffer.from(password).toString('base64') } });
    const contents = { 'objects/Secret-box-database.json': secret, [`databases/tessera-box/${name}`]: database };
    const files = async function* (): AsyncGenerator<ArchiveFile> {
      for (const [path, body] of Object.entries(contents))
        yield { path, content: 'TesseraDatabase', size: body.length, body: [Buffer.from(body)] };
    };
    const archive = writeArchive(files(), [await identityToRecipient(identity)], new Date());
    await unpackDatabases(archive, ['box'], [identity], scratch);
    if (java) engine.install(join(folder, 'bin'));
    const [, script] = job(observation).initContainers![2]!.args as readonly [string, string];
    const here = script.replaceAll(backupPaths.scratch, scratch).replace('/tessera/lib', engine.jars);
    const path = java ? `${join(folder, 'bin')}:${process.env.PATH}` : join(folder, 'bin');
    expect(spawnSync('/bin/sh', ['-c', here], { env: { PATH: path } }).status).toBe(0);
    return evaluateDatabase(scratch, 'box');
  }

  it.skipIf(!engine.available)('opens the database with the backed-up password and counts its rows', async () => {
    expect(await runRestoreTest()).toBe(ROWS);
    expect(readdirSync(scratch)).toEqual([]);
  });

  it.skipIf(!engine.available)('fails with RestoreFailed for a wrong password', async () => {
    const wrong = { reason: 'RestoreFailed', message: expect.stringContaining('Wrong user name or password') };
    await expect(runRestoreTest({ password: 'another' })).rejects.toMatchObject(wrong);
  });

  it.skipIf(!engine.available)('fails with RestoreFailed for a damaged database', async () => {
    const damage = (file: Buffer) => Buffer.from(file).fill(0, file.length / 8);
    await expect(runRestoreTest({ damage })).rejects.toMatchObject({ reason: 'RestoreFailed' });
  });

  it.skipIf(!engine.available)('fails with BackupFailed, not RestoreFailed, when the image has no Java', async () => {
    const untried = { reason: 'BackupFailed', message: expect.stringMatching(/Java.*H2/) };
    await expect(runRestoreTest({ java: false })).rejects.toMatchObject(untried);
  });
});

it.each([
  [
    'the database',
    { 'objects/Secret-box-database.json': '{"data":{"password":"eA=="}}' },
    /^(?!.*Secret).*box.*missing/,
  ],
  ['the password', { 'databases/tessera-box/tessera.mv.db': 'H:2,' }, /box-database .*missing/],
])('the restore test of an embedded database fails when the archive lacks %s', async (_, contents, pattern) => {
  const identity = await generateX25519Identity();
  const scratch = mkdtempSync(join(tmpdir(), 'quorum-embedded-trial-'));
  const files = async function* (): AsyncGenerator<ArchiveFile> {
    for (const [path, text] of Object.entries(contents))
      yield { path, content: 'TesseraDatabase', size: text.length, body: [Buffer.from(text)] };
  };
  const archive = writeArchive(files(), [await identityToRecipient(identity)], new Date());
  const unpacked = unpackDatabases(archive, ['box'], [identity], scratch);
  await expect(unpacked).rejects.toMatchObject({ reason: 'RestoreFailed', message: expect.stringMatching(pattern) });
  rmSync(scratch, { recursive: true });
});

it.each([
  ['no tables, as in a newly created database', 'CREATE USER IF NOT EXISTS "SA";', /no tables/],
  ['fewer rows than it counts', '-- 2 +/- SELECT COUNT(*) FROM PUBLIC.T;\nINSERT INTO T VALUES(1);', /\b2 rows.* 1\b/],
])('the restore test of an embedded database fails when H2 dumps %s', async (_, sql, pattern) => {
  const scratch = mkdtempSync(join(tmpdir(), 'quorum-embedded-trial-'));
  mkdirSync(join(scratch, 'box'));
  writeFileSync(join(scratch, 'box', 'exit'), '0\n');
  writeFileSync(join(scratch, 'box', 'rows.sql.gz'), gzipSync(sql));
  await expect(evaluateDatabase(scratch, 'box')).rejects.toThrow(pattern);
  rmSync(scratch, { recursive: true });
});
