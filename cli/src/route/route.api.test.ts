/**
 * Uses a real API server with RBAC and Pod Security. The kubelet and the gateway are stand-ins; e2e/scenarios/network
 * uses real ones.
 */

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { createServer, request } from 'node:https';
import { type AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { HSMSIGNERS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { ConfigMap, Job } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, JOBS, PODS, SERVICEACCOUNTS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { testNamespace } from '@quorum-operator/common/test/api-testing.ts';
import { clusterCommands } from '@quorum-operator/common/test/programs/cluster-commands.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { prepareCluster, testMember } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { PLUGIN } from '../../test/plugin.ts';
import { gatewayPod } from '../../test/route/organization.ts';
import { StandInNode } from '../../test/route/stand-in-node.ts';
import { MAX_REQUESTS } from './agent.ts';
import type { RouteValues } from './options.ts';
import { LEASE_SECONDS } from './relay-job.ts';
import { openRoute, type Route, type RouteSettings } from './route.ts';

// Some tests start the command, which is slow on a busy host.
vi.setConfig({ testTimeout: 180_000 });

const { kubeconfig } = apiServer();
const { kubectl } = clusterCommands(apiServer(), console.error);
const folder = mkdtempSync(join(tmpdir(), 'quorum-route-'));
const held: ServerResponse[] = [];
const gateway = createServer((incoming, response) => {
  if (incoming.url === '/v1/users') held.push(response);
  else void text(incoming).then((body) => response.end(body));
});
let client: KubeClient;
let node: StandInNode;
let namespace: string;
let clients: string;

/** Gives the gateway a certificate of a new CA, and publishes that CA. */
async function renewCa(name = `signer.${namespace}.svc`): Promise<{ cert: string; key: string; ca: string }> {
  const valid = { commonName: 'test', now: new Date(), days: 1 };
  const ca = await createCa({ ...valid, commonName: 'ca', days: 2 });
  const issued = await issueCertificate({ ...valid, ca, dnsNames: [name], usages: ['server'] });
  const tls = { cert: issued.certificatePem, key: issued.keyPem };
  gateway.setSecureContext(tls);
  const map: ConfigMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'organization-ca', namespace } };
  await client.apply(CONFIGMAPS, { ...map, data: { 'ca.crt': ca.certificatePem } }, { fieldManager: 'test' });
  return { ...tls, ca: ca.certificatePem };
}

async function open(values: RouteValues = {}, settings: RouteSettings = {}): Promise<Route> {
  const route = await openRoute({ namespace, kubeconfig, ...values }, settings);
  onTestFinished(() => route.close());
  return route;
}

async function echo({ url, agent }: Route, body = 'hello', path = '/'): Promise<string> {
  const [response] = await once(request(new URL(path, url), { agent, method: 'POST' }).end(body), 'response');
  return text(response);
}

const jobs = async (): Promise<Job[]> => (await client.list(JOBS, { namespace: clients })).items;
const idle = ({ agent }: Route) =>
  until(() => Object.keys({ ...agent.sockets, ...agent.freeSockets }).length === 0, 'no connection');

beforeAll(async () => {
  client = await prepareCluster(kubeconfig, `route${Date.now().toString(36)}`);
  namespace = await testNamespace(client);
  clients = await testNamespace(client, { 'pod-security.kubernetes.io/enforce': 'restricted' });
  for (const where of [namespace, clients]) {
    const metadata = { name: 'default', namespace: where };
    await client.create(SERVICEACCOUNTS, { apiVersion: 'v1', kind: 'ServiceAccount', metadata });
  }
  const resource = (kind: string, name: string, spec: object) => ({
    ...testMember('demo', kind, name, spec),
    metadata: { name, namespace },
  });
  const issuers = [{ issuer: 'https://login.example', jwksConfigMapRef: { name: 'keys', key: 'jwks.json' } }];
  await client.create(HSMSIGNERS, resource('HsmSigner', 'signer', { issuers, database: { embedded: {} } }));
  const spec = { role: 'Member', signerRef: { name: 'signer' }, rpc: { clients: [{ namespace: clients }] } };
  const pod = gatewayPod(await client.create(QUORUMNODES, resource('QuorumNode', 'member', spec)));
  await client.patch(PODS, keyOf(await client.create(PODS, pod)), { status: pod.status }, { subresource: 'status' });
  await once(gateway.listen(0, '127.0.0.1'), 'listening');
  node = new StandInNode(client, clients, await renewCa());
  await node.start();
  writeFileSync(join(folder, 'token'), 'token\n');
});

beforeEach(() => {
  vi.stubEnv('KUBERNETES_SERVICE_HOST', undefined);
  node.gatewayPort = (gateway.address() as AddressInfo).port;
  node.state = { running: {} };
  held.length = 0;
});

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

afterAll(async () => {
  await node.stop();
  gateway.close();
  await client.delete(QUORUMNODES, { namespace, name: 'member' });
  await client.delete(HSMSIGNERS, { namespace, name: 'signer' });
  await client.close();
  rmSync(folder, { recursive: true, force: true });
});

test("reaches the signer from a namespace alone, renews the Job's deadline, and deletes the Job on close", async () => {
  const route = await open({}, { timing: { renew: 200 } });
  expect(route).toMatchObject({ url: `https://signer.${namespace}.svc:8443`, signer: 'signer' });
  const large = 'x'.repeat(2 ** 21);
  expect((await echo(route, large)).length).toBe(large.length);
  await until(async () => (await jobs())[0]!.spec.activeDeadlineSeconds! > LEASE_SECONDS, 'a later deadline');
  expect(await jobs()).toMatchObject([{ spec: { ttlSecondsAfterFinished: 0 } }]);
  await route.close();
  expect(await jobs()).toEqual([]);
  await expect(echo(route)).rejects.toMatchObject({ code: 'ECANCELED' });
});

test('a route survives a broken forward, a new CA and a deleted relay', async () => {
  const report = vi.fn();
  const route = await open({}, { report });
  const interrupted = echo(route, '', '/v1/users').catch((error: NodeJS.ErrnoException) => error.code);
  await until(() => held.length === 1, 'a request in progress');
  node.breakForwards();
  expect(await interrupted).toBe('ECONNRESET');
  await renewCa();
  expect(await echo(route)).toBe('hello');
  expect(report).not.toHaveBeenCalled();

  const [first] = await jobs();
  await node.deletePods();
  await idle(route);
  expect(await Promise.all(['a', 'b', 'c'].map((body) => echo(route, body)))).toEqual(['a', 'b', 'c']);
  expect(report.mock.calls).toEqual([[expect.stringContaining(`${clients}/${first!.metadata.name}`)]]);
  expect((await jobs()).map(({ metadata }) => metadata.name === first!.metadata.name)).toEqual([false]);
  expect(held).toHaveLength(1);
});

test('a failed route reports the cause and leaves no Job', async () => {
  await renewCa('other.svc');
  await expect(open()).rejects.toThrow(/TLS to signer\..* failed: .*other\.svc.*ConfigMap organization-ca/);
  await renewCa();
  node.gatewayPort = 1;
  await expect(open({}, { timing: { connect: 0 } })).rejects.toThrow(
    /cannot reach signer\..*ECONNREFUSED.*NetworkPolicies/,
  );
  node.state = { waiting: { reason: 'ImagePullBackOff', message: 'not found' } };
  await expect(open()).rejects.toThrow(/registry\.example\/sidecar:1 .*\(not found\).*--relay-image/);
  expect(await jobs()).toEqual([]);
});

test('the commands in the error messages grant all the access that a route needs', async () => {
  const { status } = await client.send<{ status: { token: string } }>({
    method: 'POST',
    path: `/api/v1/namespaces/${clients}/serviceaccounts/default/token`,
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} },
  });
  const config = parse(readFileSync(kubeconfig, 'utf8'));
  config.users[0].user = { token: status.token };
  const user = { kubeconfig: JSON.stringify(config, null, 2) };
  const refusal = () =>
    open(user).then(
      () => 'opened',
      (error: Error) => error.message,
    );
  const follow = async (message: string) => {
    const commands = [...message.matchAll(/^ {2}kubectl (.*)$/gm)];
    expect(commands, message).not.toEqual([]);
    for (const [, command] of commands) await kubectl(command!.replaceAll("'", '').split(' '));
  };
  const first = await refusal();
  expect(first).toMatch(
    /: get configmaps\..*: list hsmsigners.quorum-operator.io, list quorumnodes.quorum-operator.io, list pods\./s,
  );
  await follow(first);
  const relay = new RegExp(
    `namespace ${clients} .*: create jobs.batch, patch jobs.batch, delete jobs.batch, list pods, get pods/portforward, create pods/portforward\\.`,
  );
  await until(async () => relay.test(await refusal()), "the relay's permissions to be missing");
  await follow(await refusal());
  await until(async () => (await refusal()) === 'opened', 'the permissions to suffice');

  await client.patch(QUORUMNODES, { namespace, name: 'member' }, { spec: { rpc: { clients: null } } });
  await follow(await open({ 'relay-namespace': clients }).then(String, (error: Error) => error.message));
  expect(await echo(await open(user))).toBe('hello');
});

/** Stand-in for cluster DNS: redirects Services to a loopback port, and records the requested names. */
function redirectServices(port: number): string[] {
  const requested: string[] = [];
  const { connect } = Socket.prototype;
  vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...args: unknown[]) {
    const [options] = args.flat() as [{ host?: string }];
    if (options.host?.endsWith('.svc')) {
      requested.push(options.host);
      Object.assign(options, { host: '127.0.0.1', port });
    }
    return Reflect.apply(connect, this, args);
  });
  return requested;
}

test.each([
  ['a pod', '127.0.0.1'],
  ['a host with a tunnel', undefined],
])('%s that reaches the Service needs only the CA', async (_, inPod) => {
  vi.stubEnv('KUBERNETES_SERVICE_HOST', inPod);
  redirectServices(node.gatewayPort);
  writeFileSync(join(folder, 'ca.crt'), (await renewCa()).ca);
  const route = await open({ signer: 'signer', 'ca-file': join(folder, 'ca.crt'), kubeconfig: join(folder, 'none') });
  expect(await echo(route)).toBe('hello');
});

test('a pod that does not reach the Service uses a relay', async () => {
  vi.stubEnv('KUBERNETES_SERVICE_HOST', '127.0.0.1');
  const requested = redirectServices(1);
  expect(await echo(await open({ signer: 'signer' }))).toBe('hello');
  expect(requested).toEqual([`signer.${namespace}.svc`]);
  await expect(open({ signer: 'other' })).rejects.toThrow(/ECONNREFUSED.*spec\.rpc\.clients.*HsmSigner \S+\/other\b/);
});

test('--url and --ca-file need no cluster, and a burst shares a limited number of connections', async () => {
  writeFileSync(join(folder, 'ca.crt'), `\uFEFF${(await renewCa()).ca.replaceAll('\n', '\r\n')}`);
  const route = await open({
    kubeconfig: join(folder, 'none'),
    url: `https://127.0.0.1:${node.gatewayPort}`,
    'ca-file': join(folder, 'ca.crt'),
    'tls-server-name': `signer.${namespace}.svc`,
  });
  const connected = vi.fn();
  gateway.on('connection', connected);
  const bodies = Array.from({ length: 2 * MAX_REQUESTS }, (_, index) => `${index}`);
  expect(await Promise.all(bodies.map((body) => echo(route, body)))).toEqual(bodies);
  expect(connected).toHaveBeenCalledTimes(MAX_REQUESTS);
});

test.each([
  ['SIGINT', 'while the relay starts', { waiting: { reason: 'ContainerCreating' } }],
  ['SIGTERM', 'during a request', { running: {} }],
] as const)('%s %s deletes the Job and terminates the command', async (signal, _, state) => {
  node.state = state;
  const options = ['-n', namespace, '--token-file', join(folder, 'token'), '--kubeconfig', kubeconfig];
  const child = execFile(process.execPath, [PLUGIN, 'signer', 'users', ...options]);
  onTestFinished(() => void child.kill('SIGKILL'));
  await until(async () => ('running' in state ? held : await jobs()).length === 1, 'the command to wait', 110_000);
  child.kill(signal);
  expect(await once(child, 'exit')).toEqual([null, signal]);
  expect(await jobs()).toEqual([]);
});
