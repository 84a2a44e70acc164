/** PGlite: in-process Postgres with its files on the node's volume. Supports only a single signing node. */
import type { PGlite } from '@electric-sql/pglite';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { Logger } from 'pino';
import { paced } from '../../base/paced.ts';
import { throwIfFenced } from './fence.ts';
import { migrate } from './migrate.ts';
import { openPglite } from './pglite.ts';
import { TableStatistics } from './statistics.ts';
import { type Driver, type Exec, type Queries, StoreUnavailableError, type Transaction } from './store.ts';

const WAL_CHECK_MS = 10_000;
const MAX_WAL_BYTES = 32 * 2 ** 20;

export class EmbeddedStore implements Driver {
  readonly kind = 'embedded';
  readonly #opened: Promise<PGlite>;
  readonly #walCheck: NodeJS.Timeout;
  readonly #statistics = new TableStatistics(this);
  #database: PGlite | undefined;
  #lastQuery: Promise<unknown> = Promise.resolve();
  #lastError: string | undefined = 'the embedded database is being opened';

  /** @param directory folder of the files, or `memory://` */
  constructor(directory: string, log: Logger, { migrates = true } = {}) {
    this.#opened = this.#open(directory, log, migrates);
    this.#opened.catch((error: unknown) => {
      this.#lastError = messageOf(error);
      log.error({ err: error, directory }, 'the embedded database cannot be opened');
    });
    this.#walCheck = setInterval(() => {
      if (this.ready()) this.#recycleWal().catch((err: unknown) => log.warn({ err }, 'the checkpoint failed'));
      if (this.ready()) this.#statistics.update().catch((err: unknown) => log.debug({ err }, 'ANALYZE failed'));
    }, WAL_CHECK_MS).unref();
  }

  /** PGlite has no checkpointer process, so its write-ahead log would grow until the volume is full. */
  async #recycleWal(): Promise<void> {
    const due = await this.query('SELECT FROM pg_control_checkpoint() WHERE pg_current_wal_lsn() - redo_lsn > $1', [
      MAX_WAL_BYTES,
    ]);
    if (due.length > 0 && this.ready()) await this.query('CHECKPOINT');
  }

  async #open(directory: string, log: Logger, migrates: boolean): Promise<PGlite> {
    const database = await openPglite(directory);
    exitAtPanic(database, directory, log);
    const applied = migrates ? await inTransaction(database, migrate) : undefined;
    log.info({ applied }, 'embedded database opened');
    this.#database = database;
    this.#lastError = undefined;
    return database;
  }

  ready(): boolean {
    return this.#database !== undefined;
  }

  lastError(): string | undefined {
    return this.#lastError;
  }

  async whenReady(): Promise<void> {
    await this.#opened;
  }

  async query<Row extends object>(sql: string, parameters: unknown[] = []): Promise<Row[]> {
    // In PGlite's own queue, concurrent queries would all run in one turn of the event loop.
    const rows = this.#lastQuery.then(() => run(() => this.#use().query<Row>(sql, parameters)));
    this.#lastQuery = Promise.allSettled([rows]).then(() => undefined);
    return rows;
  }

  async transaction<T>(work: (queries: Transaction) => Promise<T>): Promise<T> {
    return this.unguarded(({ query }, exec) => {
      const apart: Queries['query'] = async <Row extends object>(sql: string, parameters?: unknown[]) => {
        const rows = await query<Row>(sql, parameters);
        // No other query can interleave, because PGlite queues them until `work` has finished.
        await exec('COMMIT; BEGIN');
        return rows;
      };
      return work({ query, apart: { query: apart } });
    });
  }

  async unguarded<T>(work: (queries: Queries, exec: Exec) => Promise<T>): Promise<T> {
    return inTransaction(this.#use(), work);
  }

  /** `migrate` builds them all, because no other gateway writes meanwhile. */
  async buildIndexes(): Promise<void> {}

  #use(): PGlite {
    if (this.#database === undefined) throw new StoreUnavailableError(this.#lastError ?? 'the database is closed');
    return this.#database;
  }

  async close(): Promise<void> {
    clearInterval(this.#walCheck);
    await this.#opened.catch(() => undefined);
    const database = this.#database;
    this.#database = undefined;
    this.#lastError = 'the database is closed';
    await database?.close();
  }
}

/** PGlite's queries never yield to the event loop, so a request with many would block the probes and all other requests. */
async function run<Row>(query: () => Promise<{ rows: Row[] }>): Promise<Row[]> {
  return (await paced(query).catch(fail)).rows;
}

function fail(error: unknown): never {
  throwIfFenced(error);
  throw error;
}

function inTransaction<T>(database: PGlite, work: (queries: Queries, exec: Exec) => Promise<T>): Promise<T> {
  return database.transaction((tx) => {
    const query: Queries['query'] = async <Row>(sql: string, parameters: unknown[] = []) =>
      run(() => tx.query<Row>(sql, parameters));
    return work({ query }, (sql) => tx.exec(sql));
  });
}

/**
 * Exits the process on a Postgres PANIC, such as a checkpoint on a full disk, so that the restart recovers the
 * database. PGlite cannot exit by itself, and its next query would block the process forever.
 */
function exitAtPanic(database: PGlite, directory: string, log: Logger): void {
  const run = database.execProtocolStream.bind(database);
  database.execProtocolStream = async (...parameters) => {
    try {
      return await run(...parameters);
    } catch (error) {
      if ((error as { severity?: string }).severity === 'PANIC') {
        const todo =
          'the process exits and recovers the database on its next start. Check that the volume has free space';
        log.fatal({ err: error, directory }, `the embedded database failed, so ${todo}`);
        process.exit(1);
      }
      throw error;
    }
  };
}
