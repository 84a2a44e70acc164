import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { validatorCount } from '@quorum-operator/common/api/validator-set.ts';
import { GATEWAY } from '@quorum-operator/common/base/names.ts';
import type { ContainerStatus, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { type Caches, isAccepted } from '../directory/accepted.ts';
import { crashOf } from '../workload/pod-status/crash.ts';

/** Index of QuorumNodes by Consortium name, registered by the QuorumNode controller. */
export const BY_CONSORTIUM = 'consortium';

/** Lists the Consortium's nodes, without the rejected ones. */
export function nodesOf(informers: Caches, consortium: string): QuorumNode[] {
  return informers
    .of(QUORUMNODES)
    .byIndex(BY_CONSORTIUM, consortium)
    .filter((node) => isAccepted(informers, node));
}

export function geth(pod: Pod | undefined): ContainerStatus | undefined {
  return pod?.status?.containerStatuses?.find(({ name }) => name === 'geth');
}

export function gethStartedAt(pod: Pod | undefined): Date | undefined {
  const startedAt = geth(pod)?.state?.running?.startedAt;
  return startedAt === undefined ? undefined : new Date(startedAt);
}

/**
 * Start time of the latest geth run that has exited. Undefined if none has, or if something other than a back-off
 * prevents the next run, such as an image pull error.
 */
export function gethLastAttemptAt(pod: Pod): Date | undefined {
  const { state, lastState } = geth(pod) ?? {};
  const willRetry = state?.waiting === undefined || state.waiting.reason === 'CrashLoopBackOff';
  const startedAt = (state?.terminated ?? lastState?.terminated)?.startedAt;
  return willRetry && startedAt !== undefined ? new Date(startedAt) : undefined;
}

export function gethRuns(pod: Pod): boolean {
  return geth(pod)?.state?.running !== undefined;
}

/** Whether the gateway is in a crash loop while geth runs. The pod is then not Ready, but may be sealing. */
export function onlyGatewayCrashes(pod: Pod | undefined): boolean {
  if (!pod || pod.metadata.deletionTimestamp || !gethRuns(pod)) return false;
  const crash = crashOf(pod);
  return crash?.container === GATEWAY && crash.repeats;
}

/** Whether the Consortium declares a single validator, the chain has no other, and no node is outside this cluster. */
export function declaresOneNode(consortium: Consortium): boolean {
  const { validators, organizations } = consortium.spec;
  const isLocal = organizations.every(({ hosted, remote }) => hosted && !remote);
  return isLocal && validators.length === 1 && validatorCount(consortium) === 1 && validators[0]?.node !== undefined;
}
