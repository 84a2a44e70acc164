import dns from 'node:dns';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { afterAll, afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { type ForwardProxy, startForwardProxy } from '../../test/forward-proxy.ts';
import { standInNode } from '../../test/import/stand-in-node.ts';
import { unsignedToken } from '../../test/proxy/clients.ts';
import { startStandInProvider } from '../../test/proxy/stand-in-provider.ts';
import { withGateway } from '../gateway/options.ts';
import { call } from '../import/rpc.ts';
import { deviceLogin } from '../login/oidc.ts';
import { restore } from '../restore/command.ts';

const now = new Date();
const ca = await createCa({ commonName: 'test', now, days: 1 });
const dnsNames = ['login.test', 'node.test', 'gateway.test', 's3.test', 'backups.s3.test', 'sts.test', 'localhost'];
const issued = await issueCertificate({ ca, now, days: 1, commonName: 'test', uris: [], dnsNames, usages: ['server'] });
const tls = { cert: issued.certificatePem, key: issued.keyPem };
const folder = mkdtempSync(join(tmpdir(), 'quorum-outbound-'));
const [caFile, tokenFile] = [join(folder, 'ca.crt'), join(folder, 'token')];
writeFileSync(caFile, ca.certificatePem);
writeFileSync(tokenFile, 'eyJhbGciOiJub25lIn0.e30.c2ln');
afterAll(() => rmSync(folder, { recursive: true }));

let proxy: ForwardProxy;
/** The host names that the plugin connected to directly. */
let direct: Set<string>;

beforeEach(async () => {
  proxy = await startForwardProxy();
  for (const name of ['https_proxy', 'http_proxy', 'no_proxy', 'HTTP_PROXY', 'NO_PROXY']) vi.stubEnv(name, undefined);
  vi.stubEnv('HTTPS_PROXY', proxy.url);
  direct = new Set();
  const lookup = dns.lookup as (...args: unknown[]) => void;
  vi.spyOn(dns, 'lookup').mockImplementation((host: string, ...rest: unknown[]) => {
    if (host !== '127.0.0.1') direct.add(host);
    lookup('127.0.0.1', ...rest);
  });
});

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

const ways = (): string[] => [...proxy.seen, ...[...direct].map((host) => `direct ${host}`)];

/** Returns the port. */
async function serve(bodyFor: (host: string) => string): Promise<number> {
  const server = createServer(tls, (request, response) =>
    response.setHeader('content-type', 'application/json').end(bodyFor(request.headers.host!)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

async function callNode(host: string, trusted = ca.certificatePem): Promise<unknown> {
  const url = new URL(`https://${host}:${await serve(() => '{"result":"0x1"}')}`);
  return call({ url, headers: {}, ca: Buffer.from(trusted) }, 'eth_chainId', []);
}

async function callGateway(host: string): Promise<unknown> {
  const url = `https://${host}:${await serve(() => '"ok"')}`;
  return withGateway({ url, 'ca-file': caFile, 'token-file': tokenFile }, (gateway) => gateway.call('GET', '/'));
}

test('logs in and refreshes through HTTPS_PROXY', async () => {
  const defaults = getCACertificates();
  setDefaultCACertificates([ca.certificatePem]);
  onTestFinished(() => setDefaultCACertificates(defaults));
  const { issuer, requests } = await startStandInProvider(() => unsignedToken(1), tls);
  const settings = { issuer, clientId: 'kubectl', scope: 'openid', parameters: {} };
  const next = await deviceLogin(settings, { log: () => {}, signal: new AbortController().signal });
  expect([await next(), await next()]).toEqual([unsignedToken(1), unsignedToken(1)]);
  expect(requests.map(({ kind }) => kind)).toEqual(['discovery', 'device', 'poll', 'refresh']);
  expect(ways()).toEqual(['CONNECT login.test']);
});

test.each([
  ['', [], ['CONNECT sts.test', 'CONNECT s3.test']],
  ['sts.test', ['--virtual-hosted'], ['CONNECT backups.s3.test', 'direct sts.test']],
  ['.s3.test', ['--virtual-hosted'], ['CONNECT sts.test', 'direct backups.s3.test']],
])('applies NO_PROXY=%s to the hosts of STS and S3 separately', async (noProxy, args, expected) => {
  vi.stubEnv('NO_PROXY', noProxy);
  vi.spyOn(console, 'log').mockReturnValue();
  const keys = '<AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey>';
  const role = `<R><AssumeRoleWithWebIdentityResult><Credentials>${keys}</Credentials></AssumeRoleWithWebIdentityResult></R>`;
  const port = await serve((host) => (host.startsWith('sts.') ? role : '<ListBucketResult/>'));
  const code = await restore([
    ...['--from', `https://s3.test:${port}/backups/demo`, '--list', '--ca', caFile, ...args],
    ...['--role-arn', 'arn:role', '--web-identity-token-file', tokenFile, '--sts-endpoint', `https://sts.test:${port}`],
  ]);
  expect([code, ways()]).toEqual([1, expected]);
});

test.each([
  ['node.test', '', 'CONNECT node.test'],
  ['node.test', 'other.test,node.test', 'direct node.test'],
  ['localhost', '', 'direct localhost'],
])('reaches a node and a gateway at %s with NO_PROXY=%s by %s', async (host, noProxy, way) => {
  vi.stubEnv('NO_PROXY', noProxy);
  expect([await callNode(host), ways()]).toEqual([{ result: '0x1' }, [way]]);
  proxy.seen.clear();
  direct.clear();
  expect([await callGateway(host), ways()]).toEqual(['ok', [way]]);
});

test('forwards plain HTTP through HTTP_PROXY only, with its path and credentials', async () => {
  const node = await standInNode();
  const { port } = new URL(node.url);
  const endpoint = { url: new URL(`http://alice:secret@node.test:${port}/rpc?key=1`), headers: {} };
  await call(endpoint, 'eth_chainId', []);
  expect(ways()).toEqual(['direct node.test']);
  direct.clear();
  vi.stubEnv('HTTP_PROXY', proxy.url);
  expect([await call(endpoint, 'eth_chainId', []), ways()]).toEqual([{ result: '0x539' }, ['POST node.test']]);
  const headers = { host: `node.test:${port}`, authorization: `Basic ${btoa('alice:secret')}` };
  expect(node.requests[1]).toMatchObject({ path: '/rpc?key=1', headers });
});

test('connects through a SOCKS5 proxy, which resolves the host', async () => {
  vi.stubEnv('HTTPS_PROXY', proxy.socksUrl).stubEnv('HTTP_PROXY', proxy.socksUrl);
  const url = new URL((await standInNode()).url.replace('127.0.0.1', 'plain.test'));
  expect(await callNode('node.test')).toEqual({ result: '0x1' });
  expect(await call({ url, headers: {} }, 'eth_chainId', [])).toEqual({ result: '0x539' });
  expect(ways()).toEqual(['SOCKS node.test', 'SOCKS plain.test']);
});

test("verifies the server's CA and name inside a tunnel", async () => {
  const other = await createCa({ commonName: 'other', now, days: 1 });
  await expect(callNode('node.test', other.certificatePem)).rejects.toThrow(/UNABLE_TO_VERIFY/);
  await expect(callNode('other.test')).rejects.toThrow(/ERR_TLS_CERT_ALTNAME_INVALID/);
  await expect(callGateway('other.test')).rejects.toMatchObject({ code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
});

test.each([
  ['hunter2', /proxy 127\.0\.0\.1:\d+ .*407.*HTTPS_PROXY/],
  ['hunter2/#', /HTTPS_PROXY is not .* URL/],
])('reports the proxy password %s without printing it, and does not bypass the proxy', async (password, problem) => {
  vi.stubEnv('HTTPS_PROXY', proxy.url.replace('p%40ss', password));
  const message = await callNode('node.test').catch((error: Error) => error.message);
  expect(message).toMatch(problem);
  expect(message).not.toContain('hunter2');
  expect(ways()).toEqual([]);
});

test('connects directly to a gateway that the proxy refuses', async () => {
  vi.stubEnv('HTTPS_PROXY', proxy.url.replace('p%40ss', 'wrong'));
  expect([await callGateway('gateway.test'), ways()]).toEqual(['ok', ['direct gateway.test']]);
});
