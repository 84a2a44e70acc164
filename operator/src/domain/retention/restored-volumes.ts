/**
 * Velero recreates a claim even if it cannot fill it. On empty volumes, validators would seal a second chain with the
 * old keys, and a signer would forget its payments. See docs/adr/0058.
 */

import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { GROUP } from '@quorum-operator/common/base/names.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { PersistentVolumeClaim } from '@quorum-operator/common/kube/manifests.ts';
import { PERSISTENTVOLUMECLAIMS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { Namespaced } from '@quorum-operator/common/kube/types.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { rejectionReasons, VolumeNotRestoredError } from '../../runtime/rejection.ts';
import type { ControllerDeps } from '../deps.ts';
import { podName } from '../workload/pod-status/pod.ts';
import { patchMetadata } from './objects.ts';
import { type ObjectHead, RESTORE_LABEL } from './risks.ts';

/** The UID of a restored claim on which a workload has started. A later restore copies the value, but not the UID. */
export const STARTED_ANNOTATION = `${GROUP}/started-on`;

type Deps = Pick<ControllerDeps, 'client' | 'informers'>;

export interface Volumes {
  readonly statefulSet: string;
  /** Names of the claims that hold the workload's data. */
  readonly claims: readonly string[];
  /** Name of the CloudNativePG Cluster that holds its data. */
  readonly cluster?: string | undefined;
  /** The claims that the reconcile has already read, so that a running workload costs no request. */
  readonly observed: readonly ObjectHead[] | undefined;
}

/**
 * Ends the reconcile of a resource that would start without its restored data. Call it before creating any child.
 * @throws VolumeNotRestoredError, which `Rejections` reports
 */
export async function requireRestoredVolumes(
  deps: Deps,
  resource: Namespaced<ObjectHead>,
  volumes: Volumes,
): Promise<void> {
  const { informers } = deps;
  const { namespace } = resource.metadata;
  if (!informers.isFollowing(namespace)) return;
  const { statefulSet: name, claims, observed = [] } = volumes;
  if (
    informers.of(STATEFULSETS).get({ namespace, name }) ??
    informers.of(PODS).get({ namespace, name: podName(name) })
  ) {
    for (const claim of observed.filter(isNewlyRestored))
      if (claims.includes(claim.metadata.name)) await recordStart(deps, claim);
    return;
  }
  const problem = restoreProblem(resource, await readClaims(deps, namespace, volumes));
  if (problem) throw new VolumeNotRestoredError(problem);
}

/** Returns the message of a node that reports VolumeNotRestored. */
export function reportedRestoreProblem({ status }: QuorumNode): string | undefined {
  const applied = getCondition(status?.conditions, 'Applied');
  return applied?.reason === rejectionReasons.VolumeNotRestored ? applied.message : undefined;
}

/**
 * Ends the reconcile of a signer with an embedded database if none of its nodes can start on its volumes.
 * @throws VolumeNotRestoredError, which `Rejections` reports
 */
export function requireRestoredNode(nodes: readonly QuorumNode[]): void {
  const [node] = nodes;
  if (node && nodes.every(reportedRestoreProblem))
    throw new VolumeNotRestoredError(
      `QuorumNode ${node.metadata.name} holds the embedded database, and reports: ${reportedRestoreProblem(node)}`,
    );
}

/** Claims by name. A missing claim is undefined. */
type Claims = ReadonlyMap<string, PersistentVolumeClaim | undefined>;

export function restoreProblem(resource: ObjectHead, claims: Claims): string | undefined {
  const restoreOf = ({ metadata }: ObjectHead): string | undefined => metadata.labels?.[RESTORE_LABEL];
  const problems = [...claims].flatMap(([name, claim]) => {
    if (claim && isNewlyRestored(claim) && !hasSource(claim))
      return `Velero restore ${restoreOf(claim)} created PersistentVolumeClaim ${name} without a snapshot, so it is probably empty.`;
    // The StatefulSet would replace a Terminating claim with an empty one.
    if ((!claim || claim.metadata.deletionTimestamp) && restoreOf(resource))
      return `Velero restore ${restoreOf(resource)} created this ${resource.kind}, but PersistentVolumeClaim ${name} is missing.`;
    return [];
  });
  if (problems.length === 0) return undefined;
  return `${problems.join(' ')} The operator starts no pod without the data. Follow docs/runbooks/VolumeNotRestored.md.`;
}

/** Returns a resource's labels for a QuorumBackup, whose restore procedure starts nodes on new volumes on purpose. */
export function withoutRestoreLabel(labels: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(labels).filter(([key]) => key !== RESTORE_LABEL));
}

function isNewlyRestored({ metadata: { labels, annotations, uid } }: ObjectHead): boolean {
  return labels?.[RESTORE_LABEL] !== undefined && annotations?.[STARTED_ANNOTATION] !== uid;
}

/** Whether Velero named a CSI snapshot, the volume of its data mover, or a restored or retained PersistentVolume. */
function hasSource({ metadata, spec }: PersistentVolumeClaim): boolean {
  const isPreBound = Boolean(spec.volumeName) && !metadata.annotations?.['pv.kubernetes.io/bound-by-controller'];
  const isMoved = spec.selector?.matchLabels?.['velero.io/dynamic-pv-restore'] !== undefined;
  return spec.dataSource?.kind === 'VolumeSnapshot' || isMoved || isPreBound;
}

async function readClaims({ client }: Deps, namespace: string, { claims, cluster }: Volumes): Promise<Claims> {
  const found = new Map<string, PersistentVolumeClaim | undefined>();
  for (const name of claims) found.set(name, await client.get(PERSISTENTVOLUMECLAIMS, { namespace, name }));
  if (cluster === undefined) return found;
  const { items } = await client.list(PERSISTENTVOLUMECLAIMS, {
    namespace,
    labelSelector: `cnpg.io/cluster=${cluster}`,
  });
  for (const claim of items) found.set(claim.metadata.name, claim);
  return items.length > 0 ? found : found.set(`${cluster}-1`, undefined);
}

/** A failed write must not disturb the running workload, and the next reconcile repeats it. */
async function recordStart(deps: Deps, claim: ObjectHead): Promise<void> {
  try {
    await patchMetadata(deps, claim, { annotations: { [STARTED_ANNOTATION]: claim.metadata.uid! } });
  } catch (error) {
    if (!(error instanceof KubeApiError)) throw error;
  }
}
