import { readFileSync } from 'node:fs';
import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import pg from 'pg';

/** A connection with verify-full, by client certificate or password; not opened yet. */
export function postgresClient(source: Omit<BackupConfig['databases'][number], 'name'>): pg.Client {
  const { host, port, database, user, caFile, certFile, keyFile, passwordFile } = source;
  const read = (file: string) => readFileSync(file, 'utf8');
  return new pg.Client({
    host,
    port,
    database,
    user,
    ...(passwordFile === undefined ? {} : { password: read(passwordFile).trim() }),
    ssl: {
      // what the certificate must carry, also where it is an address
      host,
      rejectUnauthorized: true,
      ca: read(caFile),
      ...(certFile === undefined || keyFile === undefined ? {} : { cert: read(certFile), key: read(keyFile) }),
    } as object,
    connectionTimeoutMillis: 10_000,
  });
}
