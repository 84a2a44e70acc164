import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { type Reason, reasons } from '../../domain/reasons/quorum-node.ts';
import type { Verdict } from '../../runtime/conditions.ts';

/** Seconds after a node's creation in which a wait for the operator's own work is no news. */
export const MOMENT_SECONDS = 30;

/** What the operator itself makes, in the moment after a node was created. */
const OWN_WORK: ReadonlySet<Reason | undefined> = new Set([reasons.NodeKeyNotReady, reasons.DirectoryNotReady]);

/**
 * A new node waits a second or so for its own key and its line in the member directory, one of hundreds longer. Telling that would be a status and an event a
 * node which are outdated before anybody reads them, so it is told only once it lasts. The status that a new resource has by default
 * says meanwhile that it is not ready.
 * @returns seconds until the wait is to be told; 0 when the verdict is to be told now
 */
export function untilTold(node: QuorumNode, result: Verdict, now: Date): number {
  const told = (node.status?.conditions ?? []).length > 0;
  if (told || result.kind !== 'progressing' || !OWN_WORK.has(result.reason as Reason)) return 0;
  const age = (now.getTime() - Date.parse(node.metadata.creationTimestamp ?? '')) / 1000;
  return age >= 0 && age < MOMENT_SECONDS ? Math.ceil(MOMENT_SECONDS - age) : 0;
}
