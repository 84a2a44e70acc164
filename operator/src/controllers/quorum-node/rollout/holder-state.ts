import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { LockHolder } from '../../../domain/rollout/consortium-lock.ts';
import { isRolloutReason } from '../../../domain/rollout/order.ts';
import { getCondition } from '../../../runtime/conditions.ts';

/** Describes the node that holds the rollout lock, for those that wait. Undefined during an ordinary restart. */
export function holderState(
  { purpose }: Pick<LockHolder, 'purpose'>,
  node: QuorumNode | undefined,
): string | undefined {
  const phase = node?.status?.rollout?.phase;
  if (phase === 'Failed') return 'failed to start (see its conditions)';
  if (phase === 'RolledBack') return 'failed to start and is being rolled back';
  const ready = getCondition(node?.status?.conditions, 'Ready');
  if (ready?.status === 'False' && !isRolloutReason(ready.reason)) return `is not Ready (${ready.reason})`;
  return { Restart: undefined, Drain: 'is being evicted', Copy: 'is being stopped for a backup' }[purpose];
}
