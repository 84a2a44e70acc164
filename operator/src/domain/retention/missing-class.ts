/** The scheduler reports a claim whose StorageClass is missing as "unbound immediate PersistentVolumeClaims", and names neither. */

import { HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PERSISTENTVOLUMECLAIMS, STATEFULSETS, STORAGECLASSES } from '@quorum-operator/common/kube/resources.ts';
import type { ReadDeps } from '../deps.ts';
import { mountedClaims, podName, podProblem } from '../workload/pod-status/pod.ts';
import { readHeads } from './objects.ts';
import { type ClaimHead, holdsNoData, isUnbound } from './risks.ts';

/** The resource for which the operator or its StatefulSet creates a claim. */
export interface ClaimOrigin {
  readonly kind: string;
  readonly name: string;
  /** Path of `storage` in the resource. */
  readonly field: string;
  readonly storageClassName: string | undefined;
  /** A StatefulSet that outlived an earlier resource, and would create the claim with the missing class again. */
  readonly staleStatefulSet?: string | undefined;
}

/** Returns an unschedulable pod with the missing StorageClass in place of the scheduler's message, and any other as it is. */
export async function withMissingClass<P extends Pod | undefined>(deps: ReadDeps, pod: P): Promise<P> {
  if (!pod || podProblem(pod)?.kind !== 'unschedulable') return pod;
  const message = await findMissingClass(deps, pod).catch((error: unknown) => {
    // The scheduler's message is better than a failed reconcile.
    if (!(error instanceof KubeApiError)) throw error;
  });
  if (!message) return pod;
  const conditions = pod.status!.conditions!.map((one) => (one.type === 'PodScheduled' ? { ...one, message } : one));
  return { ...pod, status: { ...pod.status, conditions } };
}

async function findMissingClass(deps: ReadDeps, pod: Pod): Promise<string | undefined> {
  const claims = await readHeads(deps, PERSISTENTVOLUMECLAIMS, pod.metadata.namespace!, mountedClaims(pod));
  const unbound = claims.filter((claim) => isUnbound(claim) && !claim.metadata.deletionTimestamp);
  for (const [name, ofClass] of Map.groupBy(unbound, ({ spec }) => spec?.storageClassName)) {
    if (name && !(await deps.client.get(STORAGECLASSES, { name })))
      return missingClassMessage(name, ofClass, originOf(deps, ofClass));
  }
  return undefined;
}

/** Undefined for claims that a user created. */
function originOf({ informers }: ReadDeps, claims: readonly ClaimHead[]): ClaimOrigin | undefined {
  const { namespace, labels: own = {} } = claims[0]!.metadata;
  const key = { namespace, name: own[labels.instance] ?? '' };
  const field = 'spec.storage';
  const found = {
    node: { kind: QUORUMNODES.kind, field, storage: informers.of(QUORUMNODES).get(key)?.spec.storage },
    tessera: { kind: TESSERANODES.kind, field, storage: informers.of(TESSERANODES).get(key)?.spec.storage },
    postgres: {
      kind: HSMSIGNERS.kind,
      field: 'spec.database.provision.storage',
      storage: informers.of(HSMSIGNERS).get(key)?.spec.database.provision?.storage,
    },
  }[own[labels.component] ?? ''];
  if (!found?.storage) return undefined;
  const stale = informers
    .of(STATEFULSETS)
    .list(namespace)
    .find(({ metadata, spec }) => {
      const claim = claims.find((one) => one.metadata.name === `data-${podName(metadata.name)}`);
      return claim && spec.volumeClaimTemplates?.[0]?.spec?.storageClassName === claim.spec?.storageClassName;
    });
  const { storageClassName } = found.storage;
  return {
    kind: found.kind,
    name: key.name,
    field: found.field,
    storageClassName,
    staleStatefulSet: stale?.metadata.name,
  };
}

/** @param claims unbound claims of one pod that have the class `missing` */
export function missingClassMessage(missing: string, claims: readonly ClaimHead[], origin?: ClaimOrigin): string {
  const names = claims.map(({ metadata }) => metadata.name);
  const cause = `PersistentVolumeClaim ${names.join(', ')} has no volume, because StorageClass ${missing} does not exist.`;
  if (!claims.every(holdsNoData)) return `${cause} Create the class. Keep the claim, which refers to data to restore.`;
  const safe = `${cause} The claim was never bound and holds no data, so it is safe to delete.`;
  if (!origin) return `${safe} Create the class, or create the claim again with another class.`;
  const { kind, name, field, storageClassName, staleStatefulSet } = origin;
  if (storageClassName === missing)
    return `${safe} Create the class. Or, to correct ${field}.storageClassName, recreate ${kind} ${name} and the claim as in docs/runbooks/PodUnschedulable.md.`;
  const objects = [
    ...(staleStatefulSet ? [`statefulset/${staleStatefulSet}`] : []),
    ...names.map((one) => `pvc/${one}`),
  ];
  const command = `kubectl delete ${objects.join(' ')} -n ${claims[0]!.metadata.namespace}`;
  return `${safe} It was retained from an earlier spec. Run "${command}" to get a new claim.`;
}
