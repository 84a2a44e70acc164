/** Follows docs/unattended.md on a cluster, with a real projected token and the cluster's own JWKS. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { portForward } from '@quorum-operator/tools/cluster/port-forward.ts';
import { ADMINISTRATOR, enrolUsers } from '@quorum-operator/tools/demo/enrolment.ts';
import { EXAMPLE, type Images, imageOf, REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import { jsonLines } from '@quorum-operator/tools/demo/jobs.ts';
import { applyExample, CLIENT_NAMESPACE, organizationCa } from '@quorum-operator/tools/demo/network.ts';
import { ADMIN_SCOPE, createIssuer, createLoginKey, type Issuer } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { quorum } from '../src/scenario/kubectl-quorum.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { hasCluster, openSharedCluster } from '../src/scenario/shared-cluster.ts';
import { RELAY_PORT, startRelay } from '../src/scenario/workstation.ts';

const BACKEND = join(REPOSITORY, 'examples', 'unattended-backend');
const SIGNER = ['alpha-signer', '-n', 'demo-alpha'];
const HOST = 'alpha-signer.demo-alpha.svc';
const STARTS = 'jsonpath={.items[*].metadata.uid} {.items[*].status.initContainerStatuses[*].state}';
const CLIENTS = ['-n', CLIENT_NAMESPACE];

/** The example network reduced to alpha's validator and signer, with sessions that expire within the test. */
async function smallNetwork(): Promise<object[]> {
  const changes: Record<string, object> = {
    demo: { validators: [{ organization: 'alpha', node: 'alpha-validator' }] },
    'alpha-validator': {},
    'alpha-signer': { sessions: { defaultMinutes: 1, maxMinutes: 1 } },
  };
  return parseAllDocuments(await readFile(EXAMPLE, 'utf8'))
    .map((document) => document.toJS())
    .filter(({ kind, metadata }) => kind === 'Namespace' || metadata.name in changes)
    .map((manifest) => ({ ...manifest, spec: { ...manifest.spec, ...changes[manifest.metadata.name] } }));
}

describe.skipIf(!hasCluster() || process.env.QUORUM_NIGHTLY !== '1')('an unattended backend (QUORUM_NIGHTLY=1)', () => {
  let cluster: Cluster;
  let images: Images;
  let humans: Issuer;
  let folder: string;
  let relay: { port: number; stop(): void } | undefined;

  const kubectl = async (...args: string[]) => (await cluster.kubectl(args)).stdout;
  const file = async (name: string, text: string) => {
    await writeFile(join(folder, name), text, { mode: 0o600 });
    return join(folder, name);
  };
  const signer = async (...args: string[]) => {
    const { code, stderr } = await quorum(cluster, 'signer', ...args, '--signer', ...SIGNER);
    return code === 0 ? 'done' : stderr;
  };

  beforeAll(async () => {
    ({ cluster, images } = await openSharedCluster());
    folder = await mkdtemp(join(tmpdir(), 'quorum-unattended-'));
    await removeNetworks(cluster);
    humans = (await applyExample(cluster, await smallNetwork())).get('alpha')!;
    const ready = ['wait', 'hsmsigners,quorumnodes', '--all', '-n', 'demo-alpha', '--for=condition=Ready'];
    await cluster.kubectl([...ready, '--timeout=420s'], { timeoutMs: 900_000 });
    await startRelay(cluster, HOST);
  }, 900_000);

  afterAll(async () => {
    relay?.stop();
    if (folder) await rm(folder, { recursive: true, force: true });
    if (!cluster) return;
    const created = ['deployment/payments', 'serviceaccount/payments', 'secret/payments-password', 'pod/door-relay'];
    await kubectl(
      'delete',
      ...created,
      'configmap/alpha-ca',
      'configmap/payments-code',
      ...CLIENTS,
      '--ignore-not-found',
    );
    await removeNetworks(cluster);
  });

  test('signs with its projected token, and again after its session has expired', async () => {
    const passwords = await enrolUsers(cluster, images, humans, 'alpha-validator', []);
    await kubectl('patch', 'hsmsigner', ...SIGNER, '--type=json', `--patch-file=${BACKEND}/signer-patch.yaml`);
    const input = (await readFile(join(BACKEND, 'backend.yaml'), 'utf8'))
      .replace(/image: node:\S+/, `image: ${imageOf(images, 'fixture-client')}`)
      .replace('value: "60"', 'value: "5"');
    await cluster.kubectl(['apply', '-f', '-'], { input });

    const { issuer } = JSON.parse(await kubectl('get', '--raw', '/.well-known/openid-configuration'));
    const code = ['--code-file', join(folder, 'code')];
    const administrator = [
      ...['--token-file', await file('admin.jwt', await humans.token(ADMINISTRATOR, ADMIN_SCOPE))],
      ...['--password-file', await file('admin-password', passwords.get(ADMINISTRATOR)!)],
    ];
    const subject = `system:serviceaccount:${CLIENT_NAMESPACE}:payments`;
    expect(await signer('invite', subject, '--issuer', issuer, ...administrator, ...code)).toBe('done');
    const password = await file('password', `${randomBytes(32).toString('base64')}\n`);
    const token = await kubectl('create', 'token', 'payments', ...CLIENTS, '--audience=quorum-operator:demo:alpha');
    const enrol = [
      'enrol',
      '--token-file',
      await file('payments.jwt', token),
      ...code,
      '--new-password-file',
      password,
    ];
    // The new issuer reaches the gateway some seconds after the patch.
    await expect.poll(() => signer(...enrol), { timeout: 180_000, interval: 2_000 }).toBe('done');

    const ca = await file('ca.crt', await organizationCa(cluster, 'alpha'));
    await kubectl('create', 'configmap', 'alpha-ca', ...CLIENTS, '--from-file', ca);
    await kubectl('create', 'configmap', 'payments-code', ...CLIENTS, '--from-file', join(BACKEND, 'backend.ts'));
    await kubectl('create', 'secret', 'generic', 'payments-password', ...CLIENTS, '--from-file', password);
    const events = async () =>
      jsonLines(await kubectl('logs', 'deployment/payments', ...CLIENTS))
        .map(({ event, reason }) => reason ?? event)
        .join(' ');
    await expect.poll(events, { timeout: 360_000, interval: 3_000 }).toMatch(/sent .*session_invalid .*session .*sent/);
  }, 900_000);

  test('a new key in the ConfigMap or in jwks reaches the gateway without a restart', async () => {
    const pods = async () =>
      kubectl('get', 'pods', '-n', 'demo-alpha', '-l', 'quorum-operator.io/signer', '-o', STARTS);
    const before = await pods();
    relay = await portForward(cluster, RELAY_PORT);
    const ca = await organizationCa(cluster, 'alpha');
    const status = async (issuer: Issuer) => {
      const headers = { authorization: `Bearer ${await issuer.token('alice', 'rpc://eth_*')}` };
      const sent = request({ host: '127.0.0.1', port: relay!.port, servername: HOST, ca, method: 'POST', headers });
      const [response] = await once(sent.end('{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}'), 'response');
      return response.resume().statusCode;
    };
    const second = await createIssuer('demo', 'alpha', await createLoginKey());
    const third = await createIssuer('demo', 'alpha', await createLoginKey());
    const statuses = () => Promise.all([humans, second, third].map(status));
    const soon = { timeout: 180_000, interval: 500 };
    expect(await statuses()).toEqual([200, 401, 401]);

    const data = { 'jwks.json': JSON.stringify(second.jwks) };
    await kubectl('patch', 'configmap', 'users-jwks', '-n', 'demo-alpha', '-p', JSON.stringify({ data }));
    await expect.poll(statuses, soon).toEqual([401, 200, 401]);

    const value = { issuer: third.issuer, jwks: JSON.stringify(third.jwks) };
    const patch = JSON.stringify([{ op: 'replace', path: '/spec/issuers/0', value }]);
    await kubectl('patch', 'hsmsigner', ...SIGNER, '--type=json', '-p', patch);
    await expect.poll(statuses, soon).toEqual([401, 401, 200]);
    expect(before).toContain('startedAt');
    expect(await pods()).toBe(before);
  });
});
