import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { reasons } from '../reasons/tessera-node.ts';

/** With a full database Tessera is not Ready, but serves existing payloads, so GoQuorum can start against it. */
export function servesReads({ status }: TesseraNode): boolean {
  const ready = getCondition(status?.conditions, 'Ready');
  return ready?.status === 'True' || ready?.reason === reasons.DatabaseNotWritable;
}
