import { X509Certificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { GROUP, labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import { type TokenConfig, tokenConfigSchema } from '@quorum-operator/common/contracts/token-config.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Job, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import {
  CONFIGMAPS,
  DEPLOYMENTS,
  JOBS,
  NAMESPACES,
  NETWORKPOLICIES,
  PODDISRUPTIONBUDGETS,
  PODS,
  ROLEBINDINGS,
  ROLES,
  SECRETS,
  SERVICEACCOUNTS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { Condition, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { controllerReference } from '@quorum-operator/common/kube/types.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { readAuditLog, writes } from '@quorum-operator/common/test/api-server/audit.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { initToken } from '@quorum-operator/signer-sidecar/features/hsm-tokens/init.ts';
import { SOFTHSM_MODULE } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import pino from 'pino';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import { createdToken } from '../../../test/hsm-signer/fixtures.ts';
import { mirrored, mutatePods } from '../../../test/kube/mutating-webhook.ts';
import { applyDefaultAccount } from '../../../test/workload/namespace-setup.ts';
import {
  prepareCluster,
  startControllers,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { timestamp } from '../../base/timestamp.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { inspect } from '../../domain/pki/inspect.ts';
import { secretData, secretText } from '../../domain/pki/secrets.ts';
import { hsmSignerController } from './controller.ts';

/** The test API server runs no pods, so the tests run the token Job's program with SoftHSM and the Job's RBAC. */

const unique = Date.now().toString(36);
const folder = mkdtempSync(join(tmpdir(), 'hsm-signer-api-'));
const running: TestOperator[] = [];
let client: KubeClient;
let api: ApiClient;

/** Starts an operator with only the HsmSigner controller, so no Consortium controller registers namespaces. */
async function startOperator(more: Record<string, string> = {}, gateways?: ControllerDeps['gateways']): Promise<void> {
  const environment = {
    ...more,
    OPERATOR_NAMESPACE: 'operator',
    SIDECAR_IMAGE: 'sidecar:1',
    DEFAULT_SOFTHSM_IMAGE: 'softhsm:1',
    DEFAULT_POSTGRES_IMAGE: 'postgres:1',
  };
  running.push(
    await startControllers(apiServer().kubeconfig, environment, (deps) => [hsmSignerController(deps)], gateways),
  );
}

beforeAll(async () => {
  api = new ApiClient(apiServer().kubeconfig);
  client = await prepareCluster(apiServer().kubeconfig, `hs-operator-${unique}`);
});
afterEach(() => Promise.all(running.splice(0).map((operator) => operator.stop())));
afterAll(async () => {
  api.close();
  await client.close();
  rmSync(folder, { recursive: true });
});

/** Creates a Consortium with one organization, and prepares its namespace as the Consortium controller would. */
async function prepare(name: string): Promise<string> {
  const namespace = `${name}-alpha`;
  const own = {
    [labels.managedBy]: MANAGED_BY,
    [labels.consortium]: name,
    [labels.organization]: 'alpha',
    'pod-security.kubernetes.io/enforce': 'restricted',
  };
  const ca = await createCa({ commonName: name, now: new Date(), days: 10 });
  await api.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels: own } });
  await client.create(SECRETS, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'organization-ca', namespace, labels: own },
    type: 'kubernetes.io/tls',
    data: secretData({ 'tls.crt': ca.certificatePem, 'tls.key': ca.keyPem }),
  });
  await client.create(CONFIGMAPS, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'organization-ca', namespace, labels: own },
    data: { 'ca.crt': ca.certificatePem },
  });
  await client.create(CONSORTIUMS, testConsortium(name, ['alpha']));
  return namespace;
}

function createSigner(consortium: string, spec: object = {}): Promise<KubeObject> {
  const database = { provision: { storage: { size: '1Gi' } } };
  return client.create(HSMSIGNERS, testMember(consortium, 'HsmSigner', 'alpha-signer', { database, ...spec }));
}

async function signer(namespace: string): Promise<HsmSigner> {
  return (await client.get(HSMSIGNERS, { namespace, name: 'alpha-signer' }))!;
}

async function condition(namespace: string, type: string): Promise<Condition | undefined> {
  return (await signer(namespace)).status?.conditions?.find((each) => each.type === type);
}

function settled(namespace: string, reason: string, type = 'Ready'): Promise<void> {
  return vi.waitFor(async () => expect((await condition(namespace, type))?.reason).toBe(reason), {
    timeout: 30_000,
    interval: 50,
  });
}

const get = <T extends KubeObject>(type: ResourceType<T>, namespace: string, name: string) =>
  client.get(type, { namespace, name });

function appears<T extends KubeObject>(type: ResourceType<T>, namespace: string, name: string): Promise<T> {
  return until(() => get(type, namespace, name), `${type.plural} ${name}`, 30_000, 50);
}

async function serviceAccountToken(namespace: string, name: string): Promise<string> {
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`;
  const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: { expirationSeconds: 600 } };
  const reply = await api.request('POST', path, { body });
  expect(reply.status, reply.text).toBe(201);
  return JSON.parse(reply.text).status.token;
}

async function runJob(namespace: string): Promise<string> {
  const directory = mkdtempSync(join(folder, 'job-'));
  const cluster = parse(readFileSync(apiServer().kubeconfig, 'utf8')).clusters[0].cluster;
  const pins = await get(SECRETS, namespace, 'alpha-signer-pin');
  const configMap = await get(CONFIGMAPS, namespace, 'alpha-signer-token');
  const file = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  mkdirSync(join(directory, 'softhsm'));
  const config: TokenConfig = {
    ...(JSON.parse(configMap!.data!['config.json']!) as TokenConfig),
    modulePath: SOFTHSM_MODULE,
    softhsm: { directory: join(directory, 'softhsm'), securityOfficerPinFile: file('so', secretText(pins, 'so-pin')!) },
    pins: {
      serviceFile: file('service', secretText(pins, 'service-pin')!),
      accountFile: file('account', secretText(pins, 'account-pin')!),
    },
    apiServer: {
      url: cluster.server,
      tokenFile: file('token', await serviceAccountToken(namespace, 'alpha-signer-token')),
      caFile: file('ca', Buffer.from(cluster['certificate-authority-data'], 'base64').toString()),
    },
  };
  const outcome = await initToken(config, pino({ level: 'silent' }));
  await endJob(namespace, 'Complete');
  return outcome;
}

async function endJob(namespace: string, type: 'Complete' | 'Failed', at = new Date(), reason = 'Test'): Promise<void> {
  const time = timestamp(at);
  const before = type === 'Complete' ? 'SuccessCriteriaMet' : 'FailureTarget';
  const conditions = [before, type].map((each) => ({
    type: each,
    status: 'True',
    reason,
    message: 'as the test says',
    lastTransitionTime: time,
    lastProbeTime: time,
  }));
  const ended = type === 'Complete' ? { succeeded: 1, completionTime: time } : { failed: 1 };
  await client.patch(
    JOBS,
    { namespace, name: 'alpha-signer-token' },
    { status: { startTime: time, ...ended, conditions } },
    { subresource: 'status' },
  );
}

async function runDatabase(namespace: string): Promise<void> {
  const statefulSet = await appears(STATEFULSETS, namespace, 'alpha-signer-postgres');
  const name = 'alpha-signer-postgres-0';
  const { spec } = statefulSet.spec.template;
  // Pod admission requires the default ServiceAccount, and no controller creates it here.
  await applyDefaultAccount(client, namespace);
  await client.create(PODS, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, labels: statefulSet.spec.template.metadata!.labels! },
    // Pod Security is enforced, so creating the pod also checks that the template complies.
    spec: {
      ...spec,
      volumes: [...spec.volumes!, { name: 'data', persistentVolumeClaim: { claimName: `data-${name}` } }],
    },
  });
  const ready = { type: 'Ready', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' };
  await client.patch(PODS, { namespace, name }, { status: { conditions: [ready] } }, { subresource: 'status' });
}

function watchSigner({ metadata: { namespace, resourceVersion } }: HsmSigner): {
  /** Stops once the watch has delivered two accounts with this reason. The watch can lag behind a read. */
  stopAt(reason: string): Promise<{ accounts: number; reason: string | undefined }[]>;
} {
  const stop = new AbortController();
  const states: { accounts: number; reason: string | undefined }[] = [];
  const options = {
    namespace,
    resourceVersion: resourceVersion!,
    timeoutSeconds: 120,
    signal: stop.signal,
  };
  const watching = (async () => {
    for await (const { object } of client.watch(HSMSIGNERS, options)) {
      const { accounts = [], conditions = [] } = (object as unknown as HsmSigner).status ?? {};
      const ready = conditions.find(({ type }) => type === 'Ready');
      states.push({ accounts: accounts.length, reason: ready?.reason });
    }
  })().catch((error: unknown) => {
    if (!stop.signal.aborted) throw error;
  });
  return {
    stopAt: async (reason) => {
      await expect.poll(() => states).toContainEqual({ accounts: 2, reason });
      stop.abort();
      await watching;
      return states;
    },
  };
}

/** Waits for two seconds without writes, then returns all writes to the namespace except Events. */
async function writesOnceIdle(namespace: string): Promise<string[]> {
  for (let last = -1; ; ) {
    const made = writes(await readAuditLog(apiServer().auditLog))
      .filter((entry) => entry.namespace === namespace && entry.resource !== 'events')
      .map(({ verb, resource, name }) => `${verb} ${resource} ${name}`);
    if (made.length === last) return made;
    last = made.length;
    await sleep(2000);
  }
}

it("creates the token with a least-privilege Job, removes the Job's RBAC, and becomes Ready", async () => {
  const namespace = await prepare(`good-${unique}`);
  await startOperator();
  await createSigner(`good-${unique}`);
  await settled(namespace, 'TokenPending');
  const job = await appears(JOBS, namespace, 'alpha-signer-token');
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'dry', namespace }, spec: job.spec.template.spec };
  const admitted = await api.create(pod, { query: { dryRun: 'All' } });
  expect(admitted.status, admitted.text).toBe(201);
  expect((await get(SERVICES, namespace, 'alpha-signer'))?.spec.selector).toEqual({ [labels.signer]: 'alpha-signer' });
  const pins = await get(SECRETS, namespace, 'alpha-signer-pin');
  expect(new Set(Object.values(pins!.data!)).size).toBe(3);
  const policy = await get(NETWORKPOLICIES, namespace, 'alpha-signer-token');
  expect(policy!.spec.egress!.length).toBeGreaterThan(0);
  for (const { to, ports } of policy!.spec.egress!) {
    expect(to![0]!.ipBlock!.cidr).toMatch(/\/(32|128)$/);
    expect(ports).toHaveLength(1);
  }

  const secrets = `/api/v1/namespaces/${namespace}/secrets`;
  const as = { user: `system:serviceaccount:${namespace}:alpha-signer-token`, groups: ['system:serviceaccounts'] };
  const mayRead = async (path: string) => (await api.request('GET', path, { as })).status;
  expect(await mayRead(`${secrets}/alpha-signer-token`)).toBe(200);
  expect(await mayRead(`${secrets}/alpha-signer-pin`)).toBe(403);
  expect(await mayRead(`${secrets}/organization-ca`)).toBe(403);
  expect(await mayRead(secrets)).toBe(403);
  expect(await runJob(namespace)).toBe('made');
  await settled(namespace, 'DatabaseStarting');
  await runDatabase(namespace);
  await settled(namespace, 'Usable');

  const { status } = await signer(namespace);
  expect(status?.accounts).toEqual([
    {
      name: 'default',
      address: expect.stringMatching(/^0x[0-9a-fA-F]{40}$/),
      publicKey: expect.stringMatching(/^0x04[0-9a-f]{128}$/),
      keyId: expect.stringMatching(/^[0-9a-f]{32}$/),
      attributes: expect.objectContaining({ sensitive: true, extractable: false, sign: true, signOnly: true }),
    },
  ]);
  expect(status?.service).toMatchObject({ label: 'alpha-signer-service', publicKey: expect.stringMatching(/^0x04/) });
  expect(status?.token?.label).toBe('alpha-signer');
  expect(status?.database).toMatchObject({ kind: 'Provision', ready: true });
  const client509 = inspect(secretText(await get(SECRETS, namespace, 'alpha-signer-database-tls'), 'tls.crt')!);
  expect(client509).toMatchObject({ commonName: 'alpha-signer.signer.database', usages: ['client'] });
  expect(client509.uris).toEqual([`quorum-operator://good-${unique}/alpha/signer/alpha-signer`]);

  // The signer can be Ready before the operator sees the Job complete and removes its RoleBinding.
  await expect.poll(() => mayRead(`${secrets}/alpha-signer-token`)).toBe(403);
  await vi.waitFor(async () => {
    for (const type of [JOBS, ROLES, ROLEBINDINGS, SERVICEACCOUNTS, NETWORKPOLICIES, CONFIGMAPS]) {
      const found = await get<KubeObject>(type, namespace, 'alpha-signer-token');
      expect(found?.metadata.deletionTimestamp ?? found, type.plural).toSatisfy(
        (left) => left === undefined || typeof left === 'string',
      );
    }
  }, 30_000);
});

it('reports a missing database password, keeps it out of the status, and creates one fingerprint key', async () => {
  const namespace = await prepare(`password-${unique}`);
  await startOperator();
  const postgres = {
    host: 'db.example',
    name: 'signer',
    user: 'app.signer@example',
    passwordSecretRef: { name: 'rds' },
  };
  await createSigner(`password-${unique}`, { database: { postgres } });
  const expectReadyMessage = (text: RegExp) =>
    vi.waitFor(async () => expect((await condition(namespace, 'Ready'))?.message).toMatch(text), 30_000);
  await settled(namespace, 'DatabaseCredentialsNotFound');
  await expectReadyMessage(/Secret rds.*spec\.database\.postgres\.passwordSecretRef.*exist/);
  const fingerprints = await appears(SECRETS, namespace, 'alpha-signer-fingerprint-keys');
  expect(secretText(fingerprints, 'key')).toHaveLength(43);

  // The operator does not watch the user's Secret, so change the signer to trigger a reconcile.
  const changed = (step: string) =>
    client.patch(HSMSIGNERS, { namespace, name: 'alpha-signer' }, { metadata: { annotations: { step } } });
  const metadata = { name: 'rds', namespace };
  await client.create(SECRETS, { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password: '\n' } });
  await changed('empty');
  await expectReadyMessage(/Secret rds.*key password/);
  await client.patch(SECRETS, metadata, { stringData: { password: 'never-shown\n' } });
  await settled(namespace, 'TokenPending');
  expect(JSON.stringify(await signer(namespace))).not.toContain('never-shown');
  expect((await get(SECRETS, namespace, 'alpha-signer-fingerprint-keys'))?.data).toEqual(fingerprints.data);
  expect(await get(SECRETS, namespace, 'alpha-signer-database-tls')).toBeUndefined();
});

it('generates keys added to the spec, keeps existing keys, and marks retired ones', async () => {
  const namespace = await prepare(`grow-${unique}`);
  await startOperator();
  await createSigner(`grow-${unique}`, { database: { embedded: {} } });
  await settled(namespace, 'TokenPending');
  await appears(JOBS, namespace, 'alpha-signer-token');
  await runJob(namespace);
  await settled(namespace, 'Usable');
  const [first] = (await signer(namespace)).status!.accounts!;
  await vi.waitFor(async () => expect(await get(JOBS, namespace, 'alpha-signer-token')).toBeUndefined(), 30_000);

  const keys = [{ name: 'default', retired: true }, { name: 'treasury' }];
  await client.patch(HSMSIGNERS, { namespace, name: 'alpha-signer' }, { spec: { keys } });
  await settled(namespace, 'KeysNotInToken');
  expect(await condition(namespace, 'TokenPresent')).toMatchObject({ status: 'True' });
  await appears(JOBS, namespace, 'alpha-signer-token');
  expect(await runJob(namespace)).toBe('keys added');
  await settled(namespace, 'Usable');
  const { accounts } = (await signer(namespace)).status!;
  expect(accounts).toEqual([
    { ...first, retired: true },
    expect.objectContaining({ name: 'treasury', address: expect.not.stringMatching(first!.address) }),
  ]);
  expect((await condition(namespace, 'Ready'))?.message).not.toContain(first!.address);
});

it('keeps updating the certificates of a database that is no longer in the spec', async () => {
  const namespace = await prepare(`left-${unique}`);
  await startOperator();
  await createSigner(`left-${unique}`);
  const names = ['alpha-signer-postgres-tls', 'alpha-signer-database-tls'];
  for (const name of names) await appears(SECRETS, namespace, name);
  const database = { provision: null, embedded: {} };
  await client.patch(HSMSIGNERS, { namespace, name: 'alpha-signer' }, { spec: { database } });
  await vi.waitFor(async () => expect((await signer(namespace)).status?.database?.kind).toBe('Embedded'), 30_000);
  for (const name of names) {
    await client.patch(SECRETS, { namespace, name }, { data: secretData({ 'ca.crt': 'of before' }) });
    await vi.waitFor(async () => {
      expect(secretText(await get(SECRETS, namespace, name), 'ca.crt')).toContain('BEGIN CERTIFICATE');
    }, 30_000);
  }
});

it('creates the token Job but no database while the CA is missing, and reports the certificate', async () => {
  const namespace = await prepare(`no-ca-${unique}`);
  await client.delete(SECRETS, { namespace, name: 'organization-ca' });
  await startOperator();
  await createSigner(`no-ca-${unique}`);
  await appears(JOBS, namespace, 'alpha-signer-token');
  await expect
    .poll(async () => (await signer(namespace)).status?.conditions)
    .toEqual(
      expect.arrayContaining([
        expect.objectContaining({ type: 'Ready', status: 'False', reason: 'CertificateNotReady' }),
        expect.objectContaining({ type: 'CertificatesValid', status: 'False', reason: 'CertificateNotReady' }),
      ]),
    );
  expect(await get(STATEFULSETS, namespace, 'alpha-signer-postgres')).toBeUndefined();
});

it("gives the Job a vendor module's files and HSM egress, and does not retry a rejected PIN", async () => {
  const namespace = await prepare(`device-${unique}`);
  await startOperator();
  await client.create(SECRETS, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'pins', namespace },
    data: secretData({ 'service-pin': 'cu-service:22222222', 'account-pin': 'cu-accounts:33333333' }),
  });
  await createSigner(`device-${unique}`, {
    module: {
      image: 'vendor:1',
      path: '/opt/cloudhsm/lib/libcloudhsm_pkcs11.so',
      config: { configMapRef: { name: 'cloudhsm' } },
      environment: [{ name: 'VENDOR_CONFIG', value: '/etc/quorum/hsm-config/cloudhsm-pkcs11.cfg' }],
      egress: [{ cidr: '192.0.2.0/24', ports: [2223] }],
    },
    token: { label: 'hsm1', service: { label: 'hsm1' }, pinSecretRef: { name: 'pins' } },
    database: { embedded: {} },
  });
  const job = await appears(JOBS, namespace, 'alpha-signer-token');
  const { spec } = job.spec.template;
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'dry', namespace }, spec };
  expect((await api.create(pod, { query: { dryRun: 'All' } })).status).toBe(201);
  expect(spec.volumes!.map(({ name }) => name)).toEqual(expect.arrayContaining(['hsm-config']));
  expect(JSON.stringify(spec)).not.toContain('softhsm');
  expect(spec.containers[0]!.env).toEqual([
    { name: 'VENDOR_CONFIG', value: '/etc/quorum/hsm-config/cloudhsm-pkcs11.cfg' },
  ]);
  const policy = await get(NETWORKPOLICIES, namespace, 'alpha-signer-token');
  expect(policy!.spec.egress).toContainEqual({
    to: [{ ipBlock: { cidr: '192.0.2.0/24' } }],
    ports: [{ port: 2223, protocol: 'TCP' }],
  });

  // A secret store rewrites the Secret with the same PINs.
  await client.patch(SECRETS, { namespace, name: 'pins' }, { metadata: { annotations: { synced: 'now' } } });
  await endJob(namespace, 'Failed', new Date(Date.now() - 3_600_000), 'PodFailurePolicy');
  await settled(namespace, 'PinRefused');
  await sleep(1_500);
  expect((await get(JOBS, namespace, 'alpha-signer-token'))?.metadata.uid).toBe(job.metadata.uid);
  const changed = { data: secretData({ 'account-pin': 'cu-accounts:44444444' }) };
  await client.patch(SECRETS, { namespace, name: 'pins' }, changed);
  await vi.waitFor(
    async () => {
      const found = await get(JOBS, namespace, 'alpha-signer-token');
      expect(found?.metadata.uid !== job.metadata.uid || found?.metadata.deletionTimestamp).toBeTruthy();
    },
    { timeout: 30_000, interval: 100 },
  );

  const key = (name: string, byte: string) => ({
    name,
    label: name,
    id: byte.repeat(16),
    address: `0x${byte.repeat(20)}`,
    publicKey: `0x04${byte.repeat(64)}`,
    attributes: {
      sensitive: true,
      extractable: false,
      alwaysSensitive: true,
      neverExtractable: true,
      local: true,
      sign: true,
      derive: true,
      modifiable: true,
    },
  });
  const file = { version: 1, label: 'hsm1', serial: '0001', keys: [key('default', 'aa')] };
  const record = { ...file, service: { label: 'hsm1', serial: '0001', keys: [key('service', 'bb')] } };
  const data = secretData({ 'token.json': JSON.stringify(record) });
  await client.patch(SECRETS, { namespace, name: 'alpha-signer-token' }, { data });
  await settled(namespace, 'Usable');
  expect((await signer(namespace)).status).toMatchObject({
    token: { label: 'hsm1', serial: '0001' },
    service: { serial: '0001', keyId: 'bb'.repeat(16) },
    accounts: [{ name: 'default', address: `0x${'aa'.repeat(20)}` }],
  });
});

it('moves from a token with a blank serial to a declared replacement, and records the event', async () => {
  const namespace = await prepare(`replace-${unique}`);
  const secret = (name: string, data: Record<string, string>, own = {}) =>
    client.create(SECRETS, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name, namespace, labels: own },
      data: secretData(data),
    });
  const on = (serial: string) => ({ ...createdToken.file, serial, service: { ...createdToken.file.service, serial } });
  await secret('pins', { 'service-pin': '22222222' });
  await secret(
    'alpha-signer-token',
    { 'token.json': JSON.stringify(on('')) },
    { [labels.managedBy]: MANAGED_BY, [labels.instance]: 'alpha-signer' },
  );
  await startOperator();
  const module = { image: 'vendor:1', path: '/usr/lib/yubihsm_pkcs11.so' };
  await createSigner(`replace-${unique}`, {
    module,
    token: { pinSecretRef: { name: 'pins' } },
    database: { embedded: {} },
  });
  await settled(namespace, 'Usable');
  await settled(namespace, 'KeysNotExportable', 'KeysExportable');

  const declared = [{ from: '', to: '#2/b' }];
  await client.patch(HSMSIGNERS, { namespace, name: 'alpha-signer' }, { spec: { token: { replacements: declared } } });
  await settled(namespace, 'ReplacementPending');
  await appears(JOBS, namespace, 'alpha-signer-token');
  const config = JSON.parse((await get(CONFIGMAPS, namespace, 'alpha-signer-token'))!.data!['config.json']!);
  expect(tokenConfigSchema.parse(config)).toMatchObject({
    account: { serial: '#2/b' },
    replacement: { earlierSerials: [''] },
  });
  expect((await signer(namespace)).status?.token?.serial).toBe('');

  // Write the Job's result directly. The sidecar's replacement.integration.test.ts runs the real Job.
  const replacement = { declared, earlierSerials: [''], accountProof: 'FirstLogin' };
  const data = secretData({ 'token.json': JSON.stringify({ ...on('#2/b'), replacement }) });
  await client.patch(SECRETS, { namespace, name: 'alpha-signer-token' }, { data });
  await settled(namespace, 'Usable');
  expect((await signer(namespace)).status).toMatchObject({ token: { serial: '#2/b' }, replacement });
  await vi.waitFor(async () => {
    const { text } = await api.request('GET', `/api/v1/namespaces/${namespace}/events`);
    for (const reason of ['TokenReplaced', 'KeysNotExportable']) expect(text).toContain(`"reason":"${reason}"`);
  }, 30_000);
});

it('stalls on an empty database after an edit, and again after the signer is recreated', async () => {
  const name = `identity-${unique}`;
  const namespace = await prepare(name);
  const key = { namespace, name: 'alpha-signer' };
  let report: object = { database: { kind: 'embedded' }, identity: { state: 'serving', id: 'one' } };
  const standIn = { status: async () => ({ signer: report }) } as unknown as ControllerDeps['gateways'];
  const delivered = async () =>
    JSON.parse((await get(CONFIGMAPS, namespace, 'alpha-signer-policies'))?.data?.['database.json'] ?? '{}');
  const poll = { timeout: 30_000 };
  await startOperator({}, standIn);
  await client.create(HSMSIGNERS, testMember(name, 'HsmSigner', key.name, {}));
  await appears(JOBS, namespace, 'alpha-signer-token');
  await runJob(namespace);
  await settled(namespace, 'Usable');
  expect(await delivered()).toEqual({ create: true, closed: false, nodes: expect.any(Array) });

  await client.create(
    QUORUMNODES,
    testMember(name, 'QuorumNode', 'a', { role: 'Member', signerRef: { name: key.name } }),
  );
  await applyDefaultAccount(client, namespace);
  const own = {
    [labels.managedBy]: MANAGED_BY,
    [labels.signer]: key.name,
    [labels.component]: 'node',
    [labels.instance]: 'a',
  };
  const securityContext = {
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const spec = { containers: [{ name: 'geth', image: 'none', securityContext }] };
  await client.create(PODS, { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a-0', namespace, labels: own }, spec });
  await client.patch(PODS, { namespace, name: 'a-0' }, { status: { podIP: '192.0.2.1' } }, { subresource: 'status' });
  await expect.poll(delivered, poll).toEqual({ id: 'one', create: false, closed: false, nodes: expect.any(Array) });

  for (const service of ['alpha-signer', 'alpha-signer-ops']) {
    const selector = async () => (await get(SERVICES, namespace, service))?.spec.selector;
    await expect.poll(selector, poll).toEqual({ [labels.signer]: key.name, [labels.instance]: 'a' });
  }

  // The patch of `kubectl apply` leaves the defaulted `embedded` in place.
  const postgres = { host: 'db.example', port: 5432, name: 'signer' };
  const database = { postgres: { ...postgres, user: 'signer', certificate: {} } };
  await client.patch(HSMSIGNERS, key, { spec: { database } });
  expect((await signer(namespace)).spec.database.embedded).toEqual({});
  report = { database: { kind: 'postgres', ...postgres }, identity: { state: 'empty' } };
  const stalled = {
    kind: 'Postgres',
    ...postgres,
    id: 'one',
    state: 'Missing',
    movedFrom: 'claim a-signer-database of QuorumNode a',
  };
  await settled(namespace, 'DatabaseMissing');
  expect((await signer(namespace)).status?.database).toEqual(stalled);

  await client.delete(HSMSIGNERS, key);
  await client.create(HSMSIGNERS, testMember(name, 'HsmSigner', key.name, { database }));
  await settled(namespace, 'DatabaseMissing');
  expect((await signer(namespace)).status?.database).toEqual(stalled);

  // Invalid policies are not delivered, but the database's record is.
  const annotations = { 'quorum-operator.io/abandon-database': 'one' };
  await client.patch(HSMSIGNERS, key, {
    metadata: { annotations },
    spec: { policies: [{ name: 'p', everyone: true, timeZone: 'Mars/Base' }] },
  });
  await expect.poll(delivered, poll).toEqual({ create: true, closed: false, nodes: expect.any(Array) });
  report = { ...report, identity: { state: 'serving', id: 'two' } };
  await expect.poll(delivered, poll).toEqual({ id: 'two', create: false, closed: false, nodes: expect.any(Array) });
});

it('makes no writes once Ready, even after an operator restart', async () => {
  const namespace = await prepare(`calm-${unique}`);
  await startOperator();
  await createSigner(`calm-${unique}`);
  await settled(namespace, 'TokenPending');
  await appears(JOBS, namespace, 'alpha-signer-token');
  await runJob(namespace);
  await runDatabase(namespace);
  await settled(namespace, 'Usable');
  const before = await writesOnceIdle(namespace);
  await running.pop()!.stop();
  await startOperator();
  await sleep(1500);
  expect(await writesOnceIdle(namespace)).toEqual(before);
});

it('reports a lost key, does not regenerate it, and recovers when it is restored', async () => {
  const namespace = await prepare(`lost-${unique}`);
  await startOperator();
  await createSigner(`lost-${unique}`, { database: { embedded: {} } });
  await settled(namespace, 'TokenPending');
  await appears(JOBS, namespace, 'alpha-signer-token');
  await runJob(namespace);
  await settled(namespace, 'Usable');
  const { address } = (await signer(namespace)).status!.accounts![0]!;
  for (const name of ['alpha-signer-token', 'alpha-signer-pin']) {
    const kept = (await get(SECRETS, namespace, name))!;
    await client.delete(SECRETS, { namespace, name }, {});
    await settled(namespace, 'KeyLost');
    const stalled = await condition(namespace, 'Stalled');
    expect(stalled).toMatchObject({ status: 'True', reason: 'KeyLost' });
    expect(stalled?.message).toContain(address);
    await sleep(500);
    expect(await get(SECRETS, namespace, name)).toBeUndefined();
    const { name: _, uid: __, resourceVersion: ___, creationTimestamp: ____, ...rest } = kept.metadata;
    await client.create(SECRETS, { ...kept, metadata: { ...rest, name } });
    await settled(namespace, 'Usable');
    expect((await signer(namespace)).status!.accounts![0]!.address).toBe(address);
  }
});

it('converges when the signer is created before its Consortium and its PIN Secret', async () => {
  const name = `order-${unique}`;
  const namespace = `${name}-alpha`;
  await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  await startOperator();
  await createSigner(name, { token: { pinSecretRef: { name: 'pins' } }, database: { embedded: {} } });
  await settled(namespace, 'ConsortiumNotFound');
  await prepare(name);
  await settled(namespace, 'PinSecretNotFound');
  expect(await get(JOBS, namespace, 'alpha-signer-token')).toBeUndefined();
  await client.create(SECRETS, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'pins', namespace },
    data: secretData({ 'so-pin': '11111111', 'service-pin': '22222222', 'account-pin': '33333333' }),
  });
  const job = await appears(JOBS, namespace, 'alpha-signer-token');
  const pin = job.spec.template.spec.volumes!.find((volume) => volume.name === 'pin');
  expect(pin!.secret!.secretName).toBe('pins');
  expect(await get(SECRETS, namespace, 'alpha-signer-pin')).toBeUndefined();
});

it('reports a failed Job and replaces it after a minute', async () => {
  const namespace = await prepare(`fail-${unique}`);
  await startOperator();
  await createSigner(`fail-${unique}`, { database: { embedded: {} } });
  await settled(namespace, 'TokenPending');
  const first = await appears(JOBS, namespace, 'alpha-signer-token');
  await endJob(namespace, 'Failed', new Date(Date.now() - 45_000));
  await settled(namespace, 'TokenJobFailed');
  await vi.waitFor(
    async () => {
      const job = await get(JOBS, namespace, 'alpha-signer-token');
      expect(
        job === undefined || job.metadata.uid !== first.metadata.uid || job.metadata.deletionTimestamp,
      ).toBeTruthy();
    },
    { timeout: 30_000, interval: 100 },
  );
});

it('reports a token Job that cannot pull, and replaces it when spec.pod names a pull Secret', async () => {
  const namespace = await prepare(`pull-${unique}`);
  await startOperator({ POD_DEFAULTS: '{"labels":{"team":"ledger"}}', CLUSTER_DOMAIN: 'corp.example' });
  await createSigner(`pull-${unique}`);
  const first = await appears(JOBS, namespace, 'alpha-signer-token');
  const { metadata, spec } = first.spec.template;
  const key = { namespace, name: 'token-pod' };
  await client.create(PODS, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, ...key, ownerReferences: [controllerReference(first)] },
    spec,
  });
  const state = { waiting: { reason: 'ImagePullBackOff' } };
  const containerStatuses = [{ name: 'token-init', image: 'i', imageID: '', ready: false, restartCount: 0, state }];
  await client.patch(PODS, key, { status: { containerStatuses } }, { subresource: 'status' });
  const pollOptions = { timeout: 30_000, interval: 50 };
  await expect
    .poll(async () => (await condition(namespace, 'Ready'))?.message, pollOptions)
    .toContain('ImagePullBackOff');

  const pod = { imagePullSecrets: [{ name: 'registry' }] };
  await client.patch(HSMSIGNERS, { namespace, name: 'alpha-signer' }, { spec: { pod } });
  for (const [type, name] of [
    [JOBS, 'alpha-signer-token'],
    [STATEFULSETS, 'alpha-signer-postgres'],
  ] as const) {
    await expect
      .poll(async () => (await get<Job | StatefulSet>(type, namespace, name))?.spec.template, pollOptions)
      .toMatchObject({ metadata: { labels: { team: 'ledger' } }, spec: pod });
  }
  const certificate = new X509Certificate(
    secretText(await get(SECRETS, namespace, 'alpha-signer-postgres-tls'), 'tls.crt')!,
  );
  expect(certificate.subjectAltName).toContain(`DNS:alpha-signer-postgres.${namespace}.svc.corp.example`);
});

it('runs signer pods that follow nodes and keys with placement Deployment, and removes them with Sidecar', async () => {
  const name = `placed-${unique}`;
  const namespace = await prepare(name);
  // The stored Deployment never equals its manifest, as under Kyverno's always-pull-images.
  await mutatePods(client, namespace, mirrored);
  await startOperator();
  const clients = [{ namespace: 'quorum-clients' }];
  await createSigner(name, { placement: 'Deployment', rpc: { clients } });
  await appears(JOBS, namespace, 'alpha-signer-token');
  await runJob(namespace);
  await runDatabase(namespace);
  await settled(namespace, 'GenesisNotReady');
  const own = { [labels.managedBy]: MANAGED_BY };
  await client.create(CONFIGMAPS, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `${name}-genesis`, namespace, labels: own },
    data: { 'genesis.json': JSON.stringify({ gasLimit: '0x3938700', config: { chainId: 83210 } }), configHash: 'c' },
  });
  // A Consortium status update would normally trigger the reconcile, but that controller is not running.
  await client.patch(HSMSIGNERS, { namespace, name: 'alpha-signer' }, { metadata: { annotations: { look: 'again' } } });
  const deployment = await appears(DEPLOYMENTS, namespace, 'alpha-signer');
  expect(deployment.spec.replicas).toBe(2);
  const { labels: podLabels } = deployment.spec.template.metadata!;
  expect((await get(SERVICES, namespace, 'alpha-signer'))?.spec.selector).toEqual({ [labels.signer]: 'alpha-signer' });
  expect(podLabels).toMatchObject({ [labels.signer]: 'alpha-signer', [labels.component]: 'signer' });
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'dry', namespace },
    spec: deployment.spec.template.spec,
  };
  const admitted = await api.create(pod, { query: { dryRun: 'All' } });
  expect(admitted.status, admitted.text).toBe(201);
  const certificate = inspect(secretText(await get(SECRETS, namespace, 'alpha-signer-tls'), 'tls.crt')!);
  expect(certificate.uris).toEqual([`quorum-operator://${name}/alpha/node/alpha-signer`]);
  await appears(PODDISRUPTIONBUDGETS, namespace, 'alpha-signer');
  await appears(NETWORKPOLICIES, namespace, 'alpha-signer');
  await settled(namespace, 'NoNode');

  await client.create<UntypedObject>(QUORUMNODES, {
    apiVersion: `${GROUP}/v1alpha1`,
    kind: 'QuorumNode',
    metadata: { name: 'alpha-member', namespace },
    spec: {
      consortiumRef: { name },
      organization: 'alpha',
      environment: 'Development',
      role: 'Member',
      tesseraRef: { name: 'alpha-tessera' },
    },
  });
  await vi.waitFor(
    async () => {
      const gateways = JSON.parse((await get(CONFIGMAPS, namespace, 'alpha-signer-doors'))!.data!['doors.json']!);
      expect(gateways.doors).toEqual([
        { name: 'alpha-member', url: `https://alpha-member.${namespace}.svc:8443`, tessera: 'alpha-tessera' },
      ]);
    },
    { timeout: 30_000, interval: 50 },
  );
  const tesseras = [{ name: 'alpha-tessera', namespace, url: `https://alpha-tessera.${namespace}.svc:9000/` }];
  await client.create(CONFIGMAPS, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `${name}-members`, namespace, labels: own },
    data: {
      'members.json': JSON.stringify({ consortium: name, organizations: [{ name: 'alpha', nodes: [], tesseras }] }),
    },
  });
  await vi.waitFor(
    async () => {
      const { data } = (await get(CONFIGMAPS, namespace, 'alpha-signer-doors'))!;
      expect(JSON.parse(data!['tessera-states.json']!)).toMatchObject([{ name: 'alpha-tessera', up: false }]);
    },
    { timeout: 30_000, interval: 50 },
  );
  // The gateway list is a mounted file, so the pod template is unchanged.
  expect((await get(DEPLOYMENTS, namespace, 'alpha-signer'))?.metadata.generation).toBe(deployment.metadata.generation);

  const status = { observedGeneration: 1, replicas: 2, readyReplicas: 2, updatedReplicas: 2, availableReplicas: 2 };
  const key = { namespace, name: 'alpha-signer' };
  await client.patch(DEPLOYMENTS, key, { status }, { subresource: 'status' });
  await settled(namespace, 'Usable');
  expect((await condition(namespace, 'SignersReady'))?.reason).toBe('SignersServing');

  // Adding a key changes the pod template. The signer must not be Ready with the new account before the pods update.
  await vi.waitFor(async () => expect(await get(JOBS, namespace, 'alpha-signer-token')).toBeUndefined(), 30_000);
  expect(await get(SECRETS, namespace, 'alpha-signer-pin-version-keys')).toBeUndefined();
  const signerWatch = watchSigner(await signer(namespace));
  await client.patch(HSMSIGNERS, key, { spec: { keys: [{ name: 'default' }, { name: 'second' }] } });
  await appears(JOBS, namespace, 'alpha-signer-token');
  expect(await runJob(namespace)).toBe('keys added');
  await vi.waitFor(async () => expect((await signer(namespace)).status?.accounts).toHaveLength(2), 30_000);
  await settled(namespace, 'SignersStarting');
  const next = await get(DEPLOYMENTS, namespace, 'alpha-signer');
  expect(next?.metadata.generation).toBeGreaterThan(deployment.metadata.generation!);
  const settledStatus = { ...status, observedGeneration: next!.metadata.generation };
  await client.patch(DEPLOYMENTS, key, { status: settledStatus }, { subresource: 'status' });
  await settled(namespace, 'Usable');
  const withBoth = (await signerWatch.stopAt('Usable'))
    .filter(({ accounts }) => accounts === 2)
    .map(({ reason }) => reason);
  expect([...new Set(withBoth)]).toEqual(['SignersStarting', 'Usable']);

  await client.patch(HSMSIGNERS, key, { spec: { placement: 'Sidecar' } });
  await vi.waitFor(async () => expect(await get(DEPLOYMENTS, namespace, 'alpha-signer')).toBeUndefined(), {
    timeout: 30_000,
    interval: 50,
  });
  await client.patch(HSMSIGNERS, key, { spec: { placement: 'Deployment' } });
  await appears(DEPLOYMENTS, namespace, 'alpha-signer');
}, 90_000);
