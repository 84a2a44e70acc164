/** The test API server has no StatefulSet controller and no scheduler, so the tests do the work of both. */

import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import {
  JOBS,
  PERSISTENTVOLUMECLAIMS,
  PODS,
  SECRETS,
  STATEFULSETS,
  STORAGECLASSES,
} from '@quorum-operator/common/kube/resources.ts';
import {
  controllerReference,
  type KubeObject,
  type ResourceType,
  type ResourceWithStatus,
} from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createdToken } from '../../test/hsm-signer/fixtures.ts';
import { objectsIn } from '../../test/kube/objects.ts';
import {
  createAlphaNamespace,
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../test/workload/operator-testing.ts';
import { secretData } from '../domain/pki/secrets.ts';
import { getCondition } from '../runtime/conditions.ts';
import { hsmSignerController } from './hsm-signer/controller.ts';
import { quorumNodeController } from './quorum-node/controller.ts';
import { tesseraNodeController } from './tessera-node/controller.ts';

const consortium = `mc${Date.now().toString(36)}`;
const namespace = `${consortium}-alpha`;
const EXISTING = `${consortium}-standard`;
const SCHEDULER = 'pod has unbound immediate PersistentVolumeClaims. not found';

let client: KubeClient;
let operator: TestOperator;
const { exists, get, patch, setStatus, becomes } = objectsIn(() => client, namespace);

beforeAll(async () => {
  const { kubeconfig } = apiServer();
  client = await prepareCluster(kubeconfig, consortium);
  await createAlphaNamespace(client, consortium);
  const controllers = [quorumNodeController, tesseraNodeController, hsmSignerController];
  operator = await startOperator(kubeconfig, consortium, controllers, undefined, { DEFAULT_POSTGRES_IMAGE: 'pg:1' });
  await client.create(CONSORTIUMS, testConsortium(consortium, ['alpha']));
  await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'alpha-validator', { role: 'Validator' }));
  const metadata = { name: EXISTING };
  await client.create(STORAGECLASSES, {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata,
    provisioner: 'none',
  });
});

afterAll(async () => {
  await operator.stop();
  await client.delete(STORAGECLASSES, { name: EXISTING });
  await client.close();
});

function createClaim(name: string, storageClassName: string, labels: Record<string, string> = {}) {
  return client.create(PERSISTENTVOLUMECLAIMS, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name, labels },
    spec: { accessModes: ['ReadWriteOnce'], storageClassName, resources: { requests: { storage: '5Gi' } } },
  });
}

async function createUnschedulable(pod: Pod): Promise<void> {
  await client.create(PODS, pod);
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: SCHEDULER }];
  await setStatus(PODS, pod.metadata.name, { conditions });
}

async function createWorkload(name: string, claimClass: string): Promise<void> {
  const statefulSet = await exists(STATEFULSETS, name);
  const { selector, volumeClaimTemplates } = statefulSet.spec;
  const labels = { ...volumeClaimTemplates![0]!.metadata!.labels, ...selector.matchLabels };
  await createClaim(`data-${name}-0`, claimClass, labels);
  await createUnschedulable(podOf(statefulSet));
}

const kinds: Record<string, (name: string, storage: object) => Promise<string>> = {
  async QuorumNode(name, storage) {
    await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', name, { role: 'Member', storage }));
    return name;
  },
  async TesseraNode(name, storage) {
    const keys = [{ name: 'default', secretRef: { name: `${name}-key`, generate: true } }];
    const spec = { keys, database: { embedded: {} }, storage };
    await client.create(TESSERANODES, testMember(consortium, 'TesseraNode', name, spec));
    return name;
  },
  async HsmSigner(name, storage) {
    const spec = { database: { provision: { storage } }, token: { label: createdToken.file.label } };
    await client.create(HSMSIGNERS, testMember(consortium, 'HsmSigner', name, spec));
    await exists(JOBS, `${name}-token`);
    const data = secretData({ 'token.json': JSON.stringify(createdToken.file), 'token.tar.gz': 'archive' });
    await patch(SECRETS, `${name}-token`, { data });
    return `${name}-postgres`;
  },
};

describe.each<[string, ResourceType<ResourceWithStatus>, string, string]>([
  ['QuorumNode', QUORUMNODES, 'PodUnschedulable', 'spec.storage.storageClassName'],
  ['TesseraNode', TESSERANODES, 'PodUnschedulable', 'spec.storage.storageClassName'],
  ['HsmSigner', HSMSIGNERS, 'DatabaseFailing', 'spec.database.provision.storage.storageClassName'],
])('a %s whose claim is unbound', (kind, type, reason, field) => {
  async function report(suffix: string, specClass: string | undefined, claimClass: string) {
    const name = `${kind.toLowerCase()}-${suffix}`;
    const workload = await kinds[kind]!(name, { size: '5Gi', storageClassName: specClass });
    await createWorkload(workload, claimClass);
    const { message } = await becomes(type, name, reason);
    const differs = getCondition((await get(type, name))?.status?.conditions, 'VolumesMatch')?.message;
    return { claim: `data-${workload}-0`, message, differs };
  }

  it('names the missing class and the field that has it', async () => {
    const { claim, message } = await report('typo', 'standrad', 'standrad');
    expect(message).toMatch(new RegExp(`${claim} .*StorageClass standrad does not exist.*safe to delete.*${field}`));
  });

  it.each([
    ['default', undefined],
    ['named', EXISTING],
  ])('gives the command that deletes a retained claim (%s class)', async (suffix, specClass) => {
    const { claim, message, differs = '' } = await report(suffix, specClass, 'standrad');
    expect(message).toMatch(/StorageClass standrad does not exist.*safe to delete.*retained/);
    expect(message).toContain(`kubectl delete pvc/${claim} -n ${namespace}`);
    expect(differs).not.toContain('loses its data');
  });

  it("keeps the scheduler's message if the class exists", async () => {
    expect((await report('slow', EXISTING, EXISTING)).message).toContain(SCHEDULER);
  });
});

it('a QuorumNode names the missing class of the claim that it adopts', async () => {
  await createClaim('old-chain', 'standrad');
  const metadata = { namespace, name: 'adopter-nodekey' };
  await client.create(SECRETS, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata,
    data: secretData({ nodekey: 'ab'.repeat(32) }),
  });
  const spec = { role: 'Member', adopt: { claimName: 'old-chain' } };
  await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'adopter', spec));
  const isAdoption = ({ metadata }: KubeObject) => metadata.name.startsWith('adopter-adopt');
  const job = await until(
    async () => (await client.list(JOBS, { namespace })).items.find(isAdoption),
    'the Job exists',
  );
  const { template } = job.spec;
  await createUnschedulable({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...template.metadata, namespace, name: 'adopt', ownerReferences: [controllerReference(job)] },
    spec: template.spec,
  });
  const message = async () => getCondition((await get(QUORUMNODES, 'adopter'))?.status?.conditions, 'Ready')?.message;
  await expect.poll(message, { timeout: 20_000 }).toMatch(/old-chain .*StorageClass standrad does not exist/);
});
