/** Sends a signer's dump from a stored backup to a gateway, which loads it into its empty database. */
import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { LoadConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { LOAD_DATABASE_PATH } from '@quorum-operator/common/contracts/signer-database.ts';
import { SIGNER_DUMP } from '@quorum-operator/common/formats/backup/archive.ts';
import { type Destination, list, listable, readManifest } from '@quorum-operator/common/formats/backup/destination.ts';
import { BackupError } from '@quorum-operator/common/formats/backup/failure.ts';
import type { Manifest } from '@quorum-operator/common/formats/backup/manifest.ts';
import { readBackup, readIdentities } from '@quorum-operator/common/formats/backup/read.ts';
import { request } from 'undici';
import { addressesOf } from '../unsealing/gateways.ts';
import { agentOf } from './sources.ts';

const NAME_A_BACKUP = 'name a backup in spec.database.restore.backup';

const OLDER_BACKUP = `To use an older backup, which loses everything recorded after it, ${NAME_A_BACKUP}`;
const CLOSE_FIRST = `Put the former spec.database (or the former node's signerRef) back, close the database and take a backup. Or ${NAME_A_BACKUP}, which loses everything recorded after that backup`;

/** Explains a gateway's refusal of the dump itself. Returns undefined if another gateway may accept the dump. */
function refusal(reason: string | undefined, message: string | undefined): string | undefined {
  if (reason === 'not_closed') return `it was not taken from the closed database. ${CLOSE_FIRST}`;
  if (reason === 'other_signer')
    return `it has none of this signer's accounts. Check spec.database.restore.backupRef, or ${NAME_A_BACKUP}. See docs/runbooks/BackupLoadFailed.md`;
  return reason === 'invalid_dump' ? `${message}. ${OLDER_BACKUP}` : undefined;
}

/** Verifies a whole backup, and writes the signer's dump to `output`. Returns false if the backup has no such dump. */
type ReadDump = (backup: string, output?: PassThrough) => Promise<boolean>;

/**
 * @returns the backup that was loaded
 * @throws Error with the cause and a remedy; the database is then unchanged
 */
export async function sendDump(config: LoadConfig, destination: Destination): Promise<Pick<Manifest, 'name' | 'time'>> {
  const readDump = dumpReader(config, destination);
  const { name, time } = await findBackup(config, destination, readDump);
  // During a rollout, some gateways still use the former database.
  const failures: string[] = [];
  for (const address of await addressesOf(config.signer.url, failures)) {
    const response = await put(config, address, (body) => readDump(name, body));
    if (response.status === 200) return { name, time };
    const { reason, message, error } = (parseJson(response.text) ?? {}) as Record<string, string | undefined>;
    const refused = refusal(reason, message);
    if (refused) throw new Error(`the gateway refused backup ${name} (${reason}): ${refused}`);
    const why = reason === 'not_empty' ? 'its database is not empty' : (message ?? error ?? response.text);
    failures.push(`${address}: ${why.slice(0, 300)}`);
  }
  throw new Error(
    `no gateway accepted backup ${name} (${failures.slice(0, 4).join('; ')}). Check that the signer's gateways run, and that spec.database names an empty database`,
  );
}

function dumpReader({ identity, signer }: LoadConfig, destination: Destination): ReadDump {
  const identities = readIdentities(identity.file, `Secret ${identity.secret}`);
  const advice = { identity: `Recreate Secret ${identity.secret} with`, damaged: OLDER_BACKUP };
  return async (backup, output) => {
    let found = false;
    await readBackup(destination, backup, identities, advice, async ({ path, body }) => {
      if (SIGNER_DUMP.exec(path)?.[1] !== signer.name) return;
      found = true;
      if (output) await pipeline(body, output, { end: false });
    });
    return found;
  };
}

/** Never skips a backup that cannot be read, because an older one would lose data without the user's consent. */
async function findBackup(config: LoadConfig, destination: Destination, readDump: ReadDump): Promise<Manifest> {
  const { backup, signer, closed } = config;
  const database = `the database of HsmSigner ${signer.name}`;
  if (backup !== undefined) {
    const advice = 'Correct spec.database.restore.backup; kubectl quorum restore --list prints the names';
    const manifest = await readManifest(destination, backup).catch((cause: unknown) => {
      throw cause instanceof BackupError ? cause : new Error(`${messageOf(cause)}. ${advice}`, { cause });
    });
    if (await readDump(backup)) return manifest;
    throw new Error(`backup ${backup} does not contain ${database}. ${advice}`);
  }
  const { view, denied } = await listable(destination, config.known);
  for (const { name, restored, restoreTest } of await list(view)) {
    // A move needs no restore test, because the gateway accepts only the dump of the closed database.
    if (!restored && (restoreTest !== false || closed === undefined)) continue;
    const manifest = await readManifest(destination, name);
    if (manifest.contents.includes('SignerDatabase') && (await readDump(name))) return manifest;
  }
  if (denied) throw new Error(`${denied.message}. Allow the credentials to list the bucket, or ${NAME_A_BACKUP}`);
  const advice =
    closed === undefined
      ? `Give the QuorumBackup the name and destination that it had when it took the backups, or ${NAME_A_BACKUP}`
      : CLOSE_FIRST;
  throw new Error(`${destination.where} has no backup that contains ${database} and passed a restore test. ${advice}`);
}

/**
 * Streams a dump to one gateway. The body ends only after `write` has verified the archive, so a gateway cannot commit
 * a damaged dump.
 * @returns the response, or the connection error without a status
 * @throws errors of `write`
 */
async function put(
  { signer, closed }: LoadConfig,
  address: string,
  write: (body: PassThrough) => Promise<unknown>,
): Promise<{ status?: number; text: string }> {
  const url = new URL(LOAD_DATABASE_PATH, signer.url);
  url.hostname = address.includes(':') ? `[${address}]` : address;
  if (closed !== undefined) url.searchParams.set('closed', closed);
  const dispatcher = agentOf(signer);
  // Each piece of the dump adds listeners.
  const body = new PassThrough().setMaxListeners(0);
  const headers = { 'content-type': 'application/x-ndjson' };
  const response = request(url, { method: 'PUT', headers, body, dispatcher })
    .then(async ({ statusCode, body: reply }) => ({ status: statusCode, text: await reply.text() }))
    .catch((error: unknown) => ({ text: messageOf(error) }));
  // A request that has ended destroys its body, which is not a fault of the archive.
  const written = write(body).then(
    () => void body.end(),
    (error: unknown) => {
      if (!body.destroyed) throw error;
    },
  );
  try {
    return await Promise.race([response, written.then(() => response)]);
  } finally {
    await dispatcher.destroy();
    body.destroy();
  }
}
