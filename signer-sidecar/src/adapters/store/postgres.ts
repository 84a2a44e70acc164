/** Connects in the background, and again after every loss. */
import type pg from 'pg';
import type { Logger } from 'pino';
import { Repeater } from '../../base/repeater.ts';
import { throwIfFenced } from './fence.ts';
import { LIST_INDEXES } from './list-indexes.ts';
import { buildIndexes, mayBuildIndexes, migrate, missingIndexes, SIGNING_INDEXES } from './migrate.ts';
import { PostgresClient } from './postgres-client.ts';
import { describeError, isConnectionLoss, isUnprepared, sqlState } from './postgres-errors.ts';
import { type PostgresConfig, PostgresLogin } from './postgres-login.ts';
import { type PoolName, PostgresPools } from './postgres-pools.ts';
import {
  CommitUnknownError,
  type ConnectionGuard,
  type Driver,
  type Exec,
  type Queries,
  StoreUnavailableError,
  type Transaction,
} from './store.ts';
import { assertWritable, DISK_FULL } from './writable.ts';

const LIST_INDEX_RETRY_MS = 10_000;

export interface PostgresOptions {
  /** Connection limit, not counting the two for `Transaction.apart`. */
  connections?: number;
  /** Interval of the health check, in milliseconds. */
  checkMs?: number;
  /** Client-side query timeout in milliseconds. The server cancels a statement after three quarters of it. */
  queryTimeoutMs?: number;
  guard?: ConnectionGuard | undefined;
}

export class PostgresStore implements Driver {
  readonly kind = 'postgres';
  readonly #login: PostgresLogin;
  readonly #pools: PostgresPools;
  readonly #log: Logger;
  readonly #repeater = new Repeater();
  readonly #waiting: { resolve: () => void; reject: (error: Error) => void }[] = [];
  readonly #guard: ConnectionGuard | undefined;
  #migrated: boolean;
  #ready = false;
  #full = false;
  #lastError: string | undefined;
  /** Whether to use prepared statements. Disabled once the server loses one. */
  #prepares = true;
  #builder: PostgresClient | undefined;
  #listIndexBuild: Repeater | undefined;

  constructor(config: PostgresConfig, log: Logger, options: PostgresOptions = {}) {
    const { connections = 8, checkMs = 2_000, queryTimeoutMs = 20_000 } = options;
    this.#guard = options.guard;
    this.#migrated = options.guard !== undefined;
    this.#log = log;
    this.#login = new PostgresLogin(config);
    const onLoss = (error: Error) => this.#lost(error);
    this.#pools = new PostgresPools({ login: this.#login, connections, queryTimeoutMs, log, onLoss });
    this.#repeater.start(() => this.#check(), checkMs);
  }

  ready(): boolean {
    return this.#ready;
  }

  lastError(): string | undefined {
    return this.#lastError;
  }

  whenReady(): Promise<void> {
    if (this.#ready) return Promise.resolve();
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  async query<Row extends object>(sql: string, parameters: unknown[] = [], name?: string): Promise<Row[]> {
    this.#assertMigrated();
    return this.#guarded('main', (client) => this.#alone(client).query(sql, parameters, name));
  }

  async transaction<T>(work: (queries: Transaction) => Promise<T>): Promise<T> {
    this.#assertMigrated();
    const apart: Queries['query'] = (sql, parameters, name) =>
      this.#guarded('apart', (client) => this.#alone(client).query(sql, parameters, name));
    return this.#guarded('main', (client) =>
      this.#inTransaction(client, ({ query }) => work({ query, apart: { query: apart } })),
    );
  }

  unguarded<T>(work: (queries: Queries, exec: Exec) => Promise<T>): Promise<T> {
    return this.#pools.use('main', (client) =>
      this.#inTransaction(client, (queries) => work(queries, (sql) => client.withoutTimeout(() => queries.query(sql)))),
    );
  }

  #guarded<T>(pool: PoolName, work: (client: PostgresClient) => Promise<T>): Promise<T> {
    return this.#pools.use(pool, async (client) => {
      await this.#guard?.(client, this.#alone(client));
      return work(client);
    });
  }

  /** Runs each statement as its own transaction. */
  #alone(client: PostgresClient): Queries {
    return {
      query: <Row extends object>(sql: string, parameters?: unknown[], name?: string) =>
        client.runAlone<Row>(this.#statement(client, sql, parameters, name)).catch(this.#fail),
    };
  }

  readonly #unguardedQuery: Queries['query'] = (sql, parameters) =>
    this.#pools.use('main', (client) => this.#alone(client).query(sql, parameters));

  #statement(client: PostgresClient, text: string, values: unknown[] = [], name?: string): pg.QueryConfig {
    return name === undefined || client.pooled || !this.#prepares ? { text, values } : { name, text, values };
  }

  async #inTransaction<T>(client: PostgresClient, work: (queries: Queries) => Promise<T>): Promise<T> {
    const query = <Row extends object>(sql: string, parameters?: unknown[], name?: string) =>
      client.run<Row>(this.#statement(client, sql, parameters, name)).catch(this.#fail);
    await client.begin().catch(this.#fail);
    let result: T;
    try {
      result = await work({ query });
    } catch (error) {
      await client.run({ text: 'ROLLBACK' }).catch(() => client.destroy());
      throw error;
    }
    await client.run({ text: 'COMMIT' }).catch((error: Error) => {
      if (!isConnectionLoss(error)) this.#fail(error);
      this.#lost(error);
      throw new CommitUnknownError('COMMIT was not confirmed', { cause: error });
    });
    return result;
  }

  async #check(): Promise<void> {
    try {
      const wasFull = this.#full;
      if (this.#migrated) await assertWritable({ query: this.#unguardedQuery }, wasFull);
      else await this.#migrate();
      if (this.#full === wasFull) this.#up();
    } catch (error) {
      // #fail and the pools have recorded a StoreUnavailableError already.
      if (!(error instanceof StoreUnavailableError)) this.#lost(error as Error);
    }
  }

  async #migrate(): Promise<void> {
    const applied = await this.unguarded((queries, exec) => migrate(queries, exec, true));
    if (applied.length > 0) this.#log.info({ applied }, 'database migrated');
    await this.buildIndexes();
    this.#migrated = true;
  }

  async buildIndexes(): Promise<void> {
    await this.#build(SIGNING_INDEXES, (indexes) => {
      this.#lastError = 'indexes are being built';
      this.#log.info({ indexes }, 'building indexes; signing starts when they are ready');
    });
    if (this.#listIndexBuild !== undefined || this.#repeater.stopped) return;
    this.#listIndexBuild = new Repeater();
    this.#listIndexBuild.start(() => this.#buildListIndexes(), LIST_INDEX_RETRY_MS);
  }

  async #buildListIndexes(): Promise<void> {
    try {
      await this.#build(LIST_INDEXES, (indexes) =>
        this.#log.info({ indexes }, 'building indexes; lists are slow until they are ready'),
      );
      void this.#listIndexBuild!.stop();
    } catch (error) {
      this.#log.info({ reason: describeError(error as Error) }, 'the indexes of lists are not ready');
    }
  }

  async #build(indexes: typeof LIST_INDEXES, onStart: (missing: string[]) => void): Promise<void> {
    const query = this.#unguardedQuery;
    const missing = (await missingIndexes({ query }, indexes)).map(({ name }) => name);
    if (missing.length === 0) return;
    // This transaction holds the lock until all are built. It stays idle, because a build waits for transactions that
    // read or write.
    await this.unguarded(async (held) => {
      await held.query('SET LOCAL idle_in_transaction_session_timeout = 0');
      if (!(await mayBuildIndexes(held))) throw new Error('another gateway is building indexes');
      onStart(missing);
      await this.#withoutLimits((client) => buildIndexes({ query }, (sql) => client.query(sql), indexes, true));
    });
  }

  async #withoutLimits(work: (client: pg.Client) => Promise<void>): Promise<void> {
    const client = new PostgresClient(this.#login);
    this.#builder = client;
    try {
      await client.connect();
      // Lifts a timeout set on the role or database. Behind a pooler this has no effect, because index builds cannot
      // run in a transaction.
      await client.setUp({ statement_timeout: 0 });
      await work(client);
    } finally {
      await client.end();
    }
  }

  #up(): void {
    if (!this.#ready) this.#log.info('database connected');
    this.#ready = true;
    this.#full = false;
    this.#lastError = undefined;
    for (const { resolve } of this.#waiting.splice(0)) resolve();
  }

  #lost(error: Error): void {
    const message = describeError(error);
    if (this.#ready || this.#lastError !== message) this.#log.warn({ reason: message }, 'database not available');
    this.#ready = false;
    this.#full ||= sqlState(error) === DISK_FULL;
    this.#lastError = message;
  }

  #assertMigrated(): void {
    if (!this.#migrated) throw new StoreUnavailableError(this.#lastError ?? 'the database is not connected yet');
  }

  readonly #fail = (error: Error): never => {
    throwIfFenced(error);
    if (isUnprepared(error)) {
      this.#prepares = false;
      this.#log.warn('the database lost a prepared statement; prepared statements are now disabled');
      throw new StoreUnavailableError('a prepared statement was lost', { cause: error });
    }
    if (!isConnectionLoss(error) && sqlState(error) !== DISK_FULL) throw error;
    this.#lost(error);
    throw new StoreUnavailableError(describeError(error), { cause: error });
  };

  async close(): Promise<void> {
    void this.#repeater.stop();
    void this.#listIndexBuild?.stop();
    for (const { reject } of this.#waiting.splice(0))
      reject(new StoreUnavailableError('the database connection was closed'));
    this.#builder?.destroy();
    await this.#pools.close();
  }
}
