import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { type Reason, reasons } from '../../domain/reasons/quorum-node.ts';
import type { Verdict } from '../../runtime/conditions.ts';

/** Time after a node's creation during which a wait for the operator's own work is not reported. */
export const REPORT_DELAY_SECONDS = 30;

/** Waits for objects that the operator itself creates right after the node. */
const OWN_WORK: ReadonlySet<Reason | undefined> = new Set([reasons.NodeKeyNotReady, reasons.DirectoryNotReady]);

/**
 * Delays the first status of a new node that waits only for its key or directory entry. That takes about a second, or
 * longer with hundreds of nodes, so the status and event would be outdated before they are read. Meanwhile the default
 * status shows the node as not ready.
 * @returns seconds until the wait is reported, or 0 to report the verdict now
 */
export function secondsUntilReport(node: QuorumNode, result: Verdict, now: Date): number {
  const reported = (node.status?.conditions ?? []).length > 0;
  if (reported || result.kind !== 'progressing' || !OWN_WORK.has(result.reason as Reason)) return 0;
  const age = (now.getTime() - Date.parse(node.metadata.creationTimestamp ?? '')) / 1000;
  return age >= 0 && age < REPORT_DELAY_SECONDS ? Math.ceil(REPORT_DELAY_SECONDS - age) : 0;
}
