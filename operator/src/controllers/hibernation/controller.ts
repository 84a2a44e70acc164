import type { Consortium, ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import { hostedNamespaces } from '@quorum-operator/common/api/membership.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { isDeclared, isInValidatorSet } from '@quorum-operator/common/api/validator-set.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import { DEPLOYMENTS, JOBS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { type Key, type KubeObject, keyOf, keyString, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { timestamp } from '../../base/timestamp.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { listAccepted } from '../../domain/directory/accepted.ts';
import { hibernationRefusal } from '../../domain/hibernation/refusal.ts';
import { scaleDown, workloadsIn } from '../../domain/hibernation/workloads.ts';
import type { ConsortiumLock } from '../../domain/rollout/consortium-lock.ts';
import { HIBERNATION_STATUS } from '../../domain/status-writer.ts';
import { followNamespace } from '../../domain/workload/children/follow.ts';
import { deleteJob } from '../../domain/workload/jobs/job.ts';
import { Controller, type Outcome } from '../../runtime/controller.ts';
import { rejectionOf } from '../../runtime/rejection.ts';
import { decideStop, type HibernationInput, type StopStep } from './decide.ts';

type Hibernation = NonNullable<ConsortiumStatus['hibernation']>;

/** Requeue delay for the time limits of Jobs, tenants and lost pods, which no watch reports. */
const REQUEUE_SECONDS = 5;
const MAX_NAMED = 4;

/**
 * Stops the pods of a Consortium with `spec.hibernate`. While `status.hibernation` exists, the other controllers leave
 * its workloads alone, and they start them again once it is removed. See docs/adr/0095.
 */
export function hibernationController(deps: ControllerDeps, lock: ConsortiumLock): Controller {
  const { consortiums, namespaces } = deps.informers;
  const hibernating = ({ metadata }: KubeObject): Key[] => {
    const name = namespaces.get({ name: metadata.namespace! })?.metadata.labels?.[labels.consortium] ?? '';
    return consortiums.get({ name })?.spec.hibernate ? [{ name }] : [];
  };
  const watched: ResourceType[] = [STATEFULSETS, DEPLOYMENTS, JOBS, PODS, QUORUMNODES];
  return new Controller({
    name: 'hibernation',
    primary: consortiums,
    watches: watched.map((type) => ({ informer: deps.informers.of(type), keys: hibernating })),
    debounceMs: 250,
    backoff: { baseMs: 100, maxMs: REQUEUE_SECONDS * 1000 },
    log: deps.log,
    now: deps.now,
    reconcile: async (key) => {
      const consortium = consortiums.get(key);
      if (!consortium || consortium.metadata.deletionTimestamp || consortium.spec.suspend) return { kind: 'done' };
      return reconcile(deps, lock, consortium);
    },
  });
}

async function reconcile(deps: ControllerDeps, lock: ConsortiumLock, consortium: Consortium): Promise<Outcome> {
  const { metadata, spec, status } = consortium;
  const write = (hibernation?: Hibernation) =>
    deps.status.write(CONSORTIUMS, consortium, hibernation ? { hibernation } : {}, HIBERNATION_STATUS);
  if (!spec.hibernate) {
    if (!status?.hibernation) return { kind: 'done' };
    await lock.resume(metadata.name);
    await write();
    return { kind: 'done' };
  }
  const nodes = listAccepted(deps.informers, QUORUMNODES).filter(
    (node) => node.spec.consortiumRef.name === metadata.name,
  );
  if (!status?.hibernation) {
    // The status comes first, or the other controllers would scale the workloads up again.
    if (!hibernationRefusal(consortium, nodes)) await write({ phase: 'Stopping', since: timestamp(deps.now()) });
    return { kind: 'done' };
  }
  const { since } = status.hibernation;
  const step = decideStop({ ...(await gather(deps, consortium, nodes)), since: new Date(since) });
  const [rejection] = await apply(deps, consortium, step);
  const waitingFor = [named(step.awaited), rejection].filter(Boolean).join('. ').replace(/\.$/, '').slice(0, 1024);
  await write(step.awaited.length > 0 ? { phase: 'Stopping', since, waitingFor } : { phase: 'Stopped', since });
  return step.awaited.length > 0 || rejection ? { kind: 'requeue', afterSeconds: REQUEUE_SECONDS } : { kind: 'done' };
}

/** Selects by the namespaces' label, which an organization keeps after its removal from the spec, as it does its pods. */
async function gather(
  deps: ControllerDeps,
  consortium: Consortium,
  nodes: readonly QuorumNode[],
): Promise<Omit<HibernationInput, 'since'>> {
  const { informers } = deps;
  const namespaces = informers.namespaces
    .list()
    .filter(({ metadata }) => metadata.labels?.[labels.consortium] === consortium.metadata.name)
    .map(({ metadata }) => metadata.name);
  const hosted = hostedNamespaces(consortium);
  const tenants = consortium.spec.organizations.filter(({ tenant }) => tenant);
  const tenantNamespaces = new Set(tenants.flatMap(({ name }) => hosted.get(name) ?? []));
  const degraded = new Set(consortium.status?.organizations?.map(({ namespace, problem }) => problem && namespace));
  // After an operator restart the caches are empty, which would look like stopped pods.
  await mapConcurrently(
    namespaces.filter((namespace) => !degraded.has(namespace)),
    (namespace) => followNamespace(deps, namespace),
  );
  return {
    now: deps.now(),
    jobs: namespaces.flatMap((namespace) => informers.jobs.list(namespace)),
    workloads: namespaces.flatMap((namespace) => workloadsIn(informers, namespace)),
    pods: namespaces.flatMap((namespace) => informers.pods.list(namespace)),
    validators: nodes
      .filter((node) => isInValidatorSet(consortium, node) ?? isDeclared(consortium, node))
      .map((node) => keyString(keyOf(node))),
    tenantNamespaces,
  };
}

/** Returns the messages of rejected writes. A rejection in one namespace does not skip the writes in others. */
async function apply(deps: ControllerDeps, consortium: Consortium, step: StopStep): Promise<string[]> {
  const writes = [
    ...step.deletions.map((job) => () => deleteJob(deps.client, job)),
    ...step.scaleDowns.map((workload) => () => scaleDown(deps.client, workload)),
  ];
  if (writes.length === 0) return [];
  await deps.preconditions.requireUnchanged(consortium);
  const rejections = await mapConcurrently(writes, (write) =>
    write().then(
      () => [],
      (error: unknown) => {
        const rejection = rejectionOf(error);
        if (!rejection) throw error;
        return [rejection.message];
      },
    ),
  );
  return rejections.flat();
}

function named(objects: readonly KubeObject[]): string {
  const names = objects.map((object) => `${object.kind} ${keyString(keyOf(object))}`).sort();
  const more = names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : '';
  return `${names.slice(0, MAX_NAMED).join(', ')}${more}`;
}
