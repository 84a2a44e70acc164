import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { CoreEvent, Deployment, Job, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { CORE_EVENTS, DEPLOYMENTS, JOBS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { InformerView } from './informer.ts';
import { quote, type Rejection, rejectionReasons } from './rejection.ts';

type Workload = StatefulSet | Job | Deployment;

export interface WorkloadCaches {
  of<T extends KubeObject>(type: ResourceType<T>): Pick<InformerView<T>, 'get' | 'list'>;
}

/** A workload with fewer pods than desired. */
export interface WorkloadMissingPod {
  readonly type: ResourceType;
  readonly object: Workload;
}

/** FailedCreate also reports timeouts and pods that already exist. */
const REJECTED = /forbidden|denied|is invalid|failed calling webhook/i;

/** A new workload normally has its pod within this time, so its events are not read earlier. */
const FIRST_POD_MS = 3_000;

/** Listing events scans the namespace in etcd, so the interval triples while a workload stays unchanged. */
const RECHECK_MS = { first: 10_000, longest: 300_000 } as const;

export interface PodCheck {
  readonly rejection: Rejection | undefined;
  readonly intervalMs: number;
  /** Time of the next check, in epoch milliseconds. */
  readonly dueAt: number;
}

/** Keyed by the cached object, which the informer replaces at each change, such as the loss of a pod. */
const lastChecks = new WeakMap<Workload, PodCheck>();

export function workloadsMissingPods(caches: WorkloadCaches, owner: KubeObject): WorkloadMissingPod[] {
  const { namespace, uid } = owner.metadata;
  if (namespace === undefined) return [];
  const pods = caches.of(PODS);
  const short = <T extends Workload>(
    type: ResourceType<T>,
    isMissingPod: (workload: T) => boolean,
  ): WorkloadMissingPod[] =>
    caches
      .of(type)
      .list(namespace)
      .filter((object) => isOwnedBy(object, uid) && !object.metadata.deletionTimestamp && isMissingPod(object))
      .map((object) => ({ type, object }));
  return [
    ...short(STATEFULSETS, ({ metadata, spec }) =>
      Array.from({ length: spec?.replicas ?? 1 }, (_, ordinal) => `${metadata.name}-${ordinal}`).some(
        (name) => pods.get({ namespace, name }) === undefined,
      ),
    ),
    ...short(JOBS, (job) => !job.status?.active && !['Complete', 'Failed'].some((type) => trueCondition(job, type))),
    ...short(DEPLOYMENTS, (deployment) => trueCondition(deployment, 'ReplicaFailure') !== undefined),
  ];
}

/** Calls `rejectedPod` if a check is due, and otherwise returns the previous result. */
export async function checkMissingPod(client: KubeClient, workload: WorkloadMissingPod, now: Date): Promise<PodCheck> {
  const time = now.getTime();
  const last = lastChecks.get(workload.object);
  if (last && time < last.dueAt) return last;
  const intervalMs = last ? Math.min(3 * last.intervalMs, RECHECK_MS.longest) : RECHECK_MS.first;
  const next = { rejection: undefined, intervalMs, dueAt: time + intervalMs };
  const age = time - Date.parse(workload.object.metadata.creationTimestamp ?? '');
  if (Math.abs(age) < FIRST_POD_MS) return next;
  const check = { ...next, rejection: await rejectedPod(client, workload) };
  lastChecks.set(workload.object, check);
  return check;
}

/** A Deployment reports a rejected pod in a condition. A StatefulSet or Job reports it only in events. */
export async function rejectedPod(
  client: KubeClient,
  { type, object }: WorkloadMissingPod,
): Promise<Rejection | undefined> {
  const failure = type === DEPLOYMENTS ? trueCondition(object, 'ReplicaFailure') : await lastCreation(client, object);
  const { reason, message = '' } = failure ?? {};
  if (reason !== 'FailedCreate' || !REJECTED.test(message)) return undefined;
  const { namespace, name } = object.metadata;
  return {
    reason: rejectionReasons.PodRejected,
    message: `${type.kind} ${namespace}/${name} cannot create its pod: ${quote(message)}`,
  };
}

async function lastCreation(client: KubeClient, { metadata }: KubeObject): Promise<CoreEvent | undefined> {
  const { items } = await client.list(CORE_EVENTS, {
    namespace: metadata.namespace,
    fieldSelector: `involvedObject.uid=${metadata.uid}`,
  });
  const time = ({ lastTimestamp, eventTime }: CoreEvent): number => Date.parse(lastTimestamp ?? eventTime ?? '') || 0;
  // Break ties by version: times are whole seconds, and a PVC is created in the same second as its pod is rejected.
  const version = (event: CoreEvent): number => Number(event.metadata.resourceVersion);
  return items
    .filter(({ reason }) => reason === 'FailedCreate' || reason === 'SuccessfulCreate')
    .toSorted((a, b) => time(a) - time(b) || version(a) - version(b))
    .at(-1);
}

function isOwnedBy({ metadata }: KubeObject, owner: string | undefined): boolean {
  return metadata.ownerReferences?.some(({ uid }) => uid === owner) === true;
}

function trueCondition({ status }: Workload, conditionType: string): { reason?: string; message?: string } | undefined {
  return status?.conditions?.find(({ type, status }) => type === conditionType && status === 'True');
}
