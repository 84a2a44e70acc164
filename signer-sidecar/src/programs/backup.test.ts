import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import type { Outcome } from '@quorum-operator/common/formats/backup/failure.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runBackup } from './backup.ts';

let folder: string;
let config: BackupConfig;
const storedBackups = () => readdirSync(join(folder, 'place')).sort();

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'quorum-backup-run-'));
  for (const name of ['secret', 'proof', 'scratch', 'place']) mkdirSync(join(folder, name));
  writeFileSync(join(folder, 'secret', 'nodekey'), '42'.repeat(32));
  writeFileSync(join(folder, 'resources.json'), '{}');
  config = {
    name: '',
    time: '',
    backup: { namespace: 'demo-alpha', name: 'nightly' },
    consortium: 'demo',
    organization: 'alpha',
    recipients: [await identityToRecipient(await generateX25519Identity())],
    restoreTest: true,
    retention: { count: 2 },
    destination: { kind: 'volume', directory: join(folder, 'place'), claim: 'backups' },
    objects: [
      {
        content: 'NodeKeys',
        directory: join(folder, 'secret'),
        manifest: { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'member-nodekey', namespace: 'demo-alpha' } },
      },
    ],
    resourcesFile: join(folder, 'resources.json'),
    signers: [],
    databases: [],
    embedded: [],
    expected: NOTHING,
    spoolDirectory: join(folder, 'spool'),
    scratchDirectory: join(folder, 'scratch'),
    proofDirectory: join(folder, 'proof'),
  };
});
afterEach(() => rmSync(folder, { recursive: true }));

const NOTHING = { nodeKeys: [], tesseraKeys: [], genesis: [], tokens: [] };
/** No key has this address, so a restore test that expects it fails. */
const UNKNOWN = { ...NOTHING, nodeKeys: [{ secret: 'member-nodekey', address: `0x${'0'.repeat(40)}` }] };

/** Runs the steps of a backup dated `day` January 2026, and returns the termination message. */
async function backup(
  day: number,
  changes: Partial<BackupConfig> = {},
  steps: readonly ('copy' | 'write' | 'prove')[] = ['write', 'prove'],
): Promise<Outcome | undefined> {
  const date = String(day).padStart(2, '0');
  const [file, log] = [join(folder, 'config.json'), join(folder, 'last-words')];
  const one = { ...config, name: `nightly-202601${date}030000`, time: `2026-01-${date}T03:00:00Z`, ...changes };
  writeFileSync(file, JSON.stringify(one));
  writeFileSync(log, '');
  // Each pod starts with an empty in-memory volume.
  rmSync(join(folder, 'proof', 'identity'), { force: true });
  for (const step of steps) {
    const ended = await runBackup(step, file, log).then(
      () => true,
      () => false,
    );
    if (!ended) break;
  }
  const message = readFileSync(log, 'utf8');
  return message === '' ? undefined : (JSON.parse(message) as Outcome);
}

it("copies chain data without the bucket's credentials, which its container does not mount", async () => {
  const chaindata = join(folder, 'chain', 'geth', 'chaindata');
  mkdirSync(chaindata, { recursive: true });
  writeFileSync(join(chaindata, 'CURRENT'), 'MANIFEST-000001');
  const chain = { directory: join(folder, 'chain'), node: 'member', block: 1, trialDirectory: join(folder, 'trial') };
  const destination = {
    kind: 's3',
    endpoint: 'https://s3.example',
    bucket: 'backups',
    folder: 'demo',
    region: 'us-east-1',
    credentialsDirectory: join(folder, 'not-mounted'),
  } as const;
  expect(await backup(1, { chain, destination }, ['copy'])).toBeUndefined();
  expect(readdirSync(config.spoolDirectory)).toContain('chain.tar.gz.age');
});

describe('failed backups', () => {
  it('failed backups leave no archive when a verified backup exists', async () => {
    expect(await backup(1)).toMatchObject({ ok: true, backup: { verified: true } });
    for (const day of [2, 3])
      expect(await backup(day, { expected: UNKNOWN })).toMatchObject({ reason: 'RestoreFailed' });
    expect(storedBackups()).toEqual(['nightly-20260101030000']);
  });

  it('failed backups keep only the newest archive, until a backup is verified', async () => {
    for (const day of [1, 2, 3]) await backup(day, { expected: UNKNOWN });
    expect(storedBackups()).toEqual(['nightly-20260103030000']);
    await backup(4);
    expect(storedBackups()).toEqual(['nightly-20260104030000']);
  });

  it('the next backup cleans up after a killed one, without touching other files', async () => {
    await backup(1);
    await backup(2, {}, ['write']);
    for (const name of ['nightly-20260103030000', 'nightly-other', 'weekly-20260103030000'])
      mkdirSync(join(folder, 'place', name));
    writeFileSync(join(folder, 'place', 'nightly-20260103030000', 'backup.tar.gz.age.part'), 'half');
    writeFileSync(join(folder, 'place', 'nightly-other', 'backup.tar.gz.age'), 'mine');
    // Cleanup precedes the restore test, which may otherwise lack space.
    await backup(4, {}, ['write']);
    expect(storedBackups()).toEqual([
      'nightly-20260101030000',
      'nightly-20260104030000',
      'nightly-other',
      'weekly-20260103030000',
    ]);
  });
});

describe('a snapshot that the restore test could not open', () => {
  const unopened = 'its storage may make no volumes of snapshots';
  const snapshot = (name: string) => ({
    snapshot: { name, node: 'member', shown: 'ChainData (not opened)', unopened },
  });

  it('an unopened snapshot leaves the backup unverified, but it is retained like a restore-tested one', async () => {
    await backup(1);
    for (const day of [2, 3, 4]) {
      const message = await backup(day, snapshot(`s${day}`));
      const untried = `VolumeSnapshot s${day} of member: ${unopened}`;
      expect(message).toMatchObject({
        ok: true,
        backup: { verified: false, untried, restoreTriedAt: expect.anything() },
      });
      expect(message).toHaveProperty('kept.0', { name: `nightly-2026010${day}030000`, verified: false });
    }
    // Two by retention, plus the last verified backup.
    expect(storedBackups()).toEqual(['nightly-20260101030000', 'nightly-20260103030000', 'nightly-20260104030000']);
  });
});

describe('retention', () => {
  it('reports exactly the snapshots of the backups that it deletes', async () => {
    for (const day of [1, 2, 3, 4]) {
      const name = `nightly-2026010${day}030000`;
      const message = await backup(day, day === 2 ? {} : { snapshot: { name, node: 'member' } });
      const gone = day === 3 ? { snapshots: ['nightly-20260101030000'] } : {};
      expect(message).toEqual({ ok: true, backup: expect.anything(), kept: expect.anything(), ...gone });
    }
  });

  it('keeps the backups of another network that used the same names', async () => {
    await backup(1, { network: 'of before' });
    for (const day of [2, 3, 4]) await backup(day, { network: 'begun anew' });
    expect(storedBackups()).toEqual(['nightly-20260101030000', 'nightly-20260103030000', 'nightly-20260104030000']);
  });

  it('keeps the configured count without restore tests, plus earlier verified backups', async () => {
    await backup(1);
    for (const day of [2, 3, 4, 5]) await backup(day, { restoreTest: false });
    expect(storedBackups()).toEqual(['nightly-20260101030000', 'nightly-20260104030000', 'nightly-20260105030000']);
  });
});
