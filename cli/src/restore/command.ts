import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { mkdir, open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { RESTORED_FROM } from '@quorum-operator/common/api/backup.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import { storedGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { bytes, type IndexEntry, SIGNER_DUMP } from '@quorum-operator/common/formats/backup/archive.ts';
import { unpackChain } from '@quorum-operator/common/formats/backup/chain.ts';
import { type Destination, survey } from '@quorum-operator/common/formats/backup/destination.ts';
import type { Stored } from '@quorum-operator/common/formats/backup/manifest.ts';
import { type Advice, openArchive, readBackup, readIdentities } from '@quorum-operator/common/formats/backup/read.ts';
import type { TarFile } from '@quorum-operator/common/formats/backup/tar.ts';
import type { ConfigMap, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { command, INCOMPLETE, type Runnable } from '../base/command-line.ts';
import { cluster, clusterOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { removeDefaultedAllow } from './policy-default.ts';
import { bucketOptions, openBackupSource } from './source.ts';

const RESOURCES = 'resources.json';

const ADVICE: Advice = {
  identity: 'Use --identity with',
  damaged: 'Copy it again, or choose another backup from --list',
};

/** Returns a visitor that extracts files into a new directory. Numbered pieces of a stream are joined into one file. */
async function writeTo(folder: string): Promise<(file: TarFile) => Promise<void>> {
  if (existsSync(folder)) throw new Error(`${folder} already exists. Pass a new directory to --to`);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  return async ({ path, body }) => {
    const target = join(folder, path.replace(/\.\d{6}$/, ''));
    await mkdir(dirname(target), { recursive: true, mode: 0o700 });
    const handle = await open(target, /\.\d{6}$/.test(path) ? 'a' : 'wx', 0o600);
    try {
      for await (const chunk of body) await handle.write(chunk);
    } finally {
      await handle.close();
    }
  };
}

type BackupObject = Secret | ConfigMap;

/** A new QuorumBackup takes no backup until the resources of the marked Secrets exist. */
function marked(object: BackupObject, backup: string): BackupObject {
  if (object.kind !== 'Secret') return object;
  const { metadata } = object;
  return { ...object, metadata: { ...metadata, annotations: { ...metadata.annotations, [RESTORED_FROM]: backup } } };
}

interface Target {
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
  readonly namespace?: string | undefined;
}

/**
 * Whether the operator has recreated this ConfigMap while preparing the namespace of a lost organization. The member
 * directory and an identical genesis do not block a restore; a different genesis does.
 */
function isRecreated(object: BackupObject, live: BackupObject): boolean {
  if (object.kind !== 'ConfigMap' || live.kind !== 'ConfigMap') return false;
  const consortium = object.metadata.labels?.[labels.consortium];
  const isDirectory = consortium !== undefined && object.metadata.name === objectNames.members(consortium);
  return (
    isDirectory ||
    (isDeepStrictEqual(live.data ?? {}, object.data ?? {}) && storedGenesis(live) === storedGenesis(object))
  );
}

/** Once the CA Secret exists, the operator prepares the namespace and generates any keys that are still missing. */
function isCa({ kind, metadata }: BackupObject): boolean {
  return kind === 'Secret' && metadata.name === objectNames.organizationCa;
}

/** Creates the objects, the CA last. Throws before creating any if one already exists. */
export async function apply(
  objects: readonly BackupObject[],
  selectedIds: readonly string[],
  { kubeconfig, context, namespace }: Target,
): Promise<string[]> {
  const idOf = ({ kind, metadata }: BackupObject) => `${kind}/${metadata.name}`;
  const unknown = selectedIds.filter((id) => !objects.some((object) => idOf(object) === id));
  if (unknown.length > 0)
    throw new Error(`the backup does not contain ${unknown.join(', ')}. It contains ${objects.map(idOf).join(', ')}`);
  const chosen = objects
    .filter((object) => selectedIds.length === 0 || selectedIds.includes(idOf(object)))
    .map((object) => ({ ...object, metadata: { ...object.metadata, ...(namespace ? { namespace } : {}) } }));
  const client = cluster({ kubeconfig, context });
  try {
    const typeOf = ({ kind }: BackupObject): ResourceType<BackupObject> => (kind === 'Secret' ? SECRETS : CONFIGMAPS);
    const keyOf = ({ metadata }: BackupObject) => ({ namespace: metadata.namespace, name: metadata.name });
    const found = await Promise.all(chosen.map((object) => client.get(typeOf(object), keyOf(object))));
    const recreated = chosen.map((object, index) => found[index] !== undefined && isRecreated(object, found[index]));
    const existing = chosen.filter((_, index) => found[index] !== undefined && !recreated[index]).map(idOf);
    if (existing.length > 0) {
      const verb = existing.length === 1 ? 'already exists' : 'already exist';
      throw new Error(
        `${existing.join(', ')} ${verb}. Nothing was created or overwritten. Specify only the missing objects, or first delete those that you know to be wrong. Deleting a Secret loses any key that is not in a backup, so save a copy`,
      );
    }
    const created: string[] = [];
    const missing = chosen.filter((_, index) => !recreated[index]);
    for (const object of missing.sort((a, b) => Number(isCa(a)) - Number(isCa(b)))) {
      try {
        await client.create(typeOf(object), object);
        created.push(`${object.metadata.namespace}/${idOf(object)}`);
      } catch (error) {
        // The operator may have recreated the object in the meantime.
        const live = await client.get(typeOf(object), keyOf(object));
        if (!(error as { isAlreadyExists?: boolean }).isAlreadyExists || !live || !isRecreated(object, live))
          throw error;
      }
    }
    return created;
  } finally {
    await client.close();
  }
}

/** Lists complete backups, newest first. Backups with a damaged manifest are reported on standard error. */
async function list(source: Destination): Promise<Stored[]> {
  const { stored, damaged } = await survey(source);
  for (const name of damaged) console.error(`Skipped backup ${printable(name)}: its manifest.json is damaged.`);
  return stored;
}

async function resolveBackupName(source: Destination, requested: string): Promise<string> {
  if (requested !== 'last') return requested;
  const newest = (await list(source)).find(({ restored }) => restored);
  if (!newest) throw new Error(`${source.where} contains no verified backup. Use --list to see all backups`);
  return newest.name;
}

/** Says how to restore the databases in a backup, which --apply leaves out. */
function databaseAdvice(index: readonly IndexEntry[]): string[] {
  const owners = (pattern: RegExp) => [...new Set(index.flatMap(({ path }) => pattern.exec(path)?.[1] ?? []))];
  return [
    ...owners(SIGNER_DUMP).map(
      (signer) =>
        `The database of HsmSigner ${signer} is not restored by --apply. If it is lost, put your identity in a Secret, and apply the QuorumBackup and the HsmSigner with spec.database.restore. See docs/RESTORE.md.`,
    ),
    ...owners(/^databases\/tessera-([^./]+)/).map(
      (tessera) =>
        `The database of TesseraNode ${tessera} is not restored by --apply. If it is lost, create the TesseraNode with spec.database.restore, so that it is loaded before Tessera starts. See docs/RESTORE.md.`,
    ),
  ];
}

/** Names and manifests come from the destination, which others may be able to write to. */
const print = (line: string): void => console.log(printable(line));

export const restore: Runnable = command({
  name: 'restore',
  usage: ['--from LOCATION --list', 'BACKUP --from LOCATION --identity FILE [--to DIRECTORY | --apply [OBJECT…]]'],
  description: `Decrypt and verify a backup. Nothing is written unless you pass --to or --apply. See docs/RESTORE.md.

BACKUP is a name from --list, or "last" for the newest backup whose archive passed a restore test. OBJECT is Secret/NAME or ConfigMap/NAME. By default, --apply creates all objects. If one of them already exists, none is created. ConfigMaps that the operator has recreated are skipped.

Permissions: none. With --apply, get and create on secrets and configmaps in the namespace.`,
  examples: {
    'List the backups on a mounted volume': '--from /mnt/backups/demo/alpha/nightly --list',
    'Recreate the Secrets and ConfigMaps of the newest tested backup':
      'last --from /mnt/backups/demo/alpha/nightly --identity key.txt --apply',
  },
  arguments: '[backup] [objects...]',
  options: {
    '--from <LOCATION>':
      'Location of the backups: a directory <volume>/<consortium>/<organization>/<name>, or https://SERVER/BUCKET/FOLDER',
    '--list': 'List the backups',
    '-i, --identity <FILE>': 'File with age identities (AGE-SECRET-KEY-1…), as written by age-keygen',
    '--to <DIRECTORY>': 'Extract the backup into this new directory',
    '--apply': "Create the backup's Secrets and ConfigMaps in the cluster",
    ...bucketOptions,
    '-n, --namespace <NS>': 'Namespace in which to create the objects. Default: their original namespace',
    ...clusterOptions,
  },
  async run(values, [requested, ...selectedIds], args) {
    if (args.length === 0) return INCOMPLETE;
    if (values.from === undefined) throw new Error('--from is required. Pass the directory or URL of the backups');
    const source = openBackupSource({ ...values, from: values.from });
    if (values.list) {
      const stored = await list(source);
      for (const { name, time, restored, verified } of stored) {
        const partly = restored ? 'archive passed a restore test; VolumeSnapshot not tested' : 'not verified';
        print(`${name}  ${time}  ${verified ? 'verified' : partly}`);
      }
      if (stored.length === 0) print(`${source.where} contains no backups.`);
      return stored.length === 0 ? 1 : 0;
    }
    if (requested === undefined || values.identity === undefined)
      throw new Error('BACKUP and --identity FILE are required. See kubectl quorum restore --help');
    if (values.apply && values.to !== undefined)
      throw new Error('--to and --apply cannot be combined. Run the command once for each');
    if (selectedIds.length > 0 && !values.apply) throw new Error('OBJECT needs --apply');
    const name = await resolveBackupName(source, requested);
    const identities = readIdentities(values.identity);
    const objects: BackupObject[] = [];
    const write = values.to === undefined ? undefined : await writeTo(values.to);
    // Files extracted before an error cannot be trusted.
    const discard = (error: unknown): never => {
      if (values.to !== undefined) rmSync(values.to, { recursive: true });
      throw error;
    };
    const { manifest, index } = await readBackup(source, name, identities, ADVICE, async (file) => {
      if (write) await write(file);
      else if (file.path.startsWith('objects/'))
        objects.push(marked(JSON.parse((await bytes(file.body)).toString('utf8')), name));
    }).catch(discard);
    print(`Backup ${name} from ${manifest.time} is intact: ${index.length} files, ${manifest.contents.join(', ')}.`);
    if (manifest.snapshot) {
      const { name: snapshot, node, unopened } = manifest.snapshot;
      const doubt = unopened === undefined ? '' : ' (not covered by a restore test)';
      print(`Chain data of ${node}: VolumeSnapshot ${snapshot} in the cluster${doubt}.`);
    }
    const { chain } = manifest;
    // Skip chain data with --apply: restoring keys should not wait for a download of gigabytes.
    if (chain && !values.apply) {
      const into = values.to === undefined ? undefined : join(values.to, 'chain');
      await unpackChain(await openArchive(source, name, chain.file).catch(discard), chain, identities, into).catch(
        discard,
      );
      const where = into === undefined ? 'the archive is intact' : `extracted to geth data directory ${into}`;
      print(`Chain data of ${chain.node} at block ${chain.block}: ${where}.`);
    }
    if (values.to !== undefined && index.some(({ path }) => path === RESOURCES))
      for (const note of removeDefaultedAllow(join(values.to, RESOURCES))) print(note);
    if (values.to !== undefined)
      print(`Extracted to ${values.to}. The directory contains unencrypted keys. Delete it when you are done.`);
    if (values.apply && selectedIds.length === 0) for (const line of databaseAdvice(index)) print(line);
    if (values.apply) for (const created of await apply(objects, selectedIds, values)) print(`created ${created}`);
    return 0;
  },
});
