import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import type pg from 'pg';
import { PostgresClient } from '../../adapters/store/postgres-client.ts';
import { PostgresLogin } from '../../adapters/store/postgres-login.ts';
import type { Exec, Queries } from '../../adapters/store/store.ts';
import { loadDatabase } from './load.ts';

type Server = Omit<BackupConfig['databases'][number], 'name'>;

export function postgresClient(source: Server): pg.Client {
  return new PostgresClient(new PostgresLogin(source));
}

/** Loads a dump in one transaction, and returns the row counts by table. */
export async function loadPostgres(server: Server, lines: AsyncIterable<string>): Promise<Record<string, number>> {
  const client = postgresClient(server);
  await client.connect();
  try {
    await client.query('BEGIN');
    const query: Queries['query'] = async (sql: string, values: unknown[] = []) =>
      (await client.query(sql, values)).rows;
    const exec: Exec = (sql) => client.query(sql);
    const { rows } = await loadDatabase({ query }, lines, { exec });
    await client.query('COMMIT');
    return rows;
  } finally {
    // Closing the connection rolls back an uncommitted transaction.
    await client.end();
  }
}
