import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { reasons } from '../reasons/quorum-node.ts';

/** Returns the block that the node's status says it rejects. */
export function rejectedBy({ status }: Pick<QuorumNode, 'status'>): number | undefined {
  const rejects = getCondition(status?.conditions, 'Ready')?.reason === reasons.BlocksRejected;
  return rejects && status?.lastBlock ? status.lastBlock.number + 1 : undefined;
}
