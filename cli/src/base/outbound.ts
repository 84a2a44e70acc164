/** Connections to servers other than the API server, through the proxy that the environment names for them. */
import { once } from 'node:events';
import { type ClientRequest, Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { isIP } from 'node:net';
import { unescape as percentDecode } from 'node:querystring';
import type { Duplex } from 'node:stream';
import type { ConnectionOptions } from 'node:tls';
import { urlToHttpOptions } from 'node:url';
import { CONNECT_TIMEOUT_MS, TimedAgent, timeoutError } from '@quorum-operator/common/base/timed-agent.ts';
import { environmentProxy } from './environment-proxy.ts';

/** A failure before the server was reached. The message names the proxy, without its credentials. */
export class TunnelError extends Error {
  override name = 'TunnelError';
  readonly code: string | undefined;

  constructor(proxy: URL, target: URL, { message, code }: { message: string; code?: string | undefined }) {
    super(
      `proxy ${proxy.host} did not connect to ${target.host} (${message || code}). Check ${variableFor(target)}, or add the host to NO_PROXY`,
    );
    this.code = code;
  }
}

const tunnellingAgent = new TimedAgent({ keepAlive: true, timeout: 5_000 }, environmentTunnel);

export interface OutboundOptions extends RequestOptions, Pick<ConnectionOptions, 'secureContext'> {
  readonly headers?: Readonly<Record<string, string>>;
}

/** Like `request` of node:http and node:https. Without an `agent`, it honours HTTPS_PROXY, HTTP_PROXY and NO_PROXY. */
export function outboundRequest(url: URL, options: OutboundOptions): ClientRequest {
  const proxy = options.agent ? undefined : proxyFor(url);
  if (proxy === undefined) return requestOf(url)(url, options);
  if (url.protocol === 'https:') return httpsRequest(url, { ...options, agent: tunnellingAgent });
  if (isSocks(proxy)) return httpRequest(url, { ...options, agent: socksAgent(proxy, url) });
  // As in Go and curl, plain HTTP is forwarded and not tunnelled: many proxies allow CONNECT only to port 443.
  const { ca: _serverCa, ...rest } = options;
  return requestOf(proxy)({
    ...rest,
    ...addressOf(proxy),
    auth: urlToHttpOptions(url).auth,
    path: `${url.origin}${url.pathname}${url.search}`,
    headers: { host: url.host, ...options.headers, ...credentialsOf(proxy) },
  });
}

/**
 * Opens a TCP connection to the target's host and port through its proxy. Returns undefined if no proxy applies.
 * @throws TunnelError
 */
export function environmentTunnel(target: URL): Promise<Duplex> | undefined {
  if (environmentProxy(target.href, process.env) === undefined) return undefined;
  return Promise.resolve().then(() => tunnel(proxyFor(target)!, target));
}

function tunnel(proxy: URL, target: URL): Promise<Duplex> {
  return (isSocks(proxy) ? socksTunnel : connectTunnel)(proxy, target).catch((error: Error) => {
    throw new TunnelError(proxy, target, error);
  });
}

async function connectTunnel(proxy: URL, target: URL): Promise<Duplex> {
  const authority = `${target.hostname}:${portOf(target)}`;
  const request = requestOf(proxy)({
    ...addressOf(proxy),
    method: 'CONNECT',
    path: authority,
    headers: { host: authority, connection: 'keep-alive', ...credentialsOf(proxy) },
    agent: false,
  });
  const timer = setTimeout(() => request.destroy(timeoutError('no response', CONNECT_TIMEOUT_MS)), CONNECT_TIMEOUT_MS);
  const connected = once(request.end(), 'connect').finally(() => clearTimeout(timer));
  const [{ statusCode = 0 }, socket] = (await connected) as [IncomingMessage, Duplex];
  if (statusCode >= 200 && statusCode < 300) return socket;
  socket.destroy();
  // A proxy answers 5xx when it cannot reach the server, which callers retry like a refused connection.
  throw Object.assign(new Error(`HTTP ${statusCode}`), { code: statusCode >= 500 ? 'ECONNREFUSED' : 'EACCES' });
}

/** The proxy resolves the host name, as with kubectl. */
async function socksTunnel(proxy: URL, target: URL): Promise<Duplex> {
  const { SocksClient } = await import('socks');
  const [userId, password] = [percentDecode(proxy.username), percentDecode(proxy.password)];
  const { socket } = await SocksClient.createConnection({
    command: 'connect',
    proxy: { type: 5, host: hostOf(proxy), port: Number(proxy.port || 1080), userId, password },
    destination: { host: hostOf(target), port: portOf(target) },
    timeout: CONNECT_TIMEOUT_MS,
  });
  return socket;
}

function socksAgent(proxy: URL, target: URL): HttpAgent {
  const agent = new HttpAgent();
  agent.createConnection = (_options, done) =>
    void tunnel(proxy, target).then(
      (socket) => done?.(null, socket),
      (error: Error) => done?.(error, undefined as never),
    );
  return agent;
}

/** @throws Error that does not quote the variable, which can contain a password */
export function proxyFor(target: URL): URL | undefined {
  const proxy = environmentProxy(target.href, process.env);
  if (proxy === undefined) return undefined;
  if (/^(https?|socks5h?):\/\/./i.test(proxy) && URL.canParse(proxy)) return new URL(proxy);
  throw new Error(
    `${variableFor(target)} is not an http://, https:// or socks5:// URL. Percent-encode special characters in its password`,
  );
}

/** Without `servername`, Node.js would check the proxy's certificate against the Host header. */
function addressOf(proxy: URL): RequestOptions {
  const host = hostOf(proxy);
  return { host, port: portOf(proxy), servername: isIP(host) ? '' : host };
}

function credentialsOf({ username, password }: URL): Record<string, string> {
  if (username === '' && password === '') return {};
  return { 'proxy-authorization': `Basic ${Buffer.from(percentDecode(`${username}:${password}`)).toString('base64')}` };
}

const isSocks = (proxy: URL): boolean => proxy.protocol.startsWith('socks');
const requestOf = (url: URL): typeof httpsRequest => (url.protocol === 'https:' ? httpsRequest : httpRequest);
const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '');
const portOf = (url: URL): number => Number(url.port || (url.protocol === 'https:' ? 443 : 80));
const variableFor = (target: URL): string => (target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY');
