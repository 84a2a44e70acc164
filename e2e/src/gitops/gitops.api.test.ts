import { join } from 'node:path';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { STATUS_FIELD_MANAGER } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { type ApiServer, startApiServer } from '@quorum-operator/common/test/api-server/api-server.ts';
import { readAuditLog, writes } from '@quorum-operator/common/test/api-server/audit.ts';
import { type RunResult, run } from '@quorum-operator/common/test/programs/process.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { hsmSignerController } from '@quorum-operator/operator/controllers/hsm-signer/controller.ts';
import { quorumNodeController } from '@quorum-operator/operator/controllers/quorum-node/controller.ts';
import { tesseraNodeController } from '@quorum-operator/operator/controllers/tessera-node/controller.ts';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
} from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { ensureKstatus, type Kstatus, kstatusIsAvailable, kstatusOf } from '@quorum-operator/tools/chart/kstatus.ts';
import { findLua, type Health, healthOf } from '@quorum-operator/tools/chart/lua.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { Resource } from './cases.ts';

const EXAMPLE = join(import.meta.dirname, '..', '..', '..', 'examples', 'consortium.yaml');
const KINDS: ResourceType[] = [CONSORTIUMS, QUORUMNODES, TESSERANODES, HSMSIGNERS];
const namespace = 'demo-alpha';

let server: ApiServer;
let client: KubeClient;
let kubectlPath: string;
let operator: TestOperator | undefined;

/** Needs its own API server: the example has fixed names. No kubelet runs, so the test writes the pods' status. */
beforeAll(async () => {
  kubectlPath = (await ensurePrograms(['kubectl'], () => {})).kubectl;
  server = await startApiServer({ name: 'gitops' });
  client = await prepareCluster(server.kubeconfig, 'quorum-system');
}, 300_000);

afterAll(async () => {
  await operator?.stop();
  await client?.close();
  await server?.stop();
});

const kubectl = (...args: string[]): Promise<RunResult> =>
  run(kubectlPath, ['--kubeconfig', server.kubeconfig, ...args], { allowFailure: true, timeoutMs: 60_000 });

/** The timeout suffices only if the resource is already Ready. */
const wait = (resource: string) => kubectl('wait', '-n', namespace, '--for=condition=Ready', '--timeout=2s', resource);

const get = async (type: ResourceType<Resource>, name: string): Promise<Resource> => {
  const where = type.namespaced ? { namespace, name } : { name };
  return (await client.get(type, where))!;
};

const readyReason = (type: ResourceType<Resource>, name: string, reason: string) =>
  vi.waitFor(
    async () => {
      const conditions = (await get(type, name)).status?.conditions ?? [];
      const ready = conditions.find((condition) => condition.type === 'Ready');
      expect(ready?.reason, ready?.message).toBe(reason);
    },
    { timeout: 60_000, interval: 100 },
  );

/** Omits a tool that is not installed. */
async function healthByTool(object: KubeObject): Promise<{ kstatus?: Kstatus['status']; argo?: Health['status'] }> {
  return {
    ...((await kstatusIsAvailable()) ? { kstatus: (await kstatusOf(await ensureKstatus(), [object]))[0]!.status } : {}),
    ...(findLua() ? { argo: (await healthOf(object)).status } : {}),
  };
}

async function expectHealth(object: KubeObject, kstatus: Kstatus['status'], argo: Health['status']): Promise<void> {
  const found = await healthByTool(object);
  expect(found, `${object.kind} ${object.metadata.name}`).toEqual({
    ...('kstatus' in found ? { kstatus } : {}),
    ...('argo' in found ? { argo } : {}),
  });
}

/** Simulates the StatefulSet controller and the kubelet for one pod. */
async function runPod(name: string): Promise<void> {
  const statefulSet = await until(() => client.get(STATEFULSETS, { namespace, name }), `${name} exists`);
  const pod = podOf(statefulSet);
  pod.metadata.labels = { ...pod.metadata.labels, 'controller-revision-hash': 'one' };
  pod.spec.automountServiceAccountToken = false;
  await client.create({ ...PODS }, pod);
  const observedGeneration = statefulSet.metadata.generation;
  const status = (type: ResourceType, object: string, value: object) =>
    client.patch(type, { namespace, name: object }, { status: value }, { subresource: 'status' });
  await status(STATEFULSETS, name, { observedGeneration, updateRevision: 'one', replicas: 1 });
  await status(PODS, `${name}-0`, { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] });
}

describe('the example, applied before the operator runs', () => {
  test('applies without a warning', async () => {
    const applied = await kubectl('apply', '-f', EXAMPLE);
    expect(applied.code, applied.stderr).toBe(0);
    expect(applied.stderr).toBe('');
  });

  test('kstatus, Argo CD and kubectl wait report the resources as in progress', async () => {
    for (const [type, name] of [
      [CONSORTIUMS, 'demo'],
      [QUORUMNODES, 'alpha-validator'],
      [TESSERANODES, 'alpha-tessera'],
      [HSMSIGNERS, 'alpha-signer'],
    ] as const) {
      const object = await get(type, name);
      expect(object.status).toEqual({ observedGeneration: -1 });
      await expectHealth(object, 'InProgress', 'Progressing');
    }
    expect((await wait('consortium/demo')).code).not.toBe(0);
  }, 300_000);
});

describe('the example, with the operator', () => {
  beforeAll(async () => {
    const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace } };
    await client.create(
      { group: '', version: 'v1', plural: 'serviceaccounts', kind: 'ServiceAccount', namespaced: true },
      account,
    );
    operator = await startOperator(server.kubeconfig, 'quorum-system', [
      hsmSignerController,
      tesseraNodeController,
      quorumNodeController,
    ]);
    await readyReason(CONSORTIUMS, 'demo', 'ValidatorsNotReady');
    await runPod('alpha-tessera');
    await readyReason(TESSERANODES, 'alpha-tessera', 'Serving');
    await readyReason(QUORUMNODES, 'alpha-validator', 'SignerNotReady');
    // This test's operator has no default Postgres image.
    await readyReason(HSMSIGNERS, 'alpha-signer', 'ImageMissing');
  }, 120_000);

  test('a waiting resource is in progress', async () => {
    await expectHealth(await get(CONSORTIUMS, 'demo'), 'InProgress', 'Progressing');
    await expectHealth(await get(QUORUMNODES, 'alpha-validator'), 'InProgress', 'Progressing');
    expect((await wait('quorumnode/alpha-validator')).code).not.toBe(0);
  });

  test('a Ready resource is healthy, and kubectl wait returns', async () => {
    await expectHealth(await get(TESSERANODES, 'alpha-tessera'), 'Current', 'Healthy');
    const waited = await wait('tesseranode/alpha-tessera');
    expect(waited.code, waited.stderr).toBe(0);
  });

  test('a stalled resource is failed, and kubectl describe shows the cause', async () => {
    await expectHealth(await get(HSMSIGNERS, 'alpha-signer'), 'Failed', 'Degraded');
    await operator?.deps.events.flush();
    const { stdout } = await kubectl('describe', '-n', namespace, 'hsmsigner/alpha-signer');
    expect(stdout).toMatch(/Warning\s+ImageMissing\s.*spec\.database\.provision\.image/);
  });

  test('kubectl get shows readiness and the reason', async () => {
    const { stdout } = await kubectl('get', 'quorum', '-A');
    expect(stdout).toMatch(/READY\s+REASON/);
    expect(stdout).toMatch(/tesseranode\.quorum-operator\.io\/alpha-tessera\s+True\s+Serving/);
    expect(stdout).toMatch(/hsmsigner\.quorum-operator\.io\/alpha-signer\s+False\s+ImageMissing/);
  });

  test.each([['client-side'], ['server-side', '--server-side', '--force-conflicts']])(
    'kubectl diff finds no drift after a %s apply',
    async (_, ...flags) => {
      const applied = await kubectl('apply', ...flags, '-f', EXAMPLE);
      expect(applied.code, applied.stderr).toBe(0);
      const diff = await kubectl('diff', ...flags, '-f', EXAMPLE);
      expect(diff.stdout).toBe('');
      expect(diff.code, diff.stderr).toBe(0);
    },
  );

  test('the operator owns no spec field and writes only status and finalizers', async () => {
    for (const type of KINDS) {
      const { items } = await client.list(type);
      expect(items, type.kind).not.toEqual([]);
      for (const object of items) {
        const managed = object.metadata.managedFields as ManagedFields[];
        const operatorEntries = managed.filter(({ manager }) => !manager.startsWith('kubectl'));
        const status = operatorEntries.filter(({ subresource }) => subresource === 'status');
        expect(status.map(({ manager }) => manager)).toEqual([STATUS_FIELD_MANAGER]);
        expect(Object.keys(status[0]!.fieldsV1)).toEqual(['f:status']);
        for (const { fieldsV1 } of operatorEntries.filter((entry) => !status.includes(entry))) {
          const { 'f:metadata': metadata, ...rest } = fieldsV1;
          expect(rest, `${type.kind} ${object.metadata.name}`).toEqual({});
          expect(Object.keys(metadata ?? {})).toEqual(['f:finalizers']);
        }
      }
    }
    const touched = writes(await readAuditLog(server.auditLog))
      .filter(({ group, userAgent }) => group === 'quorum-operator.io' && !userAgent.startsWith('kubectl'))
      .map(({ verb, resource }) => `${verb} ${resource}`);
    const allowed = [...KINDS.map(({ plural }) => `patch ${plural}/status`), 'patch quorumnodes'];
    expect(touched).not.toEqual([]);
    expect([...new Set(touched)].filter((write) => !allowed.includes(write))).toEqual([]);
  });

  test('a suspended resource is Suspended in Argo CD', async () => {
    const patch = '{"spec":{"suspend":true}}';
    await kubectl('patch', '-n', namespace, 'quorumnode/alpha-validator', '--type=merge', '-p', patch);
    await readyReason(QUORUMNODES, 'alpha-validator', 'Suspended');
    await expectHealth(await get(QUORUMNODES, 'alpha-validator'), 'InProgress', 'Suspended');
  });

  test('an unobserved spec change is in progress despite the old Ready condition', async () => {
    await operator?.stop();
    operator = undefined;
    const patch = '{"spec":{"resources":{"requests":{"cpu":"100m"}}}}';
    await kubectl('patch', '-n', namespace, 'tesseranode/alpha-tessera', '--type=merge', '-p', patch);
    const object = await get(TESSERANODES, 'alpha-tessera');
    const ready = object.status!.conditions!.find(({ type }) => type === 'Ready');
    expect(ready?.status).toBe('True');
    expect((await wait('tesseranode/alpha-tessera')).code).not.toBe(0);
    await expectHealth(object, 'InProgress', 'Progressing');
  });

  test('a resource that is being deleted is neither healthy nor failed', async () => {
    const finalizer = '{"metadata":{"finalizers":["example.com/hold"]}}';
    await kubectl('patch', '-n', namespace, 'hsmsigner/alpha-signer', '--type=merge', '-p', finalizer);
    await kubectl('delete', '-n', namespace, 'hsmsigner/alpha-signer', '--wait=false');
    await expectHealth(await get(HSMSIGNERS, 'alpha-signer'), 'Terminating', 'Progressing');
  });
});

interface ManagedFields {
  readonly manager: string;
  readonly subresource?: string;
  readonly fieldsV1: Record<string, object>;
}
