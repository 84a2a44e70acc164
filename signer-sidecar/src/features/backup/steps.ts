import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupConfig, BackupStep } from '@quorum-operator/common/contracts/backup-config.ts';
import { ARCHIVE_FILE, spoolArchive, writeArchive } from '@quorum-operator/common/formats/backup/archive.ts';
import {
  CHAIN_FILE,
  copyChain,
  evaluateRestoreTest,
  readCopy,
  unpackChain,
} from '@quorum-operator/common/formats/backup/chain.ts';
import { type Destination, readManifest, store, storedOf } from '@quorum-operator/common/formats/backup/destination.ts';
import { AccessDeniedError, BackupError, type Outcome } from '@quorum-operator/common/formats/backup/failure.ts';
import { MANIFEST_FILE, type Manifest, VERIFIED_FILE } from '@quorum-operator/common/formats/backup/manifest.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { evaluateDatabase, unpackDatabases } from './embedded.ts';
import { prune } from './prune.ts';
import { testRestore } from './restore-test.ts';
import { backupFiles, waitForGateways } from './sources.ts';

const IDENTITY = 'identity';

/** Maximum number of backup names reported to the operator, which is what its status holds. */
const MAX_REPORTED = 30;

/** Deadline for a node that was stopped for the copy to come back. */
const GATEWAY_RETURN_MS = 600_000;

/** The steps that use the destination. */
export const steps: Readonly<
  Record<Exclude<BackupStep, 'copy'>, (config: BackupConfig, destination: Destination) => Promise<Outcome | undefined>>
> = { write, unpack, prove: tryRestore };

/**
 * Returns the recipients. For the restore test, adds a key that exists only in this pod's memory, created by the first
 * container that needs it.
 */
async function recipientsOf({ recipients, restoreTest, proofDirectory }: BackupConfig): Promise<string[]> {
  if (!restoreTest) return [...recipients];
  const file = join(proofDirectory, IDENTITY);
  // Group-readable, because the container that copies chain data runs as geth's user and shares only the pod's group.
  if (!existsSync(file)) writeFileSync(file, await generateX25519Identity(), { mode: 0o640 });
  return [...recipients, await identityToRecipient(readFileSync(file, 'utf8'))];
}

export async function copy(config: BackupConfig): Promise<undefined> {
  mkdirSync(config.spoolDirectory, { recursive: true });
  await copyChain(config.chain!, await recipientsOf(config), config.spoolDirectory, new Date(config.time)).catch(
    spoolFailure,
  );
  return undefined;
}

export async function unpack(config: BackupConfig, destination: Destination): Promise<undefined> {
  const identity = readFileSync(join(config.proofDirectory, IDENTITY), 'utf8');
  const tesseras = config.embedded.map(({ name }) => name);
  if (tesseras.length > 0) {
    const { archive: expected } = await readManifest(destination, config.name);
    const databases = await destination.read(`${config.name}/${ARCHIVE_FILE}`);
    await unpackDatabases(databases, tesseras, [identity], config.scratchDirectory, expected);
  }
  if (!config.chain) return undefined;
  const { chain } = await readManifest(destination, config.name);
  if (!chain) throw new BackupError('RestoreFailed', `backup ${config.name} contains no chain data`);
  const archive = await destination.read(`${config.name}/${chain.file}`);
  await unpackChain(archive, chain, [identity], config.chain.trialDirectory);
  return undefined;
}

export async function write(config: BackupConfig, destination: Destination): Promise<undefined> {
  const recipients = await recipientsOf(config);
  // The backup may need the gateway of the node that was stopped for the copy.
  if (config.chain) await waitForGateways(config.signers, GATEWAY_RETURN_MS);
  mkdirSync(config.spoolDirectory, { recursive: true });
  const spool = join(config.spoolDirectory, ARCHIVE_FILE);
  const contents = new Set<string>();
  const files = async function* () {
    for await (const file of backupFiles(config)) {
      contents.add(file.content);
      yield file;
    }
  };
  const archive = writeArchive(files(), recipients, new Date(config.time));
  const checksum = await spoolArchive(archive, spool, 0o600).catch(spoolFailure);
  const { snapshot } = config;
  const manifest: Manifest = {
    format: 1,
    name: config.name,
    backup: `${config.backup.namespace}/${config.backup.name}`,
    consortium: config.consortium,
    organization: config.organization,
    network: config.network,
    time: config.time,
    archive: { file: ARCHIVE_FILE, ...checksum },
    recipients: config.recipients,
    contents: [...contents, ...(config.chain ? ['ChainData'] : []), ...(snapshot?.shown ? [snapshot.shown] : [])],
    restoreTest: config.restoreTest,
    ...(snapshot ? { snapshot: { name: snapshot.name, node: snapshot.node, unopened: snapshot.unopened } } : {}),
    ...(config.chain ? { chain: readCopy(config.spoolDirectory) } : {}),
  };
  const chain = join(config.spoolDirectory, CHAIN_FILE);
  await store(destination, manifest, spool, chain);
  // The last container uses this copy if the credentials lack read permission.
  if (!config.restoreTest) writeFileSync(join(config.proofDirectory, MANIFEST_FILE), JSON.stringify(manifest));
  rmSync(spool);
  rmSync(chain, { force: true });
  return undefined;
}

function spoolFailure(error: NodeJS.ErrnoException): never {
  if (error.code !== 'ENOSPC') throw error;
  throw new BackupError(
    'BackupFailed',
    "the Kubernetes node's disk filled up while the encrypted archive was being written",
  );
}

/** Reads the stored manifest. Without a restore test, write-only credentials are enough. */
async function readBack(config: BackupConfig, destination: Destination): Promise<Manifest> {
  try {
    return await readManifest(destination, config.name);
  } catch (error) {
    if (!(error instanceof AccessDeniedError)) throw error;
    if (config.restoreTest) throw new AccessDeniedError(`the restore test needs read permission: ${error.message}`);
    return JSON.parse(readFileSync(join(config.proofDirectory, MANIFEST_FILE), 'utf8')) as Manifest;
  }
}

async function tryRestore(config: BackupConfig, destination: Destination): Promise<Outcome> {
  const manifest = await readBack(config, destination);
  let restoreTriedAt: string | undefined;
  let { contents } = manifest;
  if (config.restoreTest) {
    const identityFile = join(config.proofDirectory, IDENTITY);
    const identity = readFileSync(identityFile, 'utf8');
    for (const { name } of config.embedded) await evaluateDatabase(config.scratchDirectory, name);
    const archive = await destination.read(`${config.name}/${ARCHIVE_FILE}`);
    await testRestore(archive, manifest, identity, config);
    if (manifest.chain && config.chain) {
      const verifiedContent = evaluateRestoreTest(config.chain.trialDirectory, manifest.chain);
      contents = contents.map((content) => (content === 'ChainData' ? verifiedContent : content));
    }
    restoreTriedAt = new Date().toISOString();
    await destination.putText(`${config.name}/${VERIFIED_FILE}`, `${JSON.stringify({ restoreTriedAt })}\n`);
  }
  const { kept, snapshots, failure } = await prune(destination, config, storedOf(manifest, config.restoreTest));
  const { size, sha256 } = manifest.archive;
  const { snapshot } = manifest;
  const untried = snapshot?.unopened && `VolumeSnapshot ${snapshot.name} of ${snapshot.node}: ${snapshot.unopened}`;
  const outcome: Success = {
    ok: true,
    backup: {
      name: manifest.name,
      time: manifest.time,
      size,
      sha256,
      verified: restoreTriedAt !== undefined && !untried,
      ...(restoreTriedAt ? { restoreTriedAt } : {}),
      ...(untried ? { untried } : {}),
      contents,
    },
    kept: kept.map(({ name, verified }) => ({ name, verified })),
    ...(snapshots.length > 0 ? { snapshots } : {}),
    ...(failure === undefined ? {} : { retentionFailure: failure }),
  };
  return fitted(outcome, messageBytes(config));
}

type Success = Extract<Outcome, { ok: true }>;

/**
 * Size limit of the termination message. The kubelet divides 12 KiB equally among a pod's containers and truncates the
 * rest. The pod has up to five containers, plus one per embedded database.
 */
function messageBytes({ embedded }: BackupConfig): number {
  return Math.floor(12_288 / (5 + embedded.length));
}

/** Shortens the list of kept backups to fit, because the operator cannot parse a truncated message. */
function fitted(outcome: Success, bytes: number): Success {
  const { kept } = outcome;
  for (let count = Math.min(kept.length, MAX_REPORTED); ; count -= 1) {
    const shorter = count < kept.length ? { ...outcome, kept: kept.slice(0, count), keptCount: kept.length } : outcome;
    if (count <= 1 || Buffer.byteLength(JSON.stringify(shorter)) <= bytes) return shorter;
  }
}
