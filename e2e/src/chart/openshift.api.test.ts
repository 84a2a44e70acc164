/**
 * The API server enforces owner reference permissions as OpenShift's does. It has no SCC admission, so the tests query
 * the authorizer as SCC admission would. The operator runs under its own ServiceAccount.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { ApiClient, type Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { type ApiServer, startApiServer } from '@quorum-operator/common/test/api-server/api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { hsmSignerController } from '@quorum-operator/operator/controllers/hsm-signer/controller.ts';
import { quorumNodeController } from '@quorum-operator/operator/controllers/quorum-node/controller.ts';
import { tesseraNodeController } from '@quorum-operator/operator/controllers/tessera-node/controller.ts';
import {
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { findHelm, render } from '@quorum-operator/tools/chart/helm.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { message } from './organization-policies.ts';

const SYSTEM = 'quorum-operator';
const NAMESPACE = 'net-alpha';
const RBAC = 'rbac.authorization.k8s.io';
const STATEFULSETS = `/apis/apps/v1/namespaces/${NAMESPACE}/statefulsets`;
const JOBS = `/apis/batch/v1/namespaces/${NAMESPACE}/jobs`;
const asOperator = { as: { user: `system:serviceaccount:${SYSTEM}:quorum-operator` }, query: { dryRun: 'All' } };

const logExport = ['enabled=true', 'logsClaim=logs', 'backupClaim=backups', 'keySecret=seal'];
const values = ['openshift.enabled=true', ...logExport.map((value) => `logging.export.${value}`)];
const members = [
  testMember('net', 'QuorumNode', 'alpha-validator', { role: 'Validator' }),
  testMember('net', 'TesseraNode', 'box', {
    keys: [{ name: 'main', secretRef: { name: 'box-key', generate: true } }],
    database: { embedded: {} },
  }),
  testMember('net', 'HsmSigner', 'hsm', {
    database: { provision: { image: 'postgres:15' } },
  }),
];

let server: ApiServer;
let api: ApiClient;
let operator: TestOperator;
let chart: Manifest[];

async function created(manifest: Manifest): Promise<void> {
  const reply = await api.create(manifest);
  expect(reply.status, reply.text).toBe(201);
}

async function read(path: string): Promise<Manifest | undefined> {
  const reply = await api.request('GET', path);
  return reply.status === 200 ? JSON.parse(reply.text) : undefined;
}

async function mayUse(scc: string, namespace: string, account: string): Promise<boolean> {
  const spec = {
    user: `system:serviceaccount:${namespace}:${account}`,
    groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`],
    resourceAttributes: {
      namespace,
      verb: 'use',
      group: 'security.openshift.io',
      resource: 'securitycontextconstraints',
      name: scc,
    },
  };
  const reply = await api.request('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', { body: { spec } });
  return JSON.parse(reply.text).status.allowed;
}

async function operatorKubeconfig(): Promise<string> {
  const path = `/api/v1/namespaces/${SYSTEM}/serviceaccounts/quorum-operator/token`;
  const { token } = JSON.parse((await api.request('POST', path, { body: { spec: {} } })).text).status;
  const config = parse(readFileSync(server.kubeconfig, 'utf8'));
  config.users[0].user = { token };
  writeFileSync(`${server.kubeconfig}-operator`, stringify(config), { mode: 0o600 });
  return `${server.kubeconfig}-operator`;
}

describe.skipIf(findHelm() === undefined)('openshift.enabled, with helm', () => {
  beforeAll(async () => {
    server = await startApiServer({ name: 'openshift', admissionPlugins: ['OwnerReferencesPermissionEnforcement'] });
    api = new ApiClient(server.kubeconfig);
    await created({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: SYSTEM } });
    chart = await render({ namespace: SYSTEM, args: ['--set', values.join(',')] });
    for (const manifest of chart) await created(manifest);
    // The address of the API server, for the token Job's NetworkPolicy. Nothing connects to it.
    await created({
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { name: 'kubernetes', namespace: 'default' },
      addressType: 'IPv4',
      endpoints: [{ addresses: ['192.0.2.1'] }],
      ports: [{ name: 'https', port: 6443 }],
    });
    await until(async () => (await api.create(testConsortium('net'))).status === 201, 'the CRDs are served');
    const controllers = [quorumNodeController, tesseraNodeController, hsmSignerController];
    operator = await startOperator(await operatorKubeconfig(), SYSTEM, controllers, undefined, { OPENSHIFT: 'true' });
    await until(() => read(`/api/v1/namespaces/${NAMESPACE}`), 'the namespace exists', 60_000);
    for (const member of members) await created(member);
    const complete = async () => (await read(STATEFULSETS)).items.length === 3 && (await read(JOBS)).items.length === 1;
    await until(complete, 'the workloads exist', 90_000);
  }, 240_000);

  afterAll(async () => {
    await operator?.stop();
    api?.close();
    await server?.stop();
  });

  test('every pod may use the nonroot-v2 SCC and requests nothing that it forbids', async () => {
    const workloads = [
      ...chart.filter(({ kind }) => kind === 'Deployment' || kind === 'CronJob'),
      ...(await read(STATEFULSETS)).items,
      ...(await read(JOBS)).items,
    ];
    expect(workloads).toHaveLength(6);
    for (const { metadata, spec } of workloads) {
      const pod = (spec.jobTemplate?.spec ?? spec).template.spec;
      expect(await mayUse('nonroot-v2', metadata.namespace, pod.serviceAccountName ?? 'default'), metadata.name).toBe(
        true,
      );
      expect(JSON.stringify(pod)).not.toMatch(
        /"(seLinuxOptions|sysctls|localhostProfile|host(Path|Network|PID|IPC|Port))"/,
      );
      for (const { name: _, ...source } of pod.volumes ?? []) {
        expect(Object.keys(source).join()).toMatch(/^(configMap|secret|emptyDir|projected|persistentVolumeClaim)$/);
      }
      for (const { securityContext } of [...pod.containers, ...(pod.initContainers ?? [])]) {
        expect({ ...pod.securityContext, ...securityContext }, metadata.name).toMatchObject({
          runAsNonRoot: true,
          allowPrivilegeEscalation: false,
          capabilities: { drop: ['ALL'] },
          seccompProfile: { type: 'RuntimeDefault' },
        });
      }
    }
  });

  test('no other SCC is granted, and none in other namespaces', async () => {
    expect(await mayUse('anyuid', NAMESPACE, 'default')).toBe(false);
    expect(await mayUse('privileged', SYSTEM, 'quorum-operator')).toBe(false);
    expect(await mayUse('nonroot-v2', 'default', 'default')).toBe(false);
  });

  test.each([
    [NAMESPACE, 'quorum-operator-scc', 'system:authenticated', /'quorum-operator-role-bindings'.*quorum-operator-scc/],
    [
      NAMESPACE,
      'quorum-operator-scc',
      'system:serviceaccounts:net-bravo',
      /'quorum-operator-role-bindings'.*quorum-operator-scc/,
    ],
    [
      NAMESPACE,
      'quorum-operator-organization',
      `system:serviceaccounts:${NAMESPACE}`,
      /'quorum-operator-role-bindings'.*quorum-operator-organization.*ServiceAccount/,
    ],
    [
      'default',
      'quorum-operator-scc',
      'system:serviceaccounts:default',
      /'quorum-operator-role-bindings'.*default .*quorum-operator\.io\/organization/,
    ],
  ])('in %s, the operator cannot bind %s to %s', async (namespace, role, group, refusal) => {
    const binding = {
      apiVersion: `${RBAC}/v1`,
      kind: 'RoleBinding',
      metadata: { name: 'other', namespace },
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
      subjects: [{ apiGroup: RBAC, kind: 'Group', name: group }],
    };
    await expect.poll(async () => message(await api.create(binding, asOperator)), { timeout: 30_000 }).toMatch(refusal);
  });

  test.each([
    ['StatefulSet', STATEFULSETS],
    ['PodDisruptionBudget', `/apis/policy/v1/namespaces/${NAMESPACE}/poddisruptionbudgets`],
  ])(
    'an orphaned %s is adopted again',
    async (_, collection) => {
      const path = `${collection}/alpha-validator`;
      await until(() => read(path), 'it exists', 30_000);
      const orphaned = await api.request('PATCH', path, {
        as: { user: 'system:serviceaccount:kube-system:generic-garbage-collector' },
        body: { metadata: { ownerReferences: null } },
        contentType: 'application/merge-patch+json',
      });
      expect(orphaned.status, orphaned.text).toBe(200);
      await until(async () => (await read(path)).metadata.ownerReferences, 'it has an owner', 45_000);
    },
    90_000,
  );

  test('the chart grants no SCC without openshift.enabled', async () => {
    expect(JSON.stringify(await render({ namespace: SYSTEM }))).not.toContain('quorum-operator-scc');
  });
});
