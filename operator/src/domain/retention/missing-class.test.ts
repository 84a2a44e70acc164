import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { expect, it } from 'vitest';
import { selectorLabels } from '../workload/children/labels.ts';
import { podProblem } from '../workload/pod-status/pod.ts';
import { withMissingClass } from './missing-class.ts';

const SCHEDULER = 'pod has unbound immediate PersistentVolumeClaims';

interface Cluster {
  readonly metadata?: object;
  readonly spec?: object;
  readonly phase?: string;
  readonly claims?: readonly string[];
  readonly templateClass?: string;
  readonly getClass?: () => Promise<unknown>;
}

/** The message for the pod of a QuorumNode without a class, whose claims have a class that does not exist. */
async function messageIn(cluster: Cluster): Promise<string | undefined> {
  const { claims = ['data-n-0'], phase = 'Pending', getClass = async () => undefined } = cluster;
  const labels = selectorLabels({ instance: 'n', component: 'node' });
  const claim = (name: string) => ({
    metadata: { name, namespace: 'org', labels, ...cluster.metadata },
    spec: { storageClassName: 'standrad', ...cluster.spec },
    status: { phase },
  });
  const volumeClaimTemplates = [{ spec: { storageClassName: cluster.templateClass } }];
  const of = ({ kind }: ResourceType) => ({
    get: ({ name }: { name: string }) =>
      ({ PersistentVolumeClaim: claim(name), QuorumNode: { spec: { storage: {} } } })[kind],
    list: () => [{ metadata: { name: 'n' }, spec: { volumeClaimTemplates } }],
  });
  const pod = {
    metadata: { name: 'n-0', namespace: 'org' },
    spec: { volumes: claims.map((claimName) => ({ persistentVolumeClaim: { claimName } })) },
    status: { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: SCHEDULER }] },
  } as unknown as Pod;
  return podProblem(await withMissingClass({ informers: { of }, client: { get: getClass } } as never, pod))?.message;
}

const forbidden = new KubeApiError({ request: 'GET', code: 403, reason: 'Forbidden', message: 'forbidden' });

it.each<[string, Cluster]>([
  ['is bound', { spec: { volumeName: 'pv' }, phase: 'Bound' }],
  ['has lost its volume', { phase: 'Lost' }],
  ['waits for a named volume', { spec: { volumeName: 'pv' } }],
  ['is being deleted', { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } }],
  ['has no class', { spec: { storageClassName: '' } }],
  ['has a class that the operator may not read', { getClass: () => Promise.reject(forbidden) }],
])("keeps the scheduler's message for a claim that %s", async (_, cluster) => {
  expect(await messageIn(cluster)).toBe(SCHEDULER);
});

it.each<[string, Cluster]>([
  ['a snapshot', { spec: { dataSource: { kind: 'VolumeSnapshot' } } }],
  ['a populator', { spec: { dataSourceRef: { kind: 'Archive' } } }],
  ['a selected volume', { spec: { selector: {} } }],
  ['Velero', { metadata: { labels: { 'velero.io/restore-name': 'restore' } } }],
])('names the class, and does not call a claim safe to delete that waits for %s', async (_, cluster) => {
  const message = await messageIn(cluster);
  expect(message).toContain('StorageClass standrad does not exist');
  expect(message).not.toContain('delete');
});

it.each<[string, Cluster, string]>([
  ['both claims of a node', { claims: ['data-n-0', 'n-signer-database'] }, 'pvc/data-n-0 pvc/n-signer-database'],
  ['a StatefulSet that has the class too', { templateClass: 'standrad' }, 'statefulset/n pvc/data-n-0'],
])('the command deletes %s', async (_, cluster, objects) => {
  expect((await messageIn(cluster))?.split('"')[1]).toBe(`kubectl delete ${objects} -n org`);
});

it("does not promise to recreate a user's claim", async () => {
  expect(await messageIn({ metadata: { labels: {} } })).toMatch(/create the claim again with another class\.$/);
});
