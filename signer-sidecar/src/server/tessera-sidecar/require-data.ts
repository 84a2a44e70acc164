/** Keeps a Tessera that has run before from initializing an empty database, when no identity is on record to reveal it. */
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { DATABASE_EMPTY, type TesseraKeysConfig } from '@quorum-operator/common/contracts/tessera-keys-config.ts';
import { postgresClient } from '../../features/backup/postgres.ts';
import { Expectation } from '../../features/database/expectation.ts';
import { databaseFileName } from './database-file.ts';

type Config = NonNullable<TesseraKeysConfig['database']>;

/**
 * Must run before Tessera starts, because Tessera creates its file and its tables.
 * @throws Error that starts with DATABASE_EMPTY, or says why the database cannot be checked
 */
export async function requireData({ expectedFile, place }: Config): Promise<void> {
  const { id, create } = new Expectation(expectedFile).read();
  if (id !== undefined || create) return;
  const isEmpty = await lacksTables(place).catch((cause: unknown) => {
    throw new Error(`cannot check whether the database is empty: ${messageOf(cause)}`, { cause });
  });
  if (isEmpty) throw new Error(`${DATABASE_EMPTY}: this TesseraNode has run before, but its database is empty`);
}

async function lacksTables(place: Config['place']): Promise<boolean> {
  if ('directory' in place) return (await databaseFileName(place.directory)) === undefined;
  const client = postgresClient(place);
  await client.connect();
  try {
    const { rows } = await client.query("SELECT to_regclass('encrypted_transaction') IS NULL AS missing");
    return rows[0].missing;
  } finally {
    await client.end();
  }
}
