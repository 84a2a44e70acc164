/** One connection to Postgres, direct or through a pooler. */
import pg from 'pg';
import { SERVER } from './failover.ts';
import { isLoginRefusal, SilenceError } from './postgres-errors.ts';
import type { PostgresLogin } from './postgres-login.ts';

/** How often a query is checked before it is given up. */
export const LOOKS = 10;
export const CONNECT_MS = 5_000;

/** Server settings by name, in milliseconds. */
export type Timeouts = Readonly<Partial<Record<'statement_timeout' | 'idle_in_transaction_session_timeout', number>>>;

/**
 * It is watched from outside, by `look`. pg's own `query_timeout` creates a timer per query, and those timers keep finished requests in
 * memory until the next full garbage collection. That caused half of the tail latency.
 */
export class PostgresClient extends pg.Client {
  /** Behind a pooler each transaction may get another server session, so nothing may be kept in one. Known after `setUp`. */
  pooled = false;
  /** The server's start time, which differs after a failover. Known after `setUp`. */
  server: string | undefined;
  readonly #login: PostgresLogin;
  readonly #password: string | undefined;
  #begin = 'BEGIN';
  #busy = false;
  #looks = 0;
  #unreplicated = false;

  /** @throws Error when a file of the login cannot be read */
  constructor(login: PostgresLogin) {
    const options = login.options();
    super({ ...options, connectionTimeoutMillis: CONNECT_MS });
    this.#login = login;
    this.#password = options.password;
    this.once('connect', () => login.record(this.#password, 'accepted'));
    this.connection.on('errorMessage', (error) => {
      if (this.server === undefined && isLoginRefusal(error)) this.#login.record(this.#password, 'refused');
    });
    // The current or next query reports it.
    this.on('error', () => undefined);
    this.on('drain', () => {
      this.#busy = false;
    });
    // When its wait for a synchronous standby is cancelled, Postgres reports the commit as successful and adds only a warning.
    this.on('notice', ({ routine, severity }) => {
      this.#unreplicated ||= routine === 'SyncRepWaitForLSN' && severity !== 'DEBUG';
    });
  }

  /** Detects a pooler, which announces a process id of its own, and puts the timeouts in force. */
  async setUp(timeouts: Timeouts): Promise<void> {
    const [row] = await this.run<{ pid: number; server: string }>({
      text: `SELECT pg_backend_pid() AS pid, ${SERVER} AS server`,
    });
    this.pooled = row!.pid !== (this as unknown as { processID: number }).processID;
    const settings = Object.entries(timeouts).map(
      ([name, ms]) => `SET ${this.pooled ? 'LOCAL' : 'SESSION'} ${name} = ${Math.round(ms)}`,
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

  /** Runs a statement as it is. @throws Error also for a commit that a synchronous standby has not confirmed */
  async run<Row extends object>(statement: pg.QueryConfig): Promise<Row[]> {
    this.#busy = true;
    this.#looks = 0;
    const { rows } = await this.query<Row>(statement);
    if (this.#unreplicated) throw new Error('the commit was not confirmed by a synchronous standby');
    return rows;
  }

  /** Runs a statement as its own transaction, with the timeouts in force, in one round trip. */
  runAlone<Row extends object>(statement: pg.QueryConfig): Promise<Row[]> {
    return this.pooled ? this.#runWrapped(statement) : this.run(statement);
  }

  async #runWrapped<Row extends object>(statement: pg.QueryConfig): Promise<Row[]> {
    const all = [this.begin(), this.run<Row>(statement), this.run({ text: 'COMMIT' })] as const;
    // The connection is free only after the last answer. After an error, COMMIT rolls back.
    await Promise.allSettled(all);
    return (await Promise.all(all))[1];
  }

  /** Closes the connection when the same query has waited for an answer at the last LOOKS calls. */
  look(): void {
    if (!this.#busy) return;
    this.#looks += 1;
    if (this.#looks > LOOKS) this.destroy(new SilenceError('the database server did not respond in time'));
  }

  /** Unlike `end`, it does not wait for the server. */
  destroy(reason?: Error): void {
    this.connection.stream.destroy(reason);
  }
}
