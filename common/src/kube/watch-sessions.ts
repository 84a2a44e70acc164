import http2, { type ClientHttp2Session, type ClientHttp2Stream, type IncomingHttpHeaders } from 'node:http2';
import tls, { type TLSSocket } from 'node:tls';
import type { ApiServerAccess } from './credentials.ts';

/** Limits the number of watches that must be reopened when a connection breaks. */
const WATCHES_PER_CONNECTION = 100;

const CONNECT_MS = 10_000;

/** Health check interval and timeout for a connection, as in client-go. */
const PING_EVERY_MS = 30_000;
const PING_TIMEOUT_MS = 15_000;

/** HTTP/2 flow control windows per stream and per connection, in bytes. */
const STREAM_WINDOW = 256 * 1024;
const CONNECTION_WINDOW = 8 * 1024 * 1024;

export interface StreamingResponse {
  readonly statusCode: number;
  readonly headers: Readonly<IncomingHttpHeaders>;
  readonly body: ClientHttp2Stream;
}

interface Session {
  readonly http: ClientHttp2Session;
  /** Watches that are open or being opened. */
  streams: number;
}

/**
 * Multiplexes watches over a few HTTP/2 connections. An operator has hundreds of watches, and a TLS connection for each
 * would cost 150 kB. Without HTTP/2, `open` returns undefined and the caller falls back.
 */
export class WatchSessions {
  readonly #access: ApiServerAccess;
  #sessions: Session[] = [];
  #opening: Promise<Session | undefined> | undefined;
  #unavailable: boolean;

  constructor(access: ApiServerAccess) {
    this.#access = access;
    this.#unavailable = access.proxyUrl !== undefined || !access.server.startsWith('https:');
  }

  get connections(): number {
    return this.#sessions.length;
  }

  /** Sends a GET. Returns undefined if the server or its proxy does not support HTTP/2. */
  async open(
    path: string,
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<StreamingResponse | undefined> {
    const session = await this.#reserveStream();
    if (session === undefined) {
      return undefined;
    }
    const releaseStream = () => {
      session.streams -= 1;
    };
    let stream: ClientHttp2Stream;
    try {
      signal.throwIfAborted();
      stream = session.http.request({ ...headers, ':method': 'GET', ':path': path }, { endStream: true, signal });
    } catch (error) {
      releaseStream();
      throw error;
    }
    stream.once('close', releaseStream);
    return new Promise((resolve, reject) => {
      stream.once('response', (response) => {
        resolve({ statusCode: response[':status'] ?? 0, headers: response, body: stream });
      });
      stream.once('error', reject);
      stream.once('close', () => reject(new Error('the connection closed before the response')));
    });
  }

  destroy(): void {
    for (const { http } of this.#sessions) {
      http.destroy();
    }
  }

  /** Accepts no more watches. Each connection closes when its last watch ends. */
  close(): void {
    for (const { http } of this.#sessions) {
      http.close();
    }
  }

  /** Reserves a stream on a connection with a free slot. Counts it at once because callers run concurrently. */
  async #reserveStream(): Promise<Session | undefined> {
    for (;;) {
      if (this.#unavailable) {
        return undefined;
      }
      const free = this.#sessions.find(hasFreeStream);
      if (free !== undefined) {
        free.streams += 1;
        return free;
      }
      this.#opening ??= this.#connect().finally(() => {
        this.#opening = undefined;
      });
      await this.#opening;
    }
  }

  async #connect(): Promise<Session | undefined> {
    const url = new URL(this.#access.server);
    const socket = await connectTls(url, this.#access.tls);
    if (socket.alpnProtocol !== 'h2') {
      socket.destroy();
      this.#unavailable = true;
      return undefined;
    }
    const http = http2.connect(url, {
      createConnection: () => socket,
      settings: { enablePush: false, initialWindowSize: STREAM_WINDOW },
    });
    const session: Session = { http, streams: 0 };
    // Each stream reports its own error.
    http.on('error', () => {});
    http.once('goaway', () => http.close());
    await waitForSettings(http);
    http.setLocalWindowSize(CONNECTION_WINDOW);
    const pingTimer = setInterval(() => ping(http), PING_EVERY_MS).unref();
    http.once('close', () => {
      clearInterval(pingTimer);
      this.#sessions = this.#sessions.filter((other) => other !== session);
    });
    this.#sessions.push(session);
    return session;
  }
}

/** Waits for the server's settings, which contain its stream limit. Streams beyond the limit would hang. */
function waitForSettings(http: ClientHttp2Session): Promise<void> {
  return new Promise((resolve, reject) => {
    const timeout = setTimeout(() => http.destroy(), CONNECT_MS);
    http.once('remoteSettings', () => {
      clearTimeout(timeout);
      resolve();
    });
    http.once('close', () => {
      clearTimeout(timeout);
      reject(new Error('the connection closed before the server sent its HTTP/2 settings'));
    });
  });
}

function hasFreeStream({ http, streams }: Session): boolean {
  const maxStreams = Math.min(
    WATCHES_PER_CONNECTION,
    http.remoteSettings?.maxConcurrentStreams ?? WATCHES_PER_CONNECTION,
  );
  return !http.closed && !http.destroyed && streams < maxStreams;
}

function ping(http: ClientHttp2Session): void {
  if (http.closed || http.destroyed) {
    return;
  }
  const timeout = setTimeout(
    () => http.destroy(new Error(`no reply to a ping within ${PING_TIMEOUT_MS / 1000} s`)),
    PING_TIMEOUT_MS,
  ).unref();
  http.ping(() => clearTimeout(timeout));
}

function connectTls(url: URL, options: ApiServerAccess['tls']): Promise<TLSSocket> {
  const definedOptions = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
  const host = url.hostname.replace(/^\[|\]$/g, '');
  return new Promise((resolve, reject) => {
    const socket = tls.connect({
      host,
      port: Number(url.port || 443),
      ALPNProtocols: ['h2', 'http/1.1'],
      ...(/^[\d.]+$|:/.test(host) ? {} : { servername: host }),
      ...definedOptions,
    });
    const timeout = setTimeout(
      () => socket.destroy(new Error(`no connection within ${CONNECT_MS / 1000} s`)),
      CONNECT_MS,
    );
    socket.once('error', reject);
    socket.once('close', () => clearTimeout(timeout));
    socket.once('secureConnect', () => {
      clearTimeout(timeout);
      socket.setKeepAlive(true, PING_EVERY_MS);
      socket.off('error', reject);
      resolve(socket);
    });
  });
}
