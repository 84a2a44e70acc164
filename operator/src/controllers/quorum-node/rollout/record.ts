import type { QuorumNodeStatus } from '@quorum-operator/common/api/quorum-node.ts';
import { timestamp } from '../../../base/timestamp.ts';
import type { Rollout } from '../../../domain/rollout/rules.ts';
import type { NodeObservation } from '../observation.ts';
import { imagesOf, isRolledBack, templateKey } from './roll-back.ts';

const REJECTED = 'A write was rejected; see condition Applied.';

type Record = NonNullable<QuorumNodeStatus['rollout']>;

/**
 * Builds `status.rollout`. Returns undefined during a node's first start.
 * @param ready whether the node serves with its current pod
 * @param rejected whether a write was rejected, which leaves the rollout incomplete
 */
export function rolloutRecord(
  observation: NodeObservation,
  decision: Rollout,
  ready: boolean,
  now: Date,
  rejected = false,
): Record | undefined {
  const { node, pod } = observation;
  const before = node.status?.rollout;
  if (!before && !ready && (decision.kind === 'none' || decision.kind === 'underway')) return undefined;
  // Keep the rollback record until the spec changes, because it is what pins the previous template.
  if (before && isRolledBack(observation)) return before;
  // A pod that restarts by itself does not start a rollout.
  const isHeld = rejected && decision.kind === 'none';
  const wasHeld = before?.message === REJECTED;
  if (before && !ready && decision.kind === 'none' && !isHeld && !wasHeld) {
    // Only a failure's message stays true. Any other describes a step that is over.
    return before.phase === 'Failed' || before.phase === 'RolledBack' ? before : { ...before, message: '' };
  }
  const { phase, message } = isHeld ? ({ phase: 'Waiting', message: REJECTED } as const) : phaseOf(decision);
  const revision = pod?.metadata.labels?.['controller-revision-hash'];
  const goodRevision = ready && decision.kind === 'none' && revision ? revision : before?.goodRevision;
  const same = before?.phase === phase;
  const failed = !ready && decision.kind === 'none' ? before?.failed : failure(observation, decision, before);
  return {
    phase,
    since: same ? before.since : timestamp(now),
    message: message.slice(0, 2048),
    ...(decision.kind === 'wait' && decision.goesFirst ? { goesFirst: true } : {}),
    ...(goodRevision ? { goodRevision } : {}),
    ...(failed ? { failed } : {}),
  };
}

function phaseOf(decision: Rollout): Pick<Record, 'phase' | 'message'> {
  switch (decision.kind) {
    case 'none':
      return { phase: 'Complete', message: '' };
    case 'underway':
      if (decision.returnedFrom !== undefined) return { phase: 'RolledBack', message: decision.returnedFrom };
      return { phase: 'Restarting', message: decision.message ?? '' };
    case 'restart':
      return { phase: 'Restarting', message: decision.why };
    case 'drain':
      return { phase: 'Draining', message: `Kubernetes node ${decision.kubeNode} can be drained: ${decision.why}.` };
    case 'wait':
      return { phase: decision.paused ? 'Paused' : 'Waiting', message: decision.message };
    case 'failed':
      return { phase: decision.rolledBack ? 'RolledBack' : 'Failed', message: decision.message };
  }
}

/** Records the template that failed. The record stays until the node comes up or the spec changes. */
function failure(observation: NodeObservation, decision: Rollout, before: Record | undefined): Record['failed'] {
  const template = templateKey(observation);
  const failed = decision.kind === 'failed' || (decision.kind === 'underway' && decision.returnedFrom !== undefined);
  // A failure on the previous template is no evidence against the requested one.
  if (failed && !observation.kept) return { template, images: imagesOf(observation) };
  return decision.kind !== 'none' && before?.failed?.template === template ? before.failed : undefined;
}
