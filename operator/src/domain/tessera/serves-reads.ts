import { reportsServing } from '@quorum-operator/common/api/hibernation.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { reasons } from '../reasons/tessera-node.ts';

/** With a full database Tessera is not Ready, but serves existing payloads, so GoQuorum can start against it. */
export function servesReads(tessera: TesseraNode): boolean {
  const ready = getCondition(tessera.status?.conditions, 'Ready');
  return reportsServing(tessera) || ready?.reason === reasons.DatabaseNotWritable;
}
