/** `load-database --config F`: loads a backup's dump into an empty Postgres or embedded database. */
import { createReadStream, readFileSync } from 'node:fs';
import { databaseSchema } from '@quorum-operator/common/contracts/gateway-config.ts';
import { z } from 'zod';
import { openPglite } from '../adapters/store/pglite.ts';
import type { Exec, Queries } from '../adapters/store/store.ts';
import { createLogger } from '../base/log.ts';
import { linesOf } from '../features/backup/lines.ts';
import { loadDatabase } from '../features/backup/load.ts';
import { loadPostgres } from '../features/backup/postgres.ts';

const file = z.string().startsWith('/');

const schema = z.strictObject({
  /** The reassembled dump: `databases/….ndjson` in the output of `kubectl quorum restore --to`. */
  dump: file,
  database: databaseSchema,
});

/**
 * Loads the dump in one transaction and returns the row counts by table.
 * @throws Error if the dump is incomplete or the database is not empty
 */
export async function runLoadDatabase(configFile: string): Promise<Record<string, number>> {
  const { dump, database } = schema.parse(JSON.parse(readFileSync(configFile, 'utf8')));
  const lines = linesOf(createReadStream(dump));
  const rows =
    database.kind === 'embedded' ? await embedded(database.directory, lines) : await loadPostgres(database, lines);
  createLogger('info', 'load-database').info({ rows }, 'database loaded');
  return rows;
}

async function embedded(directory: string, lines: AsyncIterable<string>): Promise<Record<string, number>> {
  const database = await openPglite(directory);
  try {
    return await database.transaction(async (tx) => {
      const query: Queries['query'] = async <Row>(sql: string, values: unknown[] = []) =>
        (await tx.query<Row>(sql, values)).rows;
      const exec: Exec = (sql) => tx.exec(sql);
      return (await loadDatabase({ query }, lines, { exec })).rows;
    });
  } finally {
    await database.close();
  }
}
