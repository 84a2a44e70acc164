import type { QuorumNodeStatus } from '@quorum-operator/common/api/quorum-node.ts';
import type { Rollout } from '../../../domain/rollout/rules.ts';
import type { NodeObservation } from '../observation.ts';
import { imagesOf, isRolledBack, templateKey } from './roll-back.ts';

const REJECTED = 'A write was rejected; see condition Applied.';

type Record = NonNullable<QuorumNodeStatus['rollout']>;

/**
 * How far the roll-out is, for the status. A node that starts for the first time has none: there is nothing that it was before.
 * @param ready the node serves with what it runs
 * @param rejected a write was rejected, so the rollout is not complete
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
  // Until something else is asked for, what failed is what there is to say, and by it the template of before is kept.
  if (before && isRolledBack(observation)) return before;
  // A pod that has to start again by itself is no roll-out.
  const isHeld = rejected && decision.kind === 'none';
  const wasHeld = before?.message === REJECTED;
  if (before && !ready && decision.kind === 'none' && !isHeld && !wasHeld) return before;
  const { phase, message } = isHeld ? ({ phase: 'Waiting', message: REJECTED } as const) : phaseOf(decision);
  const revision = pod?.metadata.labels?.['controller-revision-hash'];
  const goodRevision = ready && decision.kind === 'none' && revision ? revision : before?.goodRevision;
  const same = before?.phase === phase;
  const failed = !ready && decision.kind === 'none' ? before?.failed : failure(observation, decision, before);
  return {
    phase,
    since: same ? before.since : now.toISOString().replace(/\.\d{3}Z$/, 'Z'),
    message: message.slice(0, 2048),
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
      return { phase: 'Draining', message: `Kubernetes node ${decision.machine} can be drained: ${decision.why}.` };
    case 'wait':
      return { phase: decision.paused ? 'Paused' : 'Waiting', message: decision.message };
    case 'failed':
      return { phase: decision.rolledBack ? 'RolledBack' : 'Failed', message: decision.message };
  }
}

/** What it did not come up with stands until it comes up, or something else is asked for. */
function failure(observation: NodeObservation, decision: Rollout, before: Record | undefined): Record['failed'] {
  const template = templateKey(observation);
  const failed = decision.kind === 'failed' || (decision.kind === 'underway' && decision.returnedFrom !== undefined);
  // One that keeps the template of before tells nothing about what is asked for.
  if (failed && !observation.kept) return { template, images: imagesOf(observation) };
  return decision.kind !== 'none' && before?.failed?.template === template ? before.failed : undefined;
}
