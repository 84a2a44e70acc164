import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { Agent, type Dispatcher, ProxyAgent, request } from 'undici';
import type { AccessSource, ApiServerAccess } from './credentials.ts';
import { ServerClock } from './server-clock.ts';
import { WatchSessions } from './watch-sessions.ts';

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

export interface SendOptions {
  method: Method;
  /** Path and query, with the leading slash. */
  path: string;
  body?: string;
  contentType?: string;
  accept?: string | undefined;
  /** Marks a long-lived response, which does not use the bounded connection pool. */
  streaming?: boolean;
  signal: AbortSignal;
  /** Exempts the wait for credentials from the caller's deadline: a plugin may be prompting the user. */
  untimed?<T>(work: Promise<T>): Promise<T>;
}

export interface HttpResponse {
  readonly statusCode: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Readable;
}

export function textOf({ body }: HttpResponse): Promise<string> {
  // undici's `text()` is twice as fast as the generic stream consumer.
  return 'text' in body && typeof body.text === 'function' ? body.text() : text(body);
}

interface Pool {
  fingerprint: string;
  requests: Dispatcher;
  watches: WatchSessions;
  /** Opens one connection per watch when HTTP/2 is unavailable. */
  singles: Dispatcher;
}

/**
 * Connections to one API server: a bounded pool for requests, and a few shared HTTP/2 connections for watches. All are
 * replaced when the CA or the client certificate changes.
 */
export class Transport {
  readonly clock = new ServerClock();
  readonly #access: AccessSource;
  readonly #connections: number;
  readonly #userAgent: string;
  #pool: Pool | undefined;
  #host = '';

  constructor(access: AccessSource, connections: number, userAgent: string) {
    this.#access = access;
    this.#connections = connections;
    this.#userAgent = userAgent;
  }

  /** `host:port` of the API server, empty before the first request. */
  get host(): string {
    return this.#host;
  }

  async send(options: SendOptions): Promise<HttpResponse> {
    for (let fresh = false; ; fresh = true) {
      const pending = this.#access.current(fresh);
      const access = await (options.untimed?.(pending) ?? pending);
      const response = await this.#sendOnce(options, access);
      if (response.statusCode !== 401 || fresh) {
        return response;
      }
      // The token may have been rotated since it was read.
      access.rejected?.();
      response.body.on('error', () => {}).resume();
    }
  }

  async close(): Promise<void> {
    const pool = this.#pool;
    this.#pool = undefined;
    pool?.watches.destroy();
    await Promise.all([pool?.requests.destroy(), pool?.singles.destroy()]);
  }

  async #sendOnce(options: SendOptions, access: ApiServerAccess): Promise<HttpResponse> {
    options.signal.throwIfAborted();
    const pool = this.#poolFor(access);
    const headers: Record<string, string> = {
      accept: options.accept ?? 'application/json',
      'user-agent': this.#userAgent,
      ...access.headers,
    };
    if (options.body !== undefined) {
      headers['content-type'] = options.contentType ?? 'application/json';
    }
    const server = access.server.replace(/\/$/, '');
    if (options.streaming === true) {
      const response = await pool.watches.open(
        new URL(server).pathname.replace(/\/$/, '') + options.path,
        headers,
        options.signal,
      );
      if (response !== undefined) {
        return response;
      }
    }
    const sent = performance.now();
    const response = await request(`${server}${options.path}`, {
      method: options.method,
      headers,
      body: options.body ?? null,
      dispatcher: options.streaming === true ? pool.singles : pool.requests,
      signal: options.signal,
    });
    // An error may come from a proxy, which has its own clock.
    if (response.statusCode < 300) this.clock.observe(response.headers.date, performance.now() - sent);
    return response;
  }

  #poolFor(access: ApiServerAccess): Pool {
    const { ca, cert, key, servername, rejectUnauthorized } = access.tls;
    const fingerprint = [access.server, access.proxyUrl, ca, cert, key, servername, rejectUnauthorized].join('\n');
    if (this.#pool?.fingerprint === fingerprint) {
      return this.#pool;
    }
    const old = this.#pool;
    this.#host = new URL(access.server).host;
    this.#pool = {
      fingerprint,
      requests: dispatcher(access, this.#connections),
      watches: new WatchSessions(access),
      singles: dispatcher(access, undefined),
    };
    // Close gracefully. Requests in flight finish and report their own errors.
    void old?.requests.close().catch(() => {});
    void old?.singles.close().catch(() => {});
    old?.watches.close();
    return this.#pool;
  }
}

function dispatcher(access: ApiServerAccess, connections: number | undefined): Dispatcher {
  const tls = Object.fromEntries(Object.entries(access.tls).filter(([, value]) => value !== undefined));
  const common = {
    ...(connections === undefined ? {} : { connections }),
    // Requests are short and numerous, and would block each other on a single HTTP/2 connection.
    allowH2: false,
    keepAliveTimeout: 30_000,
    // The caller's signal enforces the timeout. Watches have none.
    headersTimeout: 0,
    bodyTimeout: 0,
  };
  if (access.proxyUrl !== undefined) {
    return new ProxyAgent({ ...common, uri: access.proxyUrl, requestTls: tls });
  }
  return new Agent({
    ...common,
    connect: { ...tls, timeout: 10_000, keepAlive: true, keepAliveInitialDelay: 30_000 },
  });
}
