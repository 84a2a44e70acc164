/** Fetches from two HTTPS servers and a proxy on loopback. Only the first server is an allowed host. */
import { once } from 'node:events';
import { createServer as createProxy, type RequestListener, type Server } from 'node:http';
import { createServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest';
import { jwks } from '../../../test/quorum-node/testing.ts';
import { HostNotAllowedError } from './documents.ts';
import { fetchOverHttps, type HttpsOptions } from './fetch.ts';

const now = new Date();
const ca = await createCa({ commonName: 'issuer', now, days: 1 });
const { certificatePem: cert, keyPem: key } = await issueCertificate({
  ca,
  now,
  days: 1,
  commonName: 'issuer',
  dnsNames: ['localhost'],
  ipAddresses: ['127.0.0.1'],
  uris: [],
  usages: ['server'],
});
const servers: Server[] = [];
let routes: Record<string, RequestListener> = {};
let requested: string[] = [];

async function listen(server: Server): Promise<string> {
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const json =
  (value: unknown): RequestListener =>
  (_, response) =>
    response.end(JSON.stringify(value));
const redirect =
  (location: string): RequestListener =>
  (_, response) =>
    response.writeHead(302, { location }).end();
const serve: RequestListener = (request, response) => {
  requested.push(`${request.headers.host}${request.url}`);
  if (routes[request.url!]) routes[request.url!]!(request, response);
  else response.writeHead(404).end('a private error page');
};
const host = await listen(createServer({ cert, key }, serve));
const otherHost = await listen(createServer({ cert, key }, serve));
const issuer = `https://${host}`;
const DISCOVERY = '/.well-known/openid-configuration';

const fetch = (jwksUri?: string, options: Partial<HttpsOptions> = {}) =>
  fetchOverHttps({ issuer, jwksUri }, { allowedHosts: [host], ca: ca.certificatePem, ...options });

beforeEach(() => {
  routes = { [DISCOVERY]: json({ issuer, jwks_uri: `${issuer}/keys` }), '/keys': json(jwks) };
  requested = [];
  vi.stubEnv('no_proxy', '*');
});
afterEach(() => vi.unstubAllEnvs());
afterAll(() => {
  for (const server of servers) server.close().closeAllConnections();
});

test('follows discovery, a jwksUri and a redirect', async () => {
  routes['/old'] = redirect('/keys');
  expect([await fetch(), await fetch(`${issuer}/old`)]).toEqual([jwks, jwks]);
});

test('accepts a response with a byte order mark', async () => {
  routes['/keys'] = (_, response) => response.end(`\uFEFF${JSON.stringify(jwks)}`);
  expect(await fetch()).toEqual(jwks);
});

test.each<[string, () => Promise<unknown>]>([
  ['jwksUri', () => fetch(`https://${otherHost}/keys`)],
  [
    'the discovery document',
    () => {
      routes[DISCOVERY] = json({ issuer, jwks_uri: `https://${otherHost}/keys` });
      return fetch();
    },
  ],
  [
    'a redirect',
    () => {
      routes['/old'] = redirect(`https://${otherHost}/keys`);
      return fetch(`${issuer}/old`);
    },
  ],
])('sends nothing to a host that is not allowed when %s names it', async (_, attempt) => {
  await expect(attempt()).rejects.toThrow(HostNotAllowedError);
  expect(requested.filter((url) => url.startsWith(`${otherHost}/`))).toEqual([]);
});

test.each<[string, RequestListener | undefined, string]>([
  ['an error status', undefined, `${issuer}/bad .*404`],
  ['a login page', (_, response) => response.end('<html>private'), `${issuer}/bad .*JSON`],
  ['a redirect to HTTP', redirect(`http://${host}/keys`), 'https.* http$'],
  ['a redirect loop', redirect('/bad'), `${issuer}/bad .*redirects.* 3\\b`],
  [
    'an oversized response that never ends',
    (_, response) => response.write(' '.repeat(257 * 1024)),
    `${issuer}/bad .*256 KiB`,
  ],
])('reports %s without quoting the response', async (_, route, message) => {
  if (route) routes['/bad'] = route;
  const attempt = fetch(`${issuer}/bad`);
  await expect(attempt).rejects.toThrow(new RegExp(message));
  await expect(attempt).rejects.not.toThrow(/<html>|private| {8}/);
});

test.each<[string, RequestListener]>([
  ['its headers', () => {}],
  ['its body', (_, response) => response.write('{')],
])('times out when the server delays %s', async (_, route) => {
  routes['/slow'] = route;
  await expect(fetch(`${issuer}/slow`, { timeoutMs: 200 })).rejects.toThrow('NetworkPolicy');
});

test('refuses a private CA that is not configured', async () => {
  await expect(fetch(undefined, { ca: undefined })).rejects.toThrow('set caConfigMapRef');
  expect(requested).toEqual([]);
});

test('tunnels through HTTPS_PROXY, still verifies the issuer, and reports a refusal of the proxy', async () => {
  const tunnels: string[] = [];
  let allows = true;
  const proxy = createProxy().on('connect', (request, socket) => {
    tunnels.push(request.url!);
    socket.on('error', () => {});
    if (!allows) return void socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    const upstream = connect(Number(new URL(issuer).port), '127.0.0.1').on('error', () => socket.destroy());
    socket.pipe(upstream).pipe(socket);
  });
  for (const name of ['no_proxy', 'NO_PROXY', 'https_proxy']) vi.stubEnv(name, undefined);
  vi.stubEnv('HTTPS_PROXY', `http://${await listen(proxy)}`);
  expect(await fetch()).toEqual(jwks);
  expect(new Set(tunnels)).toEqual(new Set([host]));
  await expect(fetch(undefined, { ca: undefined })).rejects.toThrow('caConfigMapRef');
  allows = false;
  await expect(fetch()).rejects.toThrow(/proxy.*403/);
  vi.stubEnv('NO_PROXY', '127.0.0.1');
  expect(await fetch()).toEqual(jwks);
});
