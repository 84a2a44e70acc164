import { CONSORTIUMS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { STATUS_FIELD_MANAGER } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  CONFIGMAPS,
  EVENTS,
  PERSISTENTVOLUMECLAIMS,
  PODS,
  SECRETS,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { Condition } from '@quorum-operator/common/kube/types.ts';
import { readAuditLog, writes } from '@quorum-operator/common/test/api-server/audit.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { objectsIn } from '../../../test/kube/objects.ts';
import { settledWrites } from '../../../test/kube/writes.ts';
import { applyDefaultAccount, claimNamespace } from '../../../test/workload/namespace-setup.ts';
import {
  OTHER_CLUSTER,
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { ROTATE_ANNOTATION } from '../../domain/pki/ca.ts';
import { certificatesOf, inspect } from '../../domain/pki/inspect.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { publicKeyOf } from '../../domain/tessera/keys.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { tesseraNodeController } from './controller.ts';
import { configSecretNameOf } from './rollout/decide.ts';

const unique = Date.now().toString(36);
const consortium = `tn${unique}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `tn-operator-${unique}`;

let client: KubeClient;
let operator: TestOperator;

const { get, exists, setStatus, becomes } = objectsIn(() => client, namespace);

async function auditedWrites(): Promise<string[]> {
  return writes(await readAuditLog(apiServer().auditLog))
    .filter((entry) => entry.namespace?.startsWith(`${consortium}-`) || entry.name?.startsWith(consortium))
    .map(({ verb, resource, name }) => `${verb} ${resource} ${name}`);
}

const startController = () =>
  startOperator(apiServer().kubeconfig, operatorNamespace, [tesseraNodeController], undefined, OTHER_CLUSTER);

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  operator = await startController();
  await claimNamespace(client, namespace, consortium);
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

describe('a TesseraNode', () => {
  it('reports ConsortiumNotFound when it is created before its Consortium', async () => {
    const keys = [{ name: 'default', secretRef: { name: 'box-key', generate: true } }];
    await client.create(
      TESSERANODES,
      testMember(consortium, 'TesseraNode', 'box', { keys, database: { embedded: {} } }),
    );
    expect((await becomes(TESSERANODES, 'box', 'ConsortiumNotFound')).message).toContain(`Consortium ${consortium}`);
  });

  it('gets its key, configuration and StatefulSet when the Consortium appears', async () => {
    await client.create(CONSORTIUMS, testConsortium(consortium));
    const statefulSet = await exists(STATEFULSETS, 'box');
    const { publicKeys, url } = (await until(async () => {
      const { status } = (await get(TESSERANODES, 'box'))!;
      return status?.publicKeys && status;
    }, 'the status has public keys')) as { publicKeys: string[]; url: string };
    const key = (await get(SECRETS, 'box-key'))!;
    expect(publicKeys).toEqual([publicKeyOf(secretText(key, 'privateKey')!)]);
    expect(key.metadata.ownerReferences).toBeUndefined();
    expect(url).toBe(`https://box.${namespace}.svc.corp.example:9000/`);
    expect((await get(CONFIGMAPS, `${consortium}-members`))!.data!['members.json']).toContain(url);
    expect(statefulSet.spec.template.metadata!.labels!.team).toBe('ledger');
    const { secretName } = statefulSet.spec.template.spec.volumes!.find(({ name }) => name === 'config')!.secret!;
    expect((await get(SECRETS, secretName!))?.immutable).toBe(true);
    // Tessera reads only RSA keys from PEM.
    const certificate = secretText(await get(SECRETS, 'box-tls'), 'tls.crt');
    expect(inspect(certificate!).keyKind).toBe('rsa');
  });

  it('has a pod that is admitted under Pod Security restricted', async () => {
    await applyDefaultAccount(client, namespace);
    const pod = podOf((await get(STATEFULSETS, 'box'))!);
    await client.apply(PODS, pod, { fieldManager: 'test', dryRun: true });
  });

  it('reports Ready when the pod is, and replaces a pod with an outdated template', async () => {
    const statefulSet = (await get(STATEFULSETS, 'box'))!;
    const pod = podOf(statefulSet);
    pod.metadata.labels = { ...pod.metadata.labels, 'controller-revision-hash': 'one' };
    const created = await client.create(PODS, pod);
    const observedGeneration = statefulSet.metadata.generation;
    await setStatus(STATEFULSETS, 'box', { observedGeneration, updateRevision: 'one', replicas: 1 });
    await setStatus(PODS, 'box-0', { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] });
    await becomes(TESSERANODES, 'box', 'Serving');
    await setStatus(STATEFULSETS, 'box', { observedGeneration, updateRevision: 'two', replicas: 1 });
    await until(async () => {
      const now = await get(PODS, 'box-0');
      return (
        now === undefined || now.metadata.deletionTimestamp !== undefined || now.metadata.uid !== created.metadata.uid
      );
    }, 'the outdated pod is deleted');
  });

  it('stalls when its key is lost, and does not regenerate the key', async () => {
    const key = (await get(SECRETS, 'box-key'))!;
    await client.delete(SECRETS, { namespace, name: 'box-key' });
    expect((await becomes(TESSERANODES, 'box', 'KeyLost')).message).toContain('box-key');
    expect(await get(SECRETS, 'box-key')).toBeUndefined();
    await client.create(SECRETS, { ...key, metadata: { name: 'box-key', namespace, labels: key.metadata.labels! } });
    await becomes(TESSERANODES, 'box', 'PodStarting');
  });

  it("starts rotating the nodes' CA on request, and the next pod trusts both CAs", async () => {
    const caSecret = async () => (await get(SECRETS, 'box-nodes-ca'))!;
    const old = secretText(await caSecret(), 'tls.crt')!;
    const annotations = { [ROTATE_ANNOTATION]: 'one' };
    await client.patch(SECRETS, { namespace, name: 'box-nodes-ca' }, { metadata: { annotations } });
    const trusted = await until(async () => {
      const name = configSecretNameOf((await get(STATEFULSETS, 'box'))!.spec.template)!;
      const all = certificatesOf(secretText(await get(SECRETS, name), 'nodes-ca.crt') ?? '');
      return all.length === 2 ? all : undefined;
    }, 'the next pod trusts two CAs');
    expect(new Set(trusted)).toEqual(new Set([old, secretText(await caSecret(), 'next.crt')]));
    expect(secretText(await caSecret(), 'tls.crt')).toBe(old);
    const { certificates } = await until(async () => {
      const status = (await get(TESSERANODES, 'box'))!.status as { conditions: Condition[]; certificates: object[] };
      const rotating = getCondition(status.conditions, 'CertificatesValid')?.reason === 'AuthorityRotating';
      return rotating ? status : undefined;
    }, 'the status reports the rotation');
    expect(certificates).toContainEqual(expect.objectContaining({ name: 'box-nodes-ca' }));
  });

  it('requests a larger size on its PVC, and reports when the cluster refuses', async () => {
    const { metadata, spec } = (await get(STATEFULSETS, 'box'))!.spec.volumeClaimTemplates![0]!;
    await client.create(PERSISTENTVOLUMECLAIMS, {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace, name: 'data-box-0', labels: metadata!.labels! },
      spec: spec!,
    });
    await client.patch(TESSERANODES, { namespace, name: 'box' }, { spec: { storage: { size: '6Gi' } } });
    await until(async () => {
      const { items } = await client.list(EVENTS, { namespace });
      return items.find(({ reason, note }) => reason === 'VolumeNotGrown' && /data-box-0.* 5Gi/.test(note ?? ''));
    }, 'an event reports the refused resize');
  });

  it('lets a refused size be lowered to that of the volume, and no further', async () => {
    const resize = (size: string) =>
      client.patch(TESSERANODES, { namespace, name: 'box' }, { spec: { storage: { size } } });
    await until(async () => (await get(TESSERANODES, 'box'))!.status!.volumeSize === '5Gi', 'the size is reported');
    await expect(resize('4Gi')).rejects.toThrow(/spec\.storage\.size.*shrink/);
    await resize('5Gi');
    await until(async () => {
      const { conditions, volumeSize } = (await get(TESSERANODES, 'box'))!.status!;
      return volumeSize === undefined && conditions!.every(({ reason }) => reason !== 'VolumeNotGrown');
    }, 'the status no longer reports the claim');
  });

  it('adds the default CPU to a stored StatefulSet that lacks it, and drops a retired condition', async () => {
    const key = { namespace, name: 'box' };
    const resources = { limits: { memory: '1Gi' } };
    const containersOf = async () => (await get(STATEFULSETS, 'box'))!.spec.template.spec.containers;
    const conditionsOf = async () => (await get(TESSERANODES, 'box'))!.status!.conditions!;
    await operator.stop();
    const { metadata } = await client.patch(TESSERANODES, key, { spec: { resources } });
    const containers = await containersOf();
    const spec = { containers: containers.with(0, { ...containers[0]!, resources }) };
    await client.patch(STATEFULSETS, key, { spec: { template: { spec } } });
    const stored = await conditionsOf();
    const retired = { ...stored[0]!, type: 'ResourceDefaultsApplied', observedGeneration: metadata.generation };
    const status = { ...(await get(TESSERANODES, 'box'))!.status, conditions: [...stored, retired] };
    const manifest = { apiVersion: 'quorum-operator.io/v1alpha1', kind: 'TesseraNode', metadata: key, status };
    await client.applyStatus(TESSERANODES, manifest, { fieldManager: STATUS_FIELD_MANAGER });
    expect(getCondition(await conditionsOf(), retired.type)).toBeDefined();
    operator = await startController();
    await expect.poll(async () => (await containersOf())[0]!.resources?.requests?.cpu).toBe('50m');
    await expect.poll(async () => getCondition(await conditionsOf(), retired.type)).toBeUndefined();
  });

  it('causes no writes after an operator restart', async () => {
    await settledWrites(auditedWrites, 30_000);
    await operator.stop();
    const before = (await auditedWrites()).length;
    operator = await startController();
    await until(() => operator.deps.informers.isFollowing(namespace), 'the namespace is followed');
    await settledWrites(auditedWrites, 30_000);
    expect((await auditedWrites()).slice(before)).toEqual([]);
  });
});
