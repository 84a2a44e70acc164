/** The real controllers create the children of resources that have the longest admitted names. */

import { CONSORTIUM_NAME_LENGTH, NAME_LENGTH, ORGANIZATION_NAME_LENGTH } from '@quorum-operator/common/api/common.ts';
import {
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import { checkNames } from '@quorum-operator/common/contracts/signer-check.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  DEPLOYMENTS,
  JOBS,
  LEASES,
  NETWORKPOLICIES,
  PERSISTENTVOLUMECLAIMS,
  PODS,
  SECRETS,
  SERVICEACCOUNTS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { ApiClient, type Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { type ApiServer, startApiServer } from '@quorum-operator/common/test/api-server/api-server.ts';
import { type RunResult, run } from '@quorum-operator/common/test/programs/process.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { restoreTestName } from '@quorum-operator/operator/controllers/backup/build/snapshot-restore-test.ts';
import { quorumBackupController } from '@quorum-operator/operator/controllers/backup/controller.ts';
import { backupName } from '@quorum-operator/operator/controllers/backup/decide.ts';
import { destinationCheckName } from '@quorum-operator/operator/controllers/checklist/probes/destination-checks.ts';
import { ingressProbeName } from '@quorum-operator/operator/controllers/checklist/probes/ingress-probe-job.ts';
import { hsmSignerController } from '@quorum-operator/operator/controllers/hsm-signer/controller.ts';
import { issuersControllers } from '@quorum-operator/operator/controllers/issuers/controller.ts';
import { quorumNodeController } from '@quorum-operator/operator/controllers/quorum-node/controller.ts';
import { tesseraNodeController } from '@quorum-operator/operator/controllers/tessera-node/controller.ts';
import { serviceTokenLabel, tokenLabel } from '@quorum-operator/operator/domain/gateway/token-names.ts';
import { leaseName } from '@quorum-operator/operator/domain/rollout/consortium-lock.ts';
import { generationName } from '@quorum-operator/operator/domain/tessera/key-names.ts';
import { createdToken } from '@quorum-operator/operator/test/hsm-signer/fixtures.ts';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { findHelm, render } from '@quorum-operator/tools/chart/helm.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { cli } from '../../compatibility/release-fixture.ts';
import { schemaFields } from '../../compatibility/schema-fields.ts';

// A name starts with a digit wherever that is admitted.
const consortium = '1'.padEnd(CONSORTIUM_NAME_LENGTH, 'c');
const organization = '2'.padEnd(ORGANIZATION_NAME_LENGTH, 'o');
const namespace = `${consortium}-${organization}`;
const longest = (start: string): string => start.padEnd(NAME_LENGTH, 'x');
const validator = longest('validator');
const member = longest('member');
const adopter = longest('adopter');
const tessera = longest('tessera');
const signer = longest('signer');
const embedded = longest('embedded');
const backup = longest('3backup');
const postgres = objectNames.postgres(signer);
const key = { name: longest('4key'), secretRef: { name: 'k'.repeat(247), generate: true } };
const tesseraSpec = { keys: [key], database: { embedded: {} } };

let server: ApiServer;
let api: ApiClient;
let client: KubeClient;
let operator: TestOperator;

function resource(kind: string, name: string, spec: object): Manifest {
  return { ...testMember(consortium, kind, name, { organization, ...spec }), metadata: { name, namespace } };
}
const create = (type: ResourceType, name: string, spec: object) => client.create(type, resource(type.kind, name, spec));
const dryRun = (manifest: Manifest) => api.create(manifest, { query: { dryRun: 'All' } });
const list = async (type: ResourceType): Promise<Manifest[]> => (await client.list(type, { namespace })).items;

async function readiness(): Promise<string> {
  const types: ResourceType[] = [CONSORTIUMS, QUORUMNODES, TESSERANODES, HSMSIGNERS, QUORUMBACKUPS];
  const resources: Manifest[] = (await Promise.all(types.map((type) => client.list(type)))).flatMap(
    ({ items }) => items,
  );
  return resources
    .map(
      (one) =>
        `${one.metadata.name}: ${JSON.stringify(one.status.conditions?.filter(({ type }: Manifest) => ['Ready', 'Stalled'].includes(type)))}`,
    )
    .join('\n');
}

function child(type: ResourceType, prefix: string): Promise<Manifest> {
  const find = async () => (await list(type)).find(({ metadata }) => metadata.name.startsWith(prefix));
  return until(find, `${type.kind} ${prefix}`).catch(async (cause) => {
    throw new Error(await readiness(), { cause });
  });
}

/** Stands in for the StatefulSet controller, whose revision hash has up to ten characters, and for the kubelet. */
async function startPod(statefulSet: string): Promise<void> {
  const pod = podOf(await child(STATEFULSETS, statefulSet));
  const { name } = pod.metadata;
  const added = {
    'controller-revision-hash': `${statefulSet}-${'b'.repeat(10)}`,
    'statefulset.kubernetes.io/pod-name': name,
  };
  await client.create(PODS, {
    ...pod,
    metadata: { ...pod.metadata, labels: { ...pod.metadata.labels, ...added } },
    spec: { ...pod.spec, hostname: name },
  });
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  await client.patch(PODS, { namespace, name }, { status }, { subresource: 'status' });
}

/** Stands in for the token Job. */
async function createSigner(name: string, spec: object): Promise<void> {
  const created: Manifest = await create(HSMSIGNERS, name, spec);
  const service = { ...createdToken.file.service, label: serviceTokenLabel(created) };
  const file = { ...createdToken.file, label: tokenLabel(created), service };
  await child(JOBS, objectNames.token(name));
  const stringData = { 'token.json': JSON.stringify(file), 'token.tar.gz': 'tokens' };
  await client.patch(SECRETS, { namespace, name: objectNames.token(name) }, { stringData });
}

beforeAll(async () => {
  server = await startApiServer({ name: 'children', auditReads: false });
  api = new ApiClient(server.kubeconfig);
  client = await prepareCluster(server.kubeconfig, 'operator');
  const controllers = [
    quorumNodeController,
    tesseraNodeController,
    hsmSignerController,
    issuersControllers,
    quorumBackupController,
  ];
  operator = await startOperator(server.kubeconfig, 'operator', controllers, undefined, {
    MONITORING_NAMESPACE: 'monitoring',
  });
  const network = testConsortium(consortium);
  Object.assign(network.spec, {
    validators: [{ organization, node: validator }],
    organizations: [{ name: organization }],
  });
  await client.create(CONSORTIUMS, network);
  await child(SECRETS, objectNames.organizationCa);
  await client.create(SERVICEACCOUNTS, {
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { name: 'default', namespace },
  });
  for (const name of ['backups', 'old-chain']) {
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await api.create({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name, namespace }, spec });
  }
  const exposure = { type: 'NodePort', address: 'ledger.example' };
  await createSigner(signer, { placement: 'Deployment', database: { provision: { image: 'test.local/postgres:1' } } });
  await createSigner(embedded, {});
  await create(TESSERANODES, tessera, { ...tesseraSpec, exposure });
  await create(QUORUMNODES, validator, { role: 'Validator', exposure });
  await create(QUORUMNODES, member, { role: 'Member', signerRef: { name: embedded } });
  const metadata = { name: objectNames.nodeKey(adopter), namespace };
  await api.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { nodekey: '11'.repeat(32) } });
  await create(QUORUMNODES, adopter, { role: 'Member', adopt: { claimName: 'old-chain' } });
  await create(QUORUMBACKUPS, backup, {
    recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
    destination: { volume: { claimName: 'backups' } },
    contents: ['Authority'],
  });
  for (const name of [postgres, tessera, validator]) await startPod(name);
});
afterAll(async () => {
  await operator?.stop();
  await client?.close();
  api?.close();
  await server?.stop();
});

describe('the longest admitted names', () => {
  test('the API server accepts the children of every kind', async () => {
    await startPod(member);
    await client.patch(QUORUMNODES, { namespace, name: member }, { spec: { tesseraRef: { name: tessera } } });
    await child(SECRETS, `${member}-ptm-`);
    await child(DEPLOYMENTS, signer);
    await child(PERSISTENTVOLUMECLAIMS, member);
    for (const name of [adopter, backup]) await child(JOBS, name);
    for (const name of [validator, tessera]) await child(SERVICES, objectNames.externalPeerService(name));
    expect(await readiness()).not.toMatch(/WriteRejected|is invalid/);
  });

  test('the API server accepts the names of children that appear later', async () => {
    const now = new Date('2100-01-01T00:00:00Z');
    const spec = { template: { spec: (await child(JOBS, backup)).spec.template.spec } };
    const jobs = [
      restoreTestName(backupName(backup, now)),
      destinationCheckName(backup, now),
      ingressProbeName(consortium, now.getTime()),
      checkNames.job(signer),
    ];
    const rotated = { name: generationName(key.secretRef.name, 9999), namespace };
    for (const manifest of [
      ...jobs.map((name) => ({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name, namespace }, spec })),
      { apiVersion: 'v1', kind: 'Secret', metadata: rotated },
      { apiVersion: 'coordination.k8s.io/v1', kind: LEASES.kind, metadata: { name: leaseName(consortium), namespace } },
    ]) {
      expect(await dryRun(manifest)).toMatchObject({ status: 201 });
    }
  });

  test('a name that a fixed NetworkPolicy, volume or Secret already has is refused', async () => {
    const names = async (type: ResourceType, keep: (labels: Record<string, string>) => boolean): Promise<string[]> =>
      (await list(type)).filter(({ metadata }) => keep(metadata.labels ?? {})).map(({ metadata }) => metadata.name);
    const policies = await names(NETWORKPOLICIES, (own) => own[labels.component] === 'consortium');
    const volumes: { name: string }[] = (await child(STATEFULSETS, tessera)).spec.template.spec.volumes;
    const keys = volumes.flatMap(({ name }) => /^key-(.+)/.exec(name)?.[1] ?? []).filter((name) => name !== key.name);
    const secrets = (await names(SECRETS, (own) => own[labels.instance] === tessera)).filter(
      (name) => name !== key.secretRef.name && !name.includes('-config-'),
    );
    const withKey = (changes: object) =>
      resource('TesseraNode', tessera, { ...tesseraSpec, keys: [{ ...key, ...changes }] });
    for (const manifests of [
      policies.map((name) => resource('QuorumNode', name, { role: 'Member' })),
      keys.map((name) => withKey({ name })),
      secrets.map((name) => withKey({ secretRef: { name } })),
    ]) {
      expect(manifests).not.toEqual([]);
      for (const manifest of manifests) expect(await dryRun(manifest)).toMatchObject({ status: 422 });
    }
  });
});

describe.skipIf(findHelm() === undefined)("kubectl on the operator's workloads, with helm", () => {
  const fields = schemaFields();
  let program: string;
  /** The user is a cluster administrator. The operator is exempt, because only the user's requests match the policy. */
  const kubectl = (...args: string[]): Promise<RunResult> =>
    run(
      program,
      ['--kubeconfig', server.kubeconfig, '--as=alice', '--as-group=system:masters', '-n', namespace, ...args],
      { allowFailure: true },
    );
  const refusal = async (...args: string[]): Promise<string> => (await kubectl(...args)).stderr;
  const advisedCommand = async (statefulSet: string): Promise<string[]> =>
    /run: kubectl (.+?)\. /.exec(await refusal('rollout', 'restart', `sts/${statefulSet}`))![1]!.split(' ');

  beforeAll(async () => {
    program = (await ensurePrograms(['kubectl'], () => {})).kubectl;
    const [policy, binding] = (await render()).filter(({ metadata }) => metadata.name === 'quorum-operator-workloads');
    policy.spec.matchConditions = [{ name: 'user', expression: 'request.userInfo.username == "alice"' }];
    for (const manifest of [policy, binding]) expect(await api.create(manifest)).toMatchObject({ status: 201 });
    await until(() => refusal('scale', `sts/${validator}`, '--replicas=0', '--dry-run=server'), 'the policy applies');
  });

  test.each([
    ['QuorumNode', `sts/${validator}`, validator],
    ['TesseraNode', `sts/${tessera}`, tessera],
    ['HsmSigner', `deployment/${signer}`, signer],
    ['HsmSigner', `sts/${postgres}`, signer],
  ])('refusals name the %s of %s and fields that it has', async (kind, workload, name) => {
    const [scale, ...edits] = await Promise.all([
      refusal('scale', workload, '--replicas=5'),
      refusal('rollout', 'restart', workload),
      refusal('set', 'image', workload, '*=test.local/other:2'),
      refusal('set', 'resources', workload, '--limits=memory=9Gi'),
    ]);
    expect(scale).toContain(kind);
    for (const text of edits) {
      expect(text).toContain(`${kind} ${name}`);
      expect(text).toContain('kubectl quorum restart');
      expect(text).not.toContain('break-glass');
    }
    const named = new Set([scale, ...edits].join().match(/\bspec(\.\w+)+/g));
    expect([...named].filter((field) => !fields.has(`v1alpha1/${kind}.${field}`))).toEqual([]);
  });

  test("the advised command requests a node's restart", async () => {
    const [, ...args] = await advisedCommand(validator);
    await cli(...args, '--kubeconfig', server.kubeconfig);
    expect(Object.values((await child(QUORUMNODES, validator)).metadata.annotations)).toContain(
      (await child(PODS, validator)).metadata.uid,
    );
  });

  test("the advised annotation changes Tessera's pod template", async () => {
    const annotations = { restarted: 'today' };
    await kubectl(
      'patch',
      'tesseranode',
      tessera,
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { pod: { annotations } } }),
    );
    await expect
      .poll(async () => (await child(STATEFULSETS, tessera)).spec.template.metadata)
      .toMatchObject({ annotations });
  });

  test("the advised command deletes the database's pod", async () => {
    expect(await kubectl(...(await advisedCommand(postgres)))).toMatchObject({ code: 0 });
  });
});
