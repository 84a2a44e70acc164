/** Postgres over TLS (verify-full, client certificate). Connects in the background and again after every loss. */
import pg from 'pg';
import type { Logger } from 'pino';
import { buildIndexes, mayBuildIndexes, migrate, missingIndexes } from './migrate.ts';
import { LOOKS, type PostgresConfig, serverOf, type WatchedClient, watchedClient } from './postgres-client.ts';
import { CommitUnknownError, type Queries, type Store, StoreUnavailableError, type Transaction } from './store.ts';
import { assertWritable, DISK_FULL } from './writable.ts';

/** Connections for what transactions commit apart. */
const APART = 2;

export interface PostgresOptions {
  /** Connections of this sidecar at most, beside two for what transactions commit apart. */
  connections?: number;
  /** How often an idle or lost database is looked at, milliseconds. */
  checkMs?: number;
  /** After how long a server that does not answer a query is given up, milliseconds; it gives up a query itself after three quarters of that. */
  answerMs?: number;
}

export class PostgresStore implements Store {
  readonly kind = 'postgres';
  readonly #pool: pg.Pool;
  /** Of its own, since all others may be in transactions that wait for this. */
  readonly #apart: pg.Pool;
  readonly #config: PostgresConfig;
  readonly #log: Logger;
  readonly #checkMs: number;
  readonly #waiting: { resolve: () => void; reject: (error: Error) => void }[] = [];
  #migrated = false;
  #ready = false;
  #full = false;
  #lastError: string | undefined;
  #closed = false;
  /** Until the server shows that it does not keep them. */
  #prepares = true;
  #timer: NodeJS.Timeout | undefined;
  #builder: pg.Client | undefined;
  readonly #clients = new Set<WatchedClient>();
  readonly #watch: NodeJS.Timeout;

  constructor(config: PostgresConfig, log: Logger, options: PostgresOptions = {}) {
    this.#log = log;
    this.#checkMs = options.checkMs ?? 2_000;
    const answerMs = options.answerMs ?? 20_000;
    this.#config = config;
    this.#pool = this.#connections(options.connections ?? 8, answerMs);
    this.#apart = this.#connections(APART, answerMs);
    const lookMs = answerMs / LOOKS;
    this.#watch = setInterval(() => {
      for (const client of this.#clients) client.look();
    }, lookMs).unref();
    void this.#check();
  }

  #connections(max: number, answerMs: number): pg.Pool {
    const pool = new pg.Pool({
      ...serverOf(this.#config),
      Client: watchedClient(this.#config),
      max,
      idleTimeoutMillis: 60_000,
      // a sidecar that hangs with an account's row locked must not stop the others for good
      statement_timeout: (answerMs * 3) / 4,
      idle_in_transaction_session_timeout: 15_000,
    });
    pool.on('error', (error) => this.#lost(error));
    pool.on('connect', (client) => this.#clients.add(client as unknown as WatchedClient));
    pool.on('remove', (client) => this.#clients.delete(client as unknown as WatchedClient));
    return pool;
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
    return this.#ask(this.#pool, sql, parameters, name);
  }

  async transaction<T>(work: (queries: Transaction) => Promise<T>): Promise<T> {
    this.#assertMigrated();
    const apart: Queries['query'] = (sql, parameters = [], name) => this.#ask(this.#apart, sql, parameters, name);
    return this.#inTransaction(({ query }) => work({ query, apart: { query: apart } }));
  }

  async #ask<Row extends object>(
    connections: pg.Pool | pg.PoolClient,
    sql: string,
    parameters: unknown[],
    name: string | undefined,
  ): Promise<Row[]> {
    try {
      return (await connections.query<Row>(this.#statement(sql, parameters, name))).rows;
    } catch (error) {
      throw this.#explain(error);
    }
  }

  #statement(text: string, values: unknown[], name: string | undefined): pg.QueryConfig {
    return name === undefined || !this.#prepares ? { text, values } : { name, text, values };
  }

  async #inTransaction<T>(work: (queries: Queries, client: pg.PoolClient) => Promise<T>): Promise<T> {
    let client: pg.PoolClient;
    try {
      client = await this.#pool.connect();
    } catch (error) {
      throw this.#explain(error);
    }
    let broken: Error | undefined;
    const onError = (error: Error) => {
      broken = error;
    };
    client.on('error', onError);
    try {
      return await this.#run(client, work);
    } catch (error) {
      if (error instanceof CommitUnknownError || error instanceof StoreUnavailableError) broken ??= error;
      throw error;
    } finally {
      client.removeListener('error', onError);
      client.release(broken);
    }
  }

  async #run<T>(client: pg.PoolClient, work: (queries: Queries, client: pg.PoolClient) => Promise<T>): Promise<T> {
    const query: Queries['query'] = (sql, parameters = [], name) => this.#ask(client, sql, parameters, name);
    await query('BEGIN');
    let result: T;
    try {
      result = await work({ query }, client);
    } catch (error) {
      await client.query('ROLLBACK').catch(() => undefined);
      throw error;
    }
    try {
      await client.query('COMMIT');
    } catch (error) {
      if (isConnectionLoss(error)) {
        this.#lost(error as Error);
        throw new CommitUnknownError('the connection was lost at COMMIT', { cause: error });
      }
      throw this.#explain(error);
    }
    return result;
  }

  async #check(): Promise<void> {
    if (this.#closed) return;
    try {
      const wasFull = this.#full;
      if (this.#migrated) await assertWritable(this.#pool, wasFull);
      else await this.#migrate();
      if (this.#full === wasFull) this.#up();
    } catch (error) {
      this.#lost(error as Error);
    }
    if (!this.#closed) this.#timer = setTimeout(() => void this.#check(), this.#checkMs).unref();
  }

  async #migrate(): Promise<void> {
    const applied = await this.#inTransaction((queries, client) => migrate(queries, (sql) => client.query(sql), true));
    if (applied.length > 0) this.#log.info({ applied }, 'database migrated');
    await this.#buildIndexes();
    this.#migrated = true;
  }

  /** Sidecars of the version before go on meanwhile. */
  async #buildIndexes(): Promise<void> {
    const query: Queries['query'] = (sql, parameters = []) => this.#ask(this.#pool, sql, parameters, undefined);
    const missing = (await missingIndexes({ query })).map(({ name }) => name);
    if (missing.length === 0) return;
    // open until all are built, and idle: building waits for transactions that read or write, not for this one
    await this.#inTransaction(async (held) => {
      await held.query('SET LOCAL idle_in_transaction_session_timeout = 0');
      if (!(await mayBuildIndexes(held))) throw new Error('another sidecar builds indexes');
      this.#lastError = 'indexes are being built';
      this.#log.info({ indexes: missing }, 'building indexes; signing begins when they are there');
      await this.#withoutLimits((client) => buildIndexes({ query }, (sql) => client.query(sql), true));
    });
  }

  /** On a connection of its own, on which a query may take minutes. */
  async #withoutLimits(work: (client: pg.Client) => Promise<void>): Promise<void> {
    const client = new (watchedClient(this.#config))(serverOf(this.#config));
    this.#builder = client;
    // its query is told, too
    client.on('error', () => undefined);
    try {
      await client.connect();
      // the role or the database may have one
      await client.query('SET statement_timeout = 0');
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
    const message = describe(error);
    if (this.#ready || this.#lastError !== message) this.#log.warn({ reason: message }, 'database not available');
    this.#ready = false;
    this.#full ||= (error as { code?: unknown }).code === DISK_FULL;
    this.#lastError = message;
  }

  #assertMigrated(): void {
    if (!this.#migrated) throw new StoreUnavailableError(this.#lastError ?? 'the database is not connected yet');
  }

  #explain(error: unknown): unknown {
    if (isUnprepared(error)) {
      this.#prepares = false;
      this.#log.warn(
        'the database forgets prepared statements, as behind a pooler: each statement is planned anew from now on',
      );
      return new StoreUnavailableError('a prepared statement was lost', { cause: error });
    }
    if (!isConnectionLoss(error) && (error as { code?: unknown }).code !== DISK_FULL) return error;
    this.#lost(error as Error);
    return new StoreUnavailableError(describe(error as Error), { cause: error });
  }

  async close(): Promise<void> {
    this.#closed = true;
    clearTimeout(this.#timer);
    clearInterval(this.#watch);
    for (const { reject } of this.#waiting.splice(0)) reject(new StoreUnavailableError('the store was closed'));
    await Promise.all([this.#pool.end(), this.#apart.end(), this.#builder?.end()]);
  }
}

/** A pooler that gives each transaction another connection loses prepared statements, or has those of others. */
function isUnprepared(error: unknown): boolean {
  const code = (error as { code?: unknown }).code;
  return code === '26000' || code === '42P05';
}

/** SQLSTATE classes that mean "the server went away or is not there yet", and errors below SQL. */
function isConnectionLoss(error: unknown): boolean {
  const code = (error as { code?: unknown }).code;
  if (typeof code === 'string' && /^[0-9A-Z]{5}$/.test(code)) {
    return code.startsWith('08') || code.startsWith('57P') || code === '53300' || code === '25P03' || code === '25006';
  }
  return !(error instanceof pg.DatabaseError) && error instanceof Error;
}

function describe(error: Error): string {
  const { code } = error as NodeJS.ErrnoException;
  const first = error instanceof AggregateError ? (error.errors[0] as Error | undefined)?.message : error.message;
  return code === undefined ? (first ?? error.name) : `${code}: ${first}`;
}
