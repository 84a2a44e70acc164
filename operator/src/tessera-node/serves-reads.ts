import type { TesseraNode } from '../api/tessera-node.ts';
import { getCondition } from '../kube/conditions.ts';
import type { Condition } from '../kube/types.ts';
import { reasons } from './reasons.ts';

/** Whether GoQuorum can start against the Tessera. With a full database it is not Ready, but still serves the payloads it has. */
export function servesReads({ status }: TesseraNode): boolean {
  const ready = getCondition(status?.conditions as Condition[] | undefined, 'Ready');
  return ready?.status === 'True' || ready?.reason === reasons.DatabaseNotWritable;
}
