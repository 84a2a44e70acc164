import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { clusterAccess } from '@quorum-operator/common/kube/credentials.ts';
import { SERVICEACCOUNTS } from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { PLUGIN } from '../../test/plugin.ts';
import { accessOf, cluster } from '../base/options.ts';
import { portForward } from '../route/port-forward.ts';
import { LogStreams } from './log-streams.ts';

const admin = parse(readFileSync(apiServer().kubeconfig, 'utf8'));
const decoded = (key: string): string => Buffer.from(admin.users[0].user[key], 'base64').toString();
const certificate = {
  clientCertificateData: decoded('client-certificate-data'),
  clientKeyData: decoded('client-key-data'),
};
const ADMIN = expect.stringContaining('admin');

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'login-'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.useRealTimers();
  rmSync(folder, { recursive: true });
});

function write(name: string, content: string): string {
  writeFileSync(join(folder, name), content, { mode: 0o700 });
  return join(folder, name);
}

function kubeconfig(user: object = admin.users[0].user, settings: object = {}, name = 'kubeconfig'): string {
  const clusters = [{ ...admin.clusters[0], cluster: { ...admin.clusters[0].cluster, ...settings } }];
  return write(name, JSON.stringify({ ...admin, clusters, users: [{ ...admin.users[0], user }] }));
}

/** Writes a kubeconfig whose exec plugin runs `script`, records the run, and prints the next of `statuses`. */
function withPlugin(statuses: object[], script = '', settings: object = {}): string {
  const apiVersion = 'client.authentication.k8s.io/v1';
  write('answers', statuses.map((status) => JSON.stringify({ apiVersion, kind: 'ExecCredential', status })).join('\n'));
  write(
    'plugin',
    `#!/bin/sh\ncd "$1"\n${script}\necho "$KUBERNETES_EXEC_INFO" >> runs\nsed -n "$(wc -l < runs)p" answers\n`,
  );
  return kubeconfig({
    exec: { apiVersion, command: './plugin', args: [folder], interactiveMode: 'IfAvailable', ...settings },
  });
}

const runs = (): unknown[] =>
  readFileSync(join(folder, 'runs'), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).spec);

async function whoAmI(file?: string): Promise<string> {
  const client = cluster({ kubeconfig: file });
  const call = { method: 'POST', path: '/apis/authentication.k8s.io/v1/selfsubjectreviews', body: {} } as const;
  const review = await client.send<{ status: { userInfo: { username: string } } }>(call).finally(() => client.close());
  return review.status.userInfo.username;
}

async function tokenOf(name: string): Promise<string> {
  const client = cluster(apiServer());
  onTestFinished(() => client.close());
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace: 'default', name } };
  await client.apply(SERVICEACCOUNTS, account, { fieldManager: 'test' });
  const path = `/api/v1/namespaces/default/serviceaccounts/${name}/token`;
  return (await client.send<{ status: { token: string } }>({ method: 'POST', path, body: { spec: {} } })).status.token;
}

test('a plugin runs once for all clients, and again after a 401 or when its credential expires', async () => {
  const expiring = {
    token: await tokenOf('login-a'),
    expirationTimestamp: new Date(Date.now() + 3_600_000).toISOString(),
  };
  const file = withPlugin([{ token: 'revoked' }, expiring, certificate], '', { provideClusterInfo: true });
  for (const name of await Promise.all([file, file, file].map(whoAmI))) expect(name).toContain('login-a');
  expect(runs()).toHaveLength(2);
  vi.setSystemTime(Date.now() + 3_600_000);
  expect([await whoAmI(file), await whoAmI(file)]).toEqual([ADMIN, ADMIN]);
  expect(runs()).toEqual(Array(3).fill({ interactive: false, cluster: admin.clusters[0].cluster }));
});

test('a plugin prompts on stderr and reads the terminal', () => {
  const file = withPlugin([certificate], 'echo "Code: " >&2; read code; [ "$code" = 123456 ] || exit 3');
  const command = `'${process.execPath}' '${PLUGIN}' status --kubeconfig '${file}'`;
  const { stdout } = spawnSync('script', ['-qc', command, '/dev/null'], { input: '123456\n', encoding: 'utf8' });
  expect(stdout).toContain('Code: ');
  expect(runs()).toEqual([{ interactive: true }]);
});

test('time spent at a login prompt does not count towards the request timeout', async () => {
  const client = cluster({ kubeconfig: withPlugin([certificate]) });
  onTestFinished(() => client.close());
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const version = client.send({ method: 'GET', path: '/version' });
  vi.advanceTimersByTime(60_000);
  await expect(version).resolves.toHaveProperty('gitVersion');
});

test.each([
  ['exit 3', {}, /plugin failed with exit code 3$/],
  ['echo secret', {}, /ExecCredential.*token.*key$/],
  ['', { command: './missing', installHint: 'Install it.' }, /missing cannot be started \(ENOENT\)\. Install it\.$/],
  ['', { interactiveMode: 'Always' }, /terminal/],
])('a failing plugin is reported: %s %o', async (script, settings, message) => {
  await expect(whoAmI(withPlugin([certificate], script, settings))).rejects.toThrow(message);
});

test('a rotated tokenFile is read again', async () => {
  const file = kubeconfig({ tokenFile: 'token' });
  const access = clusterAccess(file);
  write('token', 'first\n');
  expect((await access.current()).headers).toEqual({ authorization: 'Bearer first' });
  write('token', 'second\n');
  vi.setSystemTime(Date.now() + 10_000);
  expect((await access.current()).headers).toEqual({ authorization: 'Bearer second' });
});

test('in a KUBECONFIG list the first file wins, and missing or empty files are skipped', async () => {
  const first = kubeconfig({ token: await tokenOf('login-b') }, {}, 'first');
  const last = write('last', JSON.stringify({ ...admin, 'current-context': 'other' }));
  vi.stubEnv('KUBECONFIG', [join(folder, 'missing'), write('empty', ''), first, last].join(delimiter));
  expect(await whoAmI()).toContain('login-b');
});

test('the server certificate is checked for tls-server-name, unless insecure-skip-tls-verify is set', async () => {
  const settings = { 'tls-server-name': 'other.invalid' };
  await expect(whoAmI(kubeconfig(undefined, settings))).rejects.toThrow('other.invalid');
  const insecure = { ...settings, 'certificate-authority-data': undefined, 'insecure-skip-tls-verify': true };
  expect(await whoAmI(kubeconfig(undefined, insecure))).toEqual(ADMIN);
});

test('requests, log streams and port-forwards use proxy-url, or else HTTPS_PROXY, which the operator ignores', async () => {
  const tunnels: string[] = [];
  const proxy = createServer().on('connect', ({ url, headers }, socket) => {
    tunnels.push(`${atob(headers['proxy-authorization']!.slice('Basic '.length))}@${url}`);
    const upstream = connect(Number(new URL(admin.clusters[0].cluster.server).port), '127.0.0.1');
    for (const end of [socket, upstream]) end.on('error', () => {});
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    socket.pipe(upstream).pipe(socket);
  });
  onTestFinished(() => void proxy.close());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const proxyAs = (user: string): string => `http://${user}:x@127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  vi.stubEnv('HTTPS_PROXY', proxyAs('env')).stubEnv('NO_PROXY', 'example.com');
  const viaProxy = { server: 'https://api.invalid', 'tls-server-name': 'kubernetes' };
  expect(await whoAmI(kubeconfig(undefined, { ...viaProxy, 'proxy-url': proxyAs('file') }))).toEqual(ADMIN);
  const file = kubeconfig(undefined, viaProxy);
  expect(await whoAmI(file)).toEqual(ADMIN);
  const streams = new LogStreams(file, undefined);
  onTestFinished(() => streams.close());
  const lines = streams.lines({ namespace: 'default', pod: 'none', container: 'a' }, { follow: true, previous: false });
  await expect(lines.next()).rejects.toMatchObject({ code: 404 });
  const forward = portForward(accessOf(file, undefined), { namespace: 'default', name: 'none' }, 8443);
  await expect(forward).rejects.toMatchObject({ code: 404, serverMessage: 'pods "none" not found' });
  expect(tunnels).toEqual(['file', 'env', 'env', 'env'].map((user) => `${user}:x@api.invalid:443`));
  expect((await clusterAccess(file).current()).proxyUrl).toBeUndefined();
});
