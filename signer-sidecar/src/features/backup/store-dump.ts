import { promisify } from 'node:util';
import { gunzipSync, gzip } from 'node:zlib';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { type Store, StoreUnavailableError } from '../../adapters/store/store.ts';
import { STALL_MS } from '../../base/streamed-response.ts';
import type { SignerDatabase } from '../database/signer-database.ts';
import { BEGIN_DUMP, dumpDatabase } from './dump.ts';
import { loadDatabase, NotEmptyError } from './load.ts';

const compress = promisify(gzip);

const MAX_PACKED_BYTES = 32 * 2 ** 20;

/**
 * Dumps a consistent snapshot of the signer's database. The embedded database has one connection, so its dump is first
 * compressed into memory. Signing then waits for a slow reader only if the dump exceeds `maxPackedBytes`.
 * @param write receives lines, including newlines, and is awaited
 */
export async function dumpStore(
  store: Store,
  write: (lines: string) => unknown,
  maxPackedBytes = MAX_PACKED_BYTES,
): Promise<void> {
  if (store.kind === 'postgres') {
    await store.transaction(async (queries) => {
      await queries.query(BEGIN_DUMP);
      await dumpDatabase(queries, 'signer', write);
    });
    return;
  }
  const packed: Buffer[] = [];
  let packedBytes = 0;
  const drainTo = async (bytes: number): Promise<void> => {
    while (packedBytes > bytes) {
      const oldest = packed.shift()!;
      packedBytes -= oldest.buffer.byteLength;
      await write(gunzipSync(oldest).toString('utf8'));
    }
  };
  await store.transaction((queries) =>
    dumpDatabase(queries, 'signer', async (lines) => {
      const piece = await compress(lines, { level: 1 });
      packed.push(piece);
      packedBytes += piece.buffer.byteLength;
      await drainTo(maxPackedBytes);
    }),
  );
  await drainTo(0);
}

/** Rolls a load back. */
export class LoadRefusal extends Error {
  override name = 'LoadRefusal';
  readonly reason: 'not_empty' | 'not_closed' | 'other_signer' | 'invalid_dump';

  constructor(reason: LoadRefusal['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}

const NOT_EMPTY = 'the database is not empty, and a load never overwrites data';

/**
 * Loads a dump into the gateway's database, in one transaction.
 * @param closed accepts only a dump that was taken after the database with this id was closed
 * @returns the row count per table
 * @throws LoadRefusal, or an error of the store
 */
export async function loadStore(
  database: SignerDatabase,
  lines: AsyncIterable<string>,
  closed?: string,
): Promise<Record<string, number>> {
  const rows = await database.loadIfEmpty(async (queries, exec, isOwn) => {
    await exec(
      `SET LOCAL idle_in_transaction_session_timeout = ${database.store.kind === 'postgres' ? 2 * STALL_MS : 0}`,
    );
    const options = { exec, signerOnly: true };
    const { rows, source } = await loadDatabase(queries, lines, options).catch(throwRefusal);
    if (!(await isOwn()))
      throw new LoadRefusal(
        'other_signer',
        "the dump has none of this signer's accounts. Choose a backup of this signer",
      );
    if (closed !== undefined && !(source?.id === closed && source.closed))
      throw new LoadRefusal(
        'not_closed',
        `the dump was not taken after database ${closed} was closed, so it may lack the newest changes. Close that database, then take another backup`,
      );
    return rows;
  });
  if (rows === undefined) throw new LoadRefusal('not_empty', NOT_EMPTY);
  return rows;
}

function throwRefusal(error: unknown): never {
  // Another load has committed first.
  if (error instanceof NotEmptyError) throw new LoadRefusal('not_empty', NOT_EMPTY);
  const { code } = error as { code?: string };
  // Only errors about values, constraints and columns are the dump's fault.
  if (error instanceof StoreUnavailableError || (code !== undefined && !/^(2[23]|42(601|703))/.test(code))) throw error;
  // The server's own message can quote a row, which can hold sealed credentials.
  const message = code === undefined ? messageOf(error) : `the database refused a row of the dump (SQLSTATE ${code})`;
  throw new LoadRefusal('invalid_dump', message);
}
