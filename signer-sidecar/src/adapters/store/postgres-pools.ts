import pg from 'pg';
import type { Logger } from 'pino';
import { Repeater } from '../../base/repeater.ts';
import { OutdatedGatewayError } from './fence.ts';
import { CONNECT_MS, PostgresClient, type Timeouts, WATCHDOG_TICKS } from './postgres-client.ts';
import { describeError, isLoginRefusal, sqlState, suggestsFailover } from './postgres-errors.ts';
import type { PostgresLogin } from './postgres-login.ts';
import { CommitUnknownError, StoreUnavailableError } from './store.ts';

/**
 * `apart` serves `Transaction.apart`. It is a separate pool, because all of `main` may be in transactions that wait for
 * such a statement.
 */
export type PoolName = 'main' | 'apart';

const APART = 2;
/** In session mode an idle connection occupies one of the pooler's server connections, which other gateways may be waiting for. */
const IDLE_MS = { direct: 60_000, pooled: 3_000 };
/** A former primary that still accepts writes shows no fault. Only a new connection finds that the host name has moved. */
const LIFETIME_SECONDS = 600;
const CONNECT_ATTEMPTS = 5;
const TOO_MANY_CONNECTIONS = '53300';
const RETIRED = new Error('the connection is to a former primary');

export interface PoolsOptions {
  readonly login: PostgresLogin;
  readonly connections: number;
  /** Client-side query timeout in milliseconds. The server cancels a statement after three quarters of it. */
  readonly queryTimeoutMs: number;
  readonly log: Logger;
  /** Called when an idle connection breaks or none can be opened. */
  readonly onLoss: (error: Error) => void;
}

export class PostgresPools {
  readonly #options: PoolsOptions;
  readonly #timeouts: Timeouts;
  readonly #pools: Record<PoolName, pg.Pool>;
  readonly #clients = new Map<PostgresClient, { pool: pg.Pool; inUse: boolean; retired: boolean }>();
  readonly #watch = new Repeater();
  #server: string | undefined;

  constructor(options: PoolsOptions) {
    this.#options = options;
    this.#timeouts = {
      statement_timeout: (options.queryTimeoutMs * 3) / 4,
      // A gateway that hangs while it has an account's row locked must not block the others for ever.
      idle_in_transaction_session_timeout: 15_000,
    };
    this.#pools = { main: this.#newPool(options.connections), apart: this.#newPool(APART) };
    this.#watch.startInterval(() => {
      for (const client of this.#clients.keys()) client.tick();
      this.#pools.main.options.max = options.connections;
      this.#pools.apart.options.max = APART;
    }, options.queryTimeoutMs / WATCHDOG_TICKS);
  }

  #newPool(max: number): pg.Pool {
    const { login, onLoss } = this.#options;
    const pool = new pg.Pool({
      Client: class extends PostgresClient {
        constructor() {
          super(login);
        }
      },
      min: 1,
      max,
      connectionTimeoutMillis: CONNECT_MS,
      idleTimeoutMillis: IDLE_MS.direct,
      maxLifetimeSeconds: LIFETIME_SECONDS,
    });
    pool.on('error', (error) => error !== RETIRED && onLoss(error));
    pool.on('connect', (client) =>
      this.#clients.set(client as unknown as PostgresClient, { pool, inUse: false, retired: false }),
    );
    pool.on('remove', (client) => this.#clients.delete(client as unknown as PostgresClient));
    return pool;
  }

  /**
   * Lends a connection. It is closed if `work` fails for a reason that concerns the connection.
   * @throws StoreUnavailableError when there is none
   */
  async use<T>(name: PoolName, work: (client: PostgresClient) => Promise<T>): Promise<T> {
    const pool = this.#pools[name];
    const client = await this.#connect(pool);
    const state = this.#clients.get(client)!;
    state.inUse = true;
    try {
      if (client.server === undefined) await this.#setUp(pool, client);
      return await work(client);
    } catch (error) {
      if (error instanceof OutdatedGatewayError) throw error;
      if (error instanceof StoreUnavailableError || error instanceof CommitUnknownError) {
        state.retired = true;
        if (suggestsFailover(error.cause)) this.#retire(() => true);
      }
      throw error;
    } finally {
      state.inUse = false;
      client.release(state.retired);
      if (state.retired) client.destroy();
    }
  }

  async #connect(pool: pg.Pool, attempt = 1): Promise<PostgresClient & pg.PoolClient> {
    try {
      return (await pool.connect()) as PostgresClient & pg.PoolClient;
    } catch (error) {
      const refused = isLoginRefusal(error);
      // During a rotation the login has a second password to try.
      if (refused && attempt === 1) return this.#connect(pool, 2);
      const open = [...this.#clients.values()].filter((state) => state.pool === pool && !state.retired).length;
      if ((refused || sqlState(error) === TOO_MANY_CONNECTIONS) && open > 0 && attempt < CONNECT_ATTEMPTS) {
        this.#options.log.warn({ reason: describeError(error as Error) }, 'new database connections are refused');
        // Wait for an open connection instead. The watchdog timer restores the limit.
        pool.options.max = open;
        return this.#connect(pool, attempt + 1);
      }
      throw this.#unavailable(error as Error);
    }
  }

  async #setUp(pool: pg.Pool, client: PostgresClient): Promise<void> {
    await client.setUp(this.#timeouts).catch((error: Error) => {
      throw this.#unavailable(error);
    });
    pool.options.idleTimeoutMillis = client.pooled ? IDLE_MS.pooled : IDLE_MS.direct;
    if (client.server === this.#server) return;
    this.#server = client.server;
    if (!client.keepsName)
      this.#options.log.warn('a pooler replaces application_name, so the database cannot refuse an outdated gateway');
    this.#retire(({ server }) => server !== undefined && server !== client.server);
  }

  #unavailable(error: Error): StoreUnavailableError {
    this.#options.onLoss(error);
    return new StoreUnavailableError(describeError(error), { cause: error });
  }

  /** Closes the chosen connections: idle ones now, the others when their work finishes. */
  #retire(chosen: (client: PostgresClient) => boolean): void {
    for (const [client, state] of this.#clients) {
      if (state.retired || !chosen(client)) continue;
      state.retired = true;
      if (state.inUse) continue;
      // On this event the pool removes the idle connection before another caller can take it.
      client.emit('error', RETIRED);
      client.destroy();
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#pools.main.end(), this.#pools.apart.end()]);
    await this.#watch.stop();
  }
}
