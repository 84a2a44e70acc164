import { once } from 'node:events';
import type { ClientRequest } from 'node:http';
import { Agent } from 'node:https';
import { connect as connectTcp, isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls, type SecureContext, type TLSSocket } from 'node:tls';
import { ports } from '@quorum-operator/common/base/names.ts';
import { timeoutError } from '@quorum-operator/common/base/timed-agent.ts';
import { withTimeout } from '@quorum-operator/common/base/timeout.ts';
import { environmentProxy } from '../base/environment-proxy.ts';
import { environmentTunnel } from '../base/outbound.ts';
import { describeConnectionFailure } from './connection-failure.ts';

/** CA certificates in PEM, or the system's CAs. */
export type TrustedCas = string | SecureContext;

const CONNECT_MS = 30_000;
/** Below the gateway's 65 s, so that it never closes an idle connection just as a request is sent. */
const IDLE_MS = 30_000;
/** Keeps a burst within one user's share of the gateway, and limits the port-forwards that the API server carries. */
export const MAX_REQUESTS = 64;

/** A keep-alive agent that opens connections with `connect`, regardless of the request's host. */
export class GatewayAgent extends Agent {
  readonly #connect: () => Promise<TLSSocket>;
  readonly #waiting: (() => void)[] = [];
  #active = 0;

  constructor(connect: () => Promise<TLSSocket>) {
    super({ keepAlive: true, timeout: IDLE_MS });
    this.#connect = connect;
  }

  /** Called by Node.js for each request. `maxSockets` would not count the connections that are still being opened. */
  addRequest(request: ClientRequest, options: object): void {
    const start = (): void => {
      this.#active += 1;
      request.once('close', () => {
        this.#active -= 1;
        // Defer until the finished request's connection is back in the pool.
        setImmediate(() => this.#startWaiting());
      });
      (Agent.prototype as GatewayAgent).addRequest.call(this, request, options);
    };
    this.#waiting.push(start);
    this.#startWaiting();
  }

  #startWaiting(): void {
    while (this.#active < MAX_REQUESTS && this.#waiting.length > 0) this.#waiting.shift()!();
  }

  override createConnection(_options: unknown, done?: (error: Error | null, socket: Duplex) => void): undefined {
    this.#connect().then(
      (socket) => done?.(null, socket),
      (error: Error) => done?.(error, undefined as never),
    );
  }
}

/**
 * @param name the DNS name or address that the certificate must have
 * @returns the socket after the certificate is verified; on failure the stream is destroyed
 */
export async function handshake(
  stream: Duplex,
  ca: TrustedCas,
  name: string,
  timeoutMs = CONNECT_MS,
): Promise<TLSSocket> {
  const trust = typeof ca === 'string' ? { ca } : { secureContext: ca };
  const socket = connectTls({ socket: stream, ...trust, host: name, ...(isIP(name) ? {} : { servername: name }) });
  try {
    await withTimeout(once(socket, 'secureConnect'), timeoutMs, () => timeoutError('no response', timeoutMs));
    return socket;
  } catch (error) {
    socket.destroy();
    stream.destroy();
    throw error;
  }
}

/** Creates an error with a socket-style `code`, which callers use to decide on retries. */
export function failure(message: string, code: string | undefined, cause?: unknown): NodeJS.ErrnoException {
  return Object.assign(new Error(message, { cause }), { code });
}

function explained(what: string, error: NodeJS.ErrnoException, ca: TrustedCas): NodeJS.ErrnoException {
  const description = describeConnectionFailure(error, typeof ca === 'string' ? 'given' : 'system');
  return failure(`${what}: ${description}`, error.code, error);
}

export function isCertificateError(error: unknown): boolean {
  return /^(ERR_TLS|CERT_|DEPTH_ZERO|SELF_SIGNED|UNABLE_TO_|ERR_SSL)/.test((error as { code?: string }).code ?? '');
}

export interface Address {
  /** `https://HOST:PORT` */
  readonly url: string;
  /** The name in the gateway's certificate, if it is not the host of the URL. */
  readonly serverName?: string | undefined;
}

export const serviceUrl = (host: string): string => `https://${host}:${ports.gateway}`;

/** @throws Error with a remedy and the `code` of its cause */
export async function connectDirectly(
  { url, serverName }: Address,
  ca: TrustedCas,
  timeoutMs?: number,
): Promise<TLSSocket> {
  const { hostname, port } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, '');
  try {
    const stream = connectTcp({ host, port: Number(port || 443), noDelay: true });
    return await handshake(stream, ca, serverName ?? host, timeoutMs);
  } catch (error) {
    throw explained(`${url} cannot be reached`, error as Error, ca);
  }
}

/**
 * Returns a function that connects through HTTPS_PROXY, if it applies, and otherwise directly. A gateway that the proxy
 * cannot reach is tried directly too, because NO_PROXY often lacks internal hosts. The way that worked is tried first.
 */
export function urlConnector(address: Address): (ca: TrustedCas) => Promise<TLSSocket> {
  const target = new URL(address.url);
  const name = address.serverName ?? target.hostname.replace(/^\[|\]$/g, '');
  const direct = (ca: TrustedCas): Promise<TLSSocket> => connectDirectly(address, ca);
  if (environmentProxy(address.url, process.env) === undefined) return direct;
  const proxied = async (ca: TrustedCas): Promise<TLSSocket> =>
    handshake(await environmentTunnel(target)!, ca, name).catch((error: NodeJS.ErrnoException) => {
      throw explained(`TLS to ${target.host} through HTTPS_PROXY failed`, error, ca);
    });
  let ways = [proxied, direct] as const;
  return (ca) => {
    const [first, second] = ways;
    return first(ca).catch(async (error: NodeJS.ErrnoException) => {
      const socket = await second(ca).catch((other: NodeJS.ErrnoException) => {
        const { code } = isCertificateError(other) ? other : error;
        throw failure(`${error.message}\n${other.message}`, code, error);
      });
      ways = [second, first];
      return socket;
    });
  };
}

/** `ca` is the organization's CA in PEM. */
export function directAgent({ ca, ...address }: Address & { readonly ca: string }): Agent {
  return new GatewayAgent(() => connectDirectly(address, ca));
}
