import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Logger } from 'pino';
import { EmbeddedStore } from './embedded.ts';
import { PostgresStore } from './postgres.ts';
import type { ConnectionGuard, Driver } from './store.ts';

/** Starts opening the database and returns immediately. See `Store.ready`. */
export function openStore(config: DatabaseConfig, log: Logger, guard?: ConnectionGuard): Driver {
  if (config.kind === 'postgres') return new PostgresStore(config, log, { guard });
  return new EmbeddedStore(config.directory, log, { migrates: guard === undefined });
}
