import pg from 'pg';
import { isLoginRefusal, SilenceError } from './postgres-errors.ts';
import type { PostgresLogin } from './postgres-login.ts';
import { SERVER } from './writable.ts';

/** Number of watchdog ticks after which a query times out. */
export const WATCHDOG_TICKS = 10;
export const CONNECT_MS = 5_000;

/** Server settings by name, in milliseconds. */
export type Timeouts = Readonly<Partial<Record<'statement_timeout' | 'idle_in_transaction_session_timeout', number>>>;

/**
 * A client whose query timeout is driven externally, by `tick`. pg's own `query_timeout` creates a timer per query, and
 * those timers keep finished requests in memory until the next full garbage collection. That caused half of the tail
 * latency.
 */
export class PostgresClient extends pg.Client {
  /**
   * Whether the connection goes through a pooler, where each transaction may get another server session and session
   * state is unusable. Set by `setUp`.
   */
  pooled = false;
  /** The server's start time, which changes after a failover. Set by `setUp`. */
  server: string | undefined;
  /** Whether the server got the application name, by which the fence knows a gateway. Set by `setUp`. */
  keepsName = true;
  readonly #name: string;
  readonly #login: PostgresLogin;
  readonly #password: string | undefined;
  #begin = 'BEGIN';
  #busy = false;
  #ticks = 0;
  #isWatched = true;
  #unreplicated = false;

  /** @throws Error when a certificate or password file cannot be read */
  constructor(login: PostgresLogin) {
    const options = login.options();
    super({ ...options, connectionTimeoutMillis: CONNECT_MS });
    this.#name = options.application_name!;
    this.#login = login;
    this.#password = options.password;
    this.once('connect', () => login.record(this.#password, 'accepted'));
    this.connection.on('errorMessage', (error) => {
      if (this.server === undefined && isLoginRefusal(error)) this.#login.record(this.#password, 'refused');
    });
    // The current or next query reports the error.
    this.on('error', () => undefined);
    this.on('drain', () => {
      this.#busy = false;
    });
    // When its wait for a synchronous standby is cancelled, Postgres reports the commit as successful and adds only a warning.
    this.on('notice', ({ routine, severity }) => {
      this.#unreplicated ||= routine === 'SyncRepWaitForLSN' && severity !== 'DEBUG';
    });
  }

  /**
   * Applies the timeouts, and detects a pooler by its process ID, which differs from the backend's. Turns JIT off,
   * because the planner overestimates lookups in large tables, and would compile a query for longer than it runs.
   */
  async setUp(timeouts: Timeouts): Promise<void> {
    const [row] = await this.run<{ pid: number; server: string; name: string }>({
      text: `SELECT pg_backend_pid() AS pid, ${SERVER} AS server, current_setting('application_name') AS name`,
    });
    this.keepsName = row!.name.startsWith(this.#name);
    this.pooled = row!.pid !== (this as unknown as { processID: number }).processID;
    const settings = ['jit = off', ...Object.entries(timeouts).map(([name, ms]) => `${name} = ${Math.round(ms)}`)].map(
      (setting) => `SET ${this.pooled ? 'LOCAL' : 'SESSION'} ${setting}`,
    );
    if (this.pooled) {
      this.#begin = ['BEGIN', ...settings].join('; ');
      (this as { pipeline: boolean }).pipeline = true;
    } else await this.run({ text: settings.join('; ') });
    this.server = row!.server;
  }

  async begin(): Promise<void> {
    await this.run({ text: this.#begin });
  }

  /** Also throws for a commit that a synchronous standby has not confirmed. */
  async run<Row extends object>(statement: pg.QueryConfig): Promise<Row[]> {
    this.#busy = true;
    this.#ticks = 0;
    const { rows } = await this.query<Row>(statement);
    if (this.#unreplicated) throw new Error('the commit was not confirmed by a synchronous standby');
    return rows;
  }

  /** Runs `work` without the query timeout. TCP keep-alive still detects a server that is gone. */
  async withoutTimeout<T>(work: () => Promise<T>): Promise<T> {
    this.#isWatched = false;
    try {
      return await work();
    } finally {
      this.#isWatched = true;
    }
  }

  /** Runs a statement as its own transaction, with the timeouts in force, in one round trip. */
  runAlone<Row extends object>(statement: pg.QueryConfig): Promise<Row[]> {
    return this.pooled ? this.#runWrapped(statement) : this.run(statement);
  }

  async #runWrapped<Row extends object>(statement: pg.QueryConfig): Promise<Row[]> {
    const all = [this.begin(), this.run<Row>(statement), this.run({ text: 'COMMIT' })] as const;
    // The connection is free only after the last response. After an error, COMMIT rolls back.
    await Promise.allSettled(all);
    return (await Promise.all(all))[1];
  }

  /** Closes the connection if the same query has been pending for more than WATCHDOG_TICKS calls. */
  tick(): void {
    if (!this.#busy || !this.#isWatched) return;
    this.#ticks += 1;
    if (this.#ticks > WATCHDOG_TICKS) this.destroy(new SilenceError('the database server did not respond in time'));
  }

  /** Closes the socket. Unlike `end`, this does not wait for the server. */
  destroy(reason?: Error): void {
    this.connection.stream.destroy(reason);
  }
}
