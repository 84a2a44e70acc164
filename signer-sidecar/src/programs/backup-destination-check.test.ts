import { mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ARCHIVE_FILE } from '@quorum-operator/common/formats/backup/archive.ts';
import { store } from '@quorum-operator/common/formats/backup/destination.ts';
import type { Manifest } from '@quorum-operator/common/formats/backup/manifest.ts';
import { VolumeDestination } from '@quorum-operator/common/formats/backup/volume.ts';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { inspectDestination, runDestinationCheck } from './backup-destination-check.ts';

let folder: string;
let destination: VolumeDestination;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'quorum-look-'));
  mkdirSync(join(folder, 'place'));
  writeFileSync(join(folder, 'archive'), 'archive');
  destination = new VolumeDestination(join(folder, 'place'), 'claim backups');
});
afterEach(() => rmSync(folder, { recursive: true }));

const nameOf = (day: number) => `nightly-2026010${day}030000`;
const archiveOf = (day: number) => join(folder, 'place', nameOf(day), ARCHIVE_FILE);

async function backup(day: number, { restored = true, ...changes }: Partial<Manifest> & { restored?: boolean } = {}) {
  const name = nameOf(day);
  const manifest: Manifest = {
    format: 1,
    name,
    backup: 'demo-alpha/nightly',
    consortium: 'demo',
    organization: 'alpha',
    time: `2026-01-0${day}T03:00:00Z`,
    archive: { file: ARCHIVE_FILE, size: 'archive'.length, sha256: 'a'.repeat(64) },
    recipients: ['age1…'],
    contents: ['NodeKeys'],
    restoreTest: true,
    ...changes,
  };
  await store(destination, manifest, join(folder, 'archive'));
  if (restored) await destination.putText(`${name}/verified.json`, '{}');
}

const found = (day: number, verified = true) => ({
  name: nameOf(day),
  time: `2026-01-0${day}T03:00:00Z`,
  verified,
  contents: ['NodeKeys'],
});

it('reports no backup for an empty destination', async () => {
  expect(await inspectDestination(destination)).toEqual({ damaged: [] });
});

it('reports the newest restore-tested backup while a newer one is still untested', async () => {
  await backup(1, { restored: false });
  expect(await inspectDestination(destination)).toEqual({ newest: found(1, false), damaged: [] });
  await backup(2);
  await backup(3);
  await backup(4, { restored: false });
  expect(await inspectDestination(destination)).toEqual({ newest: found(3), damaged: [] });
});

it('reports the newest backup when restore tests are disabled', async () => {
  await backup(1);
  await backup(2, { restored: false, restoreTest: false });
  expect(await inspectDestination(destination)).toEqual({ newest: found(2, false), damaged: [] });
});

it('reports missing and truncated archives as damaged, and falls back to an older backup', async () => {
  for (const day of [1, 2, 3]) await backup(day);
  truncateSync(archiveOf(3), 3);
  rmSync(archiveOf(2));
  expect(await inspectDestination(destination)).toEqual({ newest: found(1), damaged: [nameOf(3), nameOf(2)] });
});

it('writes its findings or its error to the termination message', async () => {
  await backup(1);
  const terminationLog = join(folder, 'words');
  const destinationConfig = { kind: 'volume', directory: join(folder, 'place'), claim: 'backups' };
  await runDestinationCheck(JSON.stringify(destinationConfig), terminationLog);
  expect(JSON.parse(readFileSync(terminationLog, 'utf8'))).toEqual({ newest: found(1), damaged: [] });
  const none = { ...destinationConfig, directory: join(folder, 'archive', 'none') };
  await expect(runDestinationCheck(JSON.stringify(none), terminationLog)).rejects.toThrow('ENOTDIR');
  expect(JSON.parse(readFileSync(terminationLog, 'utf8'))).toEqual({ error: expect.stringContaining('claim backups') });
});
