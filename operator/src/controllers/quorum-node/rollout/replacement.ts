import { validatorCount } from '@quorum-operator/common/api/validator-set.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { timingInForce } from '../../../domain/consensus/timing-in-force.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import type { ConsortiumLock, LockHolder } from '../../../domain/rollout/consortium-lock.ts';
import { restartsAsValidator } from '../../../domain/rollout/order.ts';
import { gethStartedAt } from '../../../domain/rollout/other-nodes.ts';
import { turnSeconds } from '../../../domain/rollout/pace.ts';
import { lacksTessera } from '../../../domain/rollout/paired-stops.ts';
import { type Rollout, type SuccessorInput, successor } from '../../../domain/rollout/rules.ts';
import { proposalsIn, silenceCounts } from '../../../domain/rollout/seals.ts';
import { tesseraOf } from '../../../domain/tessera/node-link.ts';
import { podsOf } from '../../../domain/tessera/pod-state.ts';
import { gatewayTarget } from '../../../domain/workload/pod-status/gateway-target.ts';
import { podIsReady, podProblem, readySince } from '../../../domain/workload/pod-status/pod.ts';
import { isFresh } from '../health.ts';
import type { NodeObservation } from '../observation.ts';

const NO_BLOCKS = { followed: 0, proposed: 0, silenceCounts: true };

/** Pod errors that only a template change can fix. */
const PERSISTENT_POD_ERROR = /BackOff|InvalidImageName|ErrImageNeverPull|ConfigError/;

/** @param advancedAt when geth last advanced in opening its database or catching up, which restarts the deadline */
export async function evaluateReplacement(
  deps: ControllerDeps,
  lock: ConsortiumLock,
  observation: NodeObservation,
  pod: Pod,
  holder: LockHolder,
  advancedAt = 0,
): Promise<ReturnType<typeof successor>> {
  const { node } = observation;
  const tesseraDown = waitsForTessera(deps, observation);
  // If geth exited because Tessera was down, the deadline counts from its next start.
  const gethRestartedAt = tesseraDown ? gethStartedAt(pod)?.getTime() : undefined;
  // A copy has no deadline, so the deadline counts from the creation of the next pod.
  const stopped = holder.purpose === 'Copy' ? Date.parse(pod.metadata.creationTimestamp!) : holder.since.getTime();
  const since = gethRestartedAt ?? stopped;
  const secondsSince = (time: number) => (deps.now().getTime() - time) / 1000;
  const status = observation.gateway?.status;
  const inSet = restartsAsValidator({
    role: node.spec.role,
    inValidatorSet: status?.isValidator ?? (node.status?.validator || undefined),
  });
  const ready = podIsReady(pod);
  const fresh = isFresh(observation);
  return successor({
    ready,
    fresh,
    inValidatorSet: inSet,
    seconds: secondsSince(Math.max(since, advancedAt)),
    readySeconds: secondsSince(readySince(pod)?.getTime() ?? since),
    trouble: persistentPodError(deps, observation),
    lacksTessera: tesseraDown && gethRestartedAt === undefined,
    networkSeals: observation.others.some(({ serving }) => serving),
    headVerified: (observation.lastStop ?? node.status?.lastStop)?.headVerified !== false,
    ...(ready && fresh ? await blocksSince(deps, lock, observation, holder) : NO_BLOCKS),
    deadlineSeconds: deadlineOf(observation, holder),
  });
}

/** Returns the failure of a node that has had no new pod for its whole deadline. Times are epoch milliseconds. */
export function missingPodFailure(
  { node, pod }: NodeObservation,
  since: number,
  now: number,
): Extract<Rollout, { kind: 'failed' }> | undefined {
  // A pod's deletionTimestamp is the end of its grace period. A recreated node inherits the lock of its predecessor.
  const starts = [pod?.metadata.deletionTimestamp, node.metadata.creationTimestamp].flatMap((time) =>
    time ? Date.parse(time) : [],
  );
  if (now - Math.max(since, ...starts) <= node.spec.rollout.progressDeadlineSeconds * 1000) return undefined;
  const message = `No new pod was created within spec.rollout.progressDeadlineSeconds. See the events of ${pod ? `pod ${pod.metadata.name}` : `StatefulSet ${node.metadata.name}`}.`;
  return { kind: 'failed', message, rolledBack: false };
}

export function persistentPodError(deps: ControllerDeps, observation: NodeObservation): string | undefined {
  const problem = podProblem(observation.pod!);
  if (problem?.kind !== 'failing' || !PERSISTENT_POD_ERROR.test(problem.message)) return undefined;
  return problem.container === 'geth' && waitsForTessera(deps, observation) ? undefined : problem.message;
}

function waitsForTessera(deps: ControllerDeps, { node, pod, heldFor }: NodeObservation): boolean {
  if (heldFor) return true;
  const tessera = tesseraOf(node);
  return tessera !== undefined && lacksTessera(pod!, podsOf(deps, tessera));
}

/** Counts the blocks that the node has received and proposed since it came back. Earlier proposals do not count. */
async function blocksSince(
  deps: ControllerDeps,
  lock: ConsortiumLock,
  { node, gateway }: NodeObservation,
  holder: LockHolder,
): Promise<Pick<SuccessorInput, 'followed' | 'proposed' | 'silenceCounts'>> {
  const head = gateway?.status?.blockNumber;
  const target = gatewayTarget(deps.informers, node);
  if (head === undefined || !target || !node.status?.address) return NO_BLOCKS;
  const { fromBlock } = holder;
  if (fromBlock === undefined) {
    await lock.countFrom(node.spec.consortiumRef.name, holder.node, head);
    return NO_BLOCKS;
  }
  const proposals = await proposalsIn(deps.gateways, target, fromBlock + 1, head).catch(() => undefined);
  const proposed = proposals?.[node.status.address.toLowerCase()] ?? 0;
  const counts = proposed > 0 || (await silenceCounts(deps.gateways, target).catch(() => true));
  return { followed: head - fromBlock, proposed, silenceCounts: counts };
}

/**
 * Returns the replacement pod's deadline in seconds. With slow blocks or many validators, a synced node may wait longer
 * than the deadline for its turn to propose. It gets two turns, because a healthy node can miss one.
 */
function deadlineOf({ node, consortium }: NodeObservation, { fromBlock }: LockHolder): number {
  const { progressDeadlineSeconds } = node.spec.rollout;
  if (!consortium || fromBlock === undefined) return progressDeadlineSeconds;
  return Math.max(progressDeadlineSeconds, 2 * turnSeconds(validatorCount(consortium), timingInForce(consortium)));
}
