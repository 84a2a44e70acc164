import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Logger } from 'pino';
import { EmbeddedStore } from './embedded.ts';
import { PostgresStore } from './postgres.ts';
import type { Store } from './store.ts';

/** Starts opening the database and returns immediately. See `Store.ready`. */
export function openStore(config: DatabaseConfig, log: Logger): Store {
  return config.kind === 'postgres' ? new PostgresStore(config, log) : new EmbeddedStore(config.directory, log);
}
