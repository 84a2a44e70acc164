import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { reasons } from '../reasons/tessera-node.ts';

/**
 * Whether GoQuorum can start against the Tessera. With a full database it is not Ready, but still serves existing
 * payloads.
 */
export function servesReads({ status }: TesseraNode): boolean {
  const ready = getCondition(status?.conditions, 'Ready');
  return ready?.status === 'True' || ready?.reason === reasons.DatabaseNotWritable;
}
