import type { Condition } from '@quorum-operator/common/kube/types.ts';
import { getCondition, type Verdict } from '../runtime/conditions.ts';
import type { EventNote } from '../runtime/events.ts';

/** Returns an event if the verdict changes the status or the reason of condition Ready. */
export function readyEvents(
  stored: readonly Condition[] | undefined,
  result: Verdict,
  readyReason: string,
): EventNote[] {
  const before = getCondition(stored, 'Ready');
  const { kind, reason = readyReason, message } = result;
  if (before?.reason === reason && (before.status === 'True') === (kind === 'ready')) return [];
  return [{ type: kind === 'stalled' || kind === 'failing' ? 'Warning' : 'Normal', reason, message }];
}
