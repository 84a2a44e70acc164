import { execFile } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import type { Server } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { RESTART_ANNOTATION } from '@quorum-operator/common/api/restart-request.ts';
import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import { connect } from '@quorum-operator/common/kube/client.ts';
import { NODES, PODS } from '@quorum-operator/common/kube/resources.ts';
import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { testConsortium, testMember } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { gatewayLog, LOG_PUBLIC_KEY } from '../test/gateway-log.ts';
import { type Output, runPlugin } from '../test/plugin.ts';
import { startStandInKubelet } from '../test/stand-in-kubelet.ts';

const unique = `sb${Date.now().toString(36)}`;
const namespace = `${unique}-alpha`;
const operatorNamespace = `${unique}-operator`;
const folder = mkdtempSync(join(tmpdir(), 'support-bundle-'));
const admin = apiServer().kubeconfig;
const client = connect({ kubeconfig: admin });
const api = new ApiClient(admin);
let kubelet: Server;

/** Has no recognizable form, so that only --check-secrets finds it in a log. */
const NODE_KEY = '5a'.repeat(32);
const LOGS = {
  [`${namespace}/member-0/door`]: gatewayLog(),
  [`${namespace}/member-0/door.previous`]: ['postgres://signer:CanaryUrl@db/signer'],
  [`${namespace}/member-0/geth`]: ['Fatal: login with CanaryFlag1 failed', `bad key 0x${NODE_KEY}`],
  [`${operatorNamespace}/operator/operator`]: ['{"msg":"leading","password":"CanaryField"}'],
};

const run = (kubeconfig: string, ...args: string[]): Promise<Output> =>
  runPlugin(args, { cwd: folder, env: { ...process.env, KUBECONFIG: kubeconfig } });

async function create(apiVersion: string, kind: string, metadata: object, rest: object = {}): Promise<void> {
  const reply = await api.create({ apiVersion, kind, metadata, ...rest } as never);
  expect(reply.status, reply.text).toBe(201);
}

async function createPod(key: { namespace: string; name: string }, own: object, states: object[]): Promise<void> {
  const statuses = states.map((state) => ({ image: 'i:1', imageID: 'i@1', ready: false, restartCount: 0, ...state }));
  const containers = (states as { name: string }[]).map(({ name }) => ({
    name,
    image: 'i:1',
    env: [{ name: 'VENDOR_LOGIN', value: 'CanaryVariable' }],
    args: ['-u', 'CanaryArgument'],
  }));
  await create('v1', 'ServiceAccount', { ...key });
  const spec = { nodeName: unique, serviceAccountName: key.name, containers };
  await create('v1', 'Pod', { ...key, labels: own }, { spec });
  await client.patch(PODS, key, { status: { containerStatuses: statuses } }, { subresource: 'status' });
}

/** Returns a kubeconfig for a new user who can read only these resources. */
async function userWith(user: string, resources: string[]): Promise<string> {
  const [group, name] = ['rbac.authorization.k8s.io', `${unique}-${user}`];
  const rules = [{ apiGroups: ['*'], resources, verbs: ['get', 'list'] }];
  await create(`${group}/v1`, 'ClusterRole', { name }, { rules });
  const roleRef = { apiGroup: group, kind: 'ClusterRole', name };
  await create(`${group}/v1`, 'ClusterRoleBinding', { name }, { roleRef, subjects: [{ kind: 'User', name }] });
  const kubeconfig = parse(readFileSync(admin, 'utf8'));
  kubeconfig.users[0].user.as = name;
  writeFileSync(join(folder, user), stringify(kubeconfig));
  const asUser = connect({ kubeconfig: join(folder, user) });
  await expect.poll(() => asUser.list(QUORUMNODES).catch(() => undefined), { timeout: 10_000 }).toBeDefined();
  await asUser.close();
  return join(folder, user);
}

/** Writes a bundle, unpacks it with tar, and returns its files by path. */
async function bundle(name: string, kubeconfig: string, ...args: string[]): Promise<Record<string, string>> {
  const selection = ['-n', namespace, '--operator-namespace', operatorNamespace];
  const written = await run(kubeconfig, 'support-bundle', '--to', `${name}.tar.gz`, ...selection, ...args);
  expect(written.code, written.stderr).toBe(0);
  const target = join(folder, `${name}.unpacked`);
  mkdirSync(target);
  await promisify(execFile)('tar', ['-xzf', `${name}.tar.gz`, '--strip-components=1', '-C', target], { cwd: folder });
  const paths = readdirSync(target, { recursive: true, encoding: 'utf8' });
  const files = paths.filter((path) => statSync(join(target, path)).isFile());
  return Object.fromEntries(files.map((path) => [path, readFileSync(join(target, path), 'utf8')]));
}

beforeAll(async () => {
  await installCrds(api);
  kubelet = await startStandInKubelet(client, unique, LOGS);
  for (const name of [namespace, operatorNamespace]) await create('v1', 'Namespace', { name });
  await client.create(CONSORTIUMS, testConsortium(unique));
  const spec = { role: 'Member', extraArgs: ['--fork.api-token=CanaryFlag1'] };
  const node = testMember(unique, 'QuorumNode', 'member', spec);
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': 'CanaryAnnotation' };
  await client.create(QUORUMNODES, { ...node, metadata: { ...node.metadata, annotations } });
  const own = { [labels.managedBy]: MANAGED_BY, [labels.consortium]: unique };
  const lastState = { terminated: { exitCode: 1, message: 'password=CanaryTermination' } };
  await createPod({ namespace, name: 'member-0' }, own, [
    { name: 'door', state: { running: {} }, lastState },
    { name: 'geth', state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState },
  ]);
  await createPod({ namespace: operatorNamespace, name: 'operator' }, { [labels.name]: 'quorum-operator' }, [
    { name: 'operator', state: { running: {} } },
  ]);
  const stringData = { nodekey: NODE_KEY, pin: 'CanarySecret' };
  await create('v1', 'Secret', { namespace, name: 'member-nodekey', labels: own }, { stringData });
  await create('v1', 'ConfigMap', { namespace, name: 'application' }, { data: { login: 'CanaryConfigMap' } });
  const event = { involvedObject: { namespace, kind: 'Pod' }, reason: 'Refused', message: 'Bearer CanaryEvent1' };
  await create('v1', 'Event', { namespace, name: 'refused' }, event);
});

afterAll(async () => {
  kubelet.closeAllConnections();
  kubelet.close();
  await client.delete(PODS, { namespace, name: 'member-0' }, { gracePeriodSeconds: 0 });
  await client.delete(PODS, { namespace: operatorNamespace, name: 'operator' }, { gracePeriodSeconds: 0 });
  await client.delete(QUORUMNODES, { namespace, name: 'member' });
  await client.delete(CONSORTIUMS, { name: unique });
  await client.delete(NODES, { name: unique });
  await client.close();
  api.close();
  rmSync(folder, { recursive: true });
});

const verify = (file: string) => run(admin, 'logs', 'verify', file, '--public-key', LOG_PUBLIC_KEY);

describe('support-bundle', () => {
  test('writes a complete bundle without any canary, and needs no permission on Secrets', async () => {
    const reader = await userWith('reader', [
      ...['consortiums', 'quorumnodes', 'tesseranodes', 'hsmsigners', 'quorumbackups', 'checklistreports', 'pods'],
      ...['pods/log', 'statefulsets', 'deployments', 'jobs', 'services', 'configmaps', 'persistentvolumeclaims'],
      ...['networkpolicies', 'poddisruptionbudgets', 'resourcequotas', 'limitranges', 'events', 'leases', 'nodes'],
      'namespaces',
    ]);
    const files = await bundle('all', reader);
    expect(Object.keys(files).filter((path) => /canary/i.test(files[path]!))).toEqual([]);
    expect(JSON.parse(files['bundle.json']!)).toMatchObject({ omitted: [], secretsChecked: false });
    expect(files).toMatchObject({
      'status.txt': expect.stringContaining('member'),
      'versions.json': expect.stringContaining('gitVersion'),
      'resources/_cluster/Consortium.yaml': expect.stringContaining(unique),
      [`resources/${namespace}/QuorumNode.yaml`]: expect.stringContaining('--fork.api-token=[redacted]'),
      [`events/${namespace}.yaml`]: expect.stringContaining('Refused'),
      [`logs/${namespace}/member-0/geth.log`]: expect.stringContaining('Fatal: login with [redacted] failed'),
      [`logs/${namespace}/member-0/door.previous.log`]: expect.stringContaining('@db/signer'),
      [`logs/${operatorNamespace}/operator/operator.log`]: expect.stringContaining('leading'),
    });
    expect(statSync(join(folder, 'all.tar.gz')).mode & 0o777).toBe(0o600);
    expect(await verify('all.tar.gz')).toMatchObject({ code: 0 });

    const refused = await run(reader, 'support-bundle', '-n', namespace, '--check-secrets', '--to', 'refused');
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('list secrets') });
    expect(existsSync(join(folder, 'refused'))).toBe(false);
  });

  test('removes a bare key from a log with --check-secrets', async () => {
    const files = await bundle('checked', admin, '--check-secrets');
    expect(files[`logs/${namespace}/member-0/geth.log`]).toContain('bad key 0x[redacted]');
    expect(Object.values(files).join()).not.toMatch(new RegExp(`canary|${NODE_KEY}`, 'i'));
  });

  test('lists what the user may not read, and writes the rest', async () => {
    const files = await bundle('partial', await userWith('tenant', ['quorumnodes', 'pods']));
    const omitted = JSON.parse(files['bundle.json']!).omitted.map(({ what }: { what: string }) => what);
    expect(omitted).toEqual(expect.arrayContaining(['consortiums', `logs/${namespace}/member-0/door.log`]));
    expect(files).toHaveProperty([`resources/${namespace}/QuorumNode.yaml`]);
  });

  test('keeps an existing file', async () => {
    writeFileSync(join(folder, 'existing'), 'mine');
    expect(await run(admin, 'support-bundle', '-n', namespace, '--to', 'existing')).toMatchObject({ code: 1 });
    expect(readFileSync(join(folder, 'existing'), 'utf8')).toBe('mine');
  });
});

test.each(['raw', 'json'])('logs verify accepts logs -o %s, and detects a change to it', async (format) => {
  const { stdout } = await run(admin, 'logs', '-n', namespace, '-o', format);
  expect(stdout, 'the log of a container in CrashLoopBackOff').toContain('Fatal');
  writeFileSync(join(folder, format), stdout);
  expect(await verify(format)).toMatchObject({ code: 0, stdout: expect.stringContaining('6 hash-chained') });
  writeFileSync(join(folder, format), stdout.replace('"amount":"500"', '"amount":"900"'));
  expect(await verify(format)).toMatchObject({ code: 1, stdout: expect.stringContaining('changed') });
});

test('restart names the pod in its request, which outlasts --wait and ends with --cancel', async () => {
  const request = async () =>
    (await client.get(QUORUMNODES, { namespace, name: 'member' }))?.metadata.annotations?.[RESTART_ANNOTATION];
  const waited = await run(admin, 'restart', 'member', '-n', namespace, '--wait', '0.1');
  expect(waited).toMatchObject({ code: 1, stderr: expect.stringContaining('--cancel') });
  expect(await request()).toBe((await client.get(PODS, { namespace, name: 'member-0' }))!.metadata.uid);
  expect(await run(admin, 'restart', `${namespace}/member`, '--cancel')).toMatchObject({ code: 0 });
  expect(await request()).toBeUndefined();
});
