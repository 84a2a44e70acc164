/** Sends a signer's dump from a stored backup to a gateway, which loads it into its empty database. */
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { SignerLoadConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { LOAD_DATABASE_PATH } from '@quorum-operator/common/contracts/signer-database.ts';
import { SIGNER_DUMP } from '@quorum-operator/common/formats/backup/archive.ts';
import type { Destination } from '@quorum-operator/common/formats/backup/destination.ts';
import type { Manifest } from '@quorum-operator/common/formats/backup/manifest.ts';
import { request } from 'undici';
import { addressesOf } from '../unsealing/gateways.ts';
import { agentOf, atAddress } from './sources.ts';
import { findDatabase, NAME_A_BACKUP, OLDER_BACKUP, type StoredDatabase } from './stored-database.ts';

const CLOSE_FIRST = `Put the former spec.database (or the former node's signerRef) back, close the database and take a backup. Or ${NAME_A_BACKUP}, which loses everything recorded after that backup`;

/** Explains a gateway's refusal of the dump itself. Returns undefined if another gateway may accept the dump. */
function refusal(reason: string | undefined, message: string | undefined): string | undefined {
  if (reason === 'not_closed') return `it was not taken from the closed database. ${CLOSE_FIRST}`;
  if (reason === 'other_signer')
    return `it has none of this signer's accounts. Check spec.database.restore.backupRef, or ${NAME_A_BACKUP}. See docs/runbooks/BackupLoadFailed.md`;
  return reason === 'invalid_dump' ? `${message}. ${OLDER_BACKUP}` : undefined;
}

/**
 * @returns the backup that was loaded
 * @throws Error with the cause and a remedy; the database is then unchanged
 */
export async function sendDump(
  config: SignerLoadConfig,
  destination: Destination,
): Promise<Pick<Manifest, 'name' | 'time'>> {
  const { signer, closed } = config;
  const dump = await findDatabase(config, destination, {
    description: `the database of HsmSigner ${signer.name}`,
    content: 'SignerDatabase',
    matches: (path) => SIGNER_DUMP.exec(path)?.[1] === signer.name,
    // A move needs no restore test, because the gateway accepts only the dump of the closed database.
    ...(closed === undefined ? {} : { untested: true, advice: CLOSE_FIRST }),
  });
  const { name, time } = dump.backup;
  // During a rollout, some gateways still use the former database.
  const failures: string[] = [];
  for (const address of await addressesOf(signer.url, failures)) {
    const response = await put(config, address, dump);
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

/** Streams a dump to one gateway. Returns the response, or the connection error without a status. */
async function put(
  { signer, closed }: SignerLoadConfig,
  address: string,
  dump: StoredDatabase,
): Promise<{ status?: number; text: string }> {
  const url = atAddress(new URL(LOAD_DATABASE_PATH, signer.url), address);
  if (closed !== undefined) url.searchParams.set('closed', closed);
  const dispatcher = agentOf(signer);
  const headers = { 'content-type': 'application/x-ndjson' };
  try {
    return await dump.read((body) =>
      request(url, { method: 'PUT', headers, body, dispatcher })
        .then(async ({ statusCode, body: reply }) => ({ status: statusCode, text: await reply.text() }))
        .catch((error: unknown) => ({ text: messageOf(error) })),
    );
  } finally {
    await dispatcher.destroy();
  }
}
