/** The real kube-scheduler places validators on Node objects. No kubelet runs, so the pods have a placeholder container. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { labels } from '@quorum-operator/common/base/names.ts';
import { connect, type KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  NAMESPACES,
  NODES,
  PERSISTENTVOLUMECLAIMS,
  PODS,
  SERVICEACCOUNTS,
} from '@quorum-operator/common/kube/resources.ts';
import { type KubeObject, keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { observe } from '../../../../test/quorum-node/testing.ts';
import { nodeStatefulSet } from '../../../controllers/quorum-node/build/stateful-set.ts';
import { parentOf, podPlanOf } from '../../../controllers/quorum-node/plan.ts';
import type { Environment } from '../sizing/resources.ts';
import { withPodSettings } from './pod-settings.ts';

const ZONE = 'topology.kubernetes.io/zone';
const PERSISTENTVOLUMES: ResourceType = { ...NODES, kind: 'PersistentVolume', plural: 'persistentvolumes' };
const unique = Date.now().toString(36);

let client: KubeClient;
let scheduler: ChildProcess;
let consortiums = 0;

const create = (type: ResourceType, metadata: KubeObject['metadata'], body: object = {}): Promise<KubeObject> =>
  client.create(type, { apiVersion: 'v1', kind: type.kind, metadata, ...body });

/** A tainted node pool for one consortium. Zone `a` has the largest hosts, which the scheduler prefers. */
async function createPool(zones: readonly (string | undefined)[]): Promise<string> {
  const pool = `zones-${unique}-${consortiums++}`;
  for (const [index, zone] of zones.entries()) {
    const name = `${pool}-${index}`;
    const allocatable = { cpu: zone === 'a' ? '64' : '2', memory: zone === 'a' ? '256Gi' : '8Gi', pods: '100' };
    const own = { pool, 'kubernetes.io/hostname': name, ...(zone && { [ZONE]: zone }) };
    await create(NODES, { name, labels: own }, { status: { allocatable, capacity: allocatable } });
    // This also removes the not-ready taint of a new Node.
    await client.patch(NODES, { name }, { spec: { taints: [{ key: 'ledger', effect: 'NoSchedule' }] } });
  }
  return pool;
}

async function createOrganization(consortium: string, index: number): Promise<string> {
  const namespace = `${consortium}-${index}`;
  await create(NAMESPACES, { name: namespace, labels: { [labels.consortium]: consortium } });
  await create(SERVICEACCOUNTS, { name: 'default', namespace });
  return namespace;
}

/** @returns the zone in which the validator was placed */
async function scheduleValidator(
  consortium: string,
  namespace: string,
  environment: Environment,
  volumes: object[] = [],
): Promise<string | undefined> {
  const built = nodeStatefulSet({ ...parentOf(observe()), consortium, environment }, podPlanOf(observe(), 'config'));
  const settings = {
    nodeSelector: { pool: consortium },
    tolerations: [{ key: 'ledger', operator: 'Exists' as const }],
  };
  const { metadata, spec } = withPodSettings(built, settings).spec.template;
  const containers = [{ name: 'geth', image: 'placeholder', resources: { requests: { cpu: '500m', memory: '2Gi' } } }];
  const pod = await create(
    PODS,
    { ...metadata, name: 'validator-0', namespace },
    { spec: { ...spec, initContainers: [], containers, volumes } },
  );
  const name: string = await until(
    async () => (await client.get(PODS, keyOf(pod)))?.spec.nodeName,
    `the validator in ${namespace} is scheduled`,
    60_000,
  );
  return (await client.get(NODES, { name }))!.metadata.labels?.[ZONE];
}

describe.runIf(process.env.QUORUM_NIGHTLY === '1')('validators in separate namespaces (QUORUM_NIGHTLY=1)', () => {
  beforeAll(async () => {
    const { kubeconfig } = apiServer();
    client = connect({ kubeconfig });
    const programs = await ensurePrograms(['kube-scheduler'], console.log);
    const flags = [`--kubeconfig=${kubeconfig}`, '--leader-elect=false', '--secure-port=0'];
    scheduler = spawn(programs['kube-scheduler'], flags, { stdio: 'ignore' });
  }, 900_000);

  afterAll(async () => {
    if (scheduler?.kill('SIGKILL')) await once(scheduler, 'exit');
    for (const { metadata } of (await client.list(NODES, { labelSelector: 'pool' })).items)
      await client.delete(NODES, { name: metadata.name });
    await client.close();
  });

  test.each<[string, Environment, (string | undefined)[], number, number[]]>([
    ['are spread over three zones', 'Production', [...'aaaaaaabbbccc'], 7, [2, 2, 3]],
    ['are spread in Development too', 'Development', [...'aaaabcd'], 4, [1, 1, 1, 1]],
    ['fill a zone when the others are full', 'Production', [...'aaab'], 4, [1, 3]],
    ['run in a single zone', 'Production', [...'aaaa'], 4, [4]],
    ['run without zone labels', 'Production', [undefined, undefined], 2, [2]],
  ])('%s', async (_, environment, hosts, count, perZone) => {
    const consortium = await createPool(hosts);
    const namespaces = await Promise.all(
      Array.from({ length: count }, (_, index) => createOrganization(consortium, index)),
    );
    const zones = await Promise.all(
      namespaces.map((namespace) => scheduleValidator(consortium, namespace, environment)),
    );
    expect([...Map.groupBy(zones, (zone) => zone).values()].map(({ length }) => length).sort()).toEqual(perZone);
  });

  test('return to the zone of their volume although another zone is empty', async () => {
    const consortium = await createPool([...'aab']);
    for (const index of [0, 1]) {
      const namespace = await createOrganization(consortium, index);
      const [accessModes, storage] = [['ReadWriteOnce'], { storage: '1Gi' }];
      const required = { nodeSelectorTerms: [{ matchExpressions: [{ key: ZONE, operator: 'In', values: ['a'] }] }] };
      await create(
        PERSISTENTVOLUMES,
        { name: namespace },
        { spec: { accessModes, capacity: storage, local: { path: '/data' }, nodeAffinity: { required } } },
      );
      await create(
        PERSISTENTVOLUMECLAIMS,
        { name: 'data', namespace, annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } },
        { spec: { accessModes, resources: { requests: storage }, volumeName: namespace } },
      );
      expect(
        await scheduleValidator(consortium, namespace, 'Production', [
          { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
        ]),
      ).toBe('a');
    }
  });
});
