import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import type pg from 'pg';
import { PostgresClient } from '../../adapters/store/postgres-client.ts';
import { PostgresLogin } from '../../adapters/store/postgres-login.ts';

export function postgresClient(source: Omit<BackupConfig['databases'][number], 'name'>): pg.Client {
  return new PostgresClient(new PostgresLogin(source));
}
