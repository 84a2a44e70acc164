import type { Condition, KubeObject } from '@quorum-operator/common/kube/types.ts';
import { getCondition, readyFrom, removeCondition, setCondition, type Verdict } from './conditions.ts';
import type { Rejection } from './rejection.ts';

/** Condition that is present, and False, while something is rejected. */
export const APPLIED = 'Applied';

/**
 * How long a message stands. Messages may differ between attempts (a Job's name holds the time, parallel writes fail in any order),
 * and each status write causes another attempt.
 */
const HOLD_MS = 15_000;

/** The conditions with one of `type` for the rejection, or without one. Its lastTransitionTime is when the message last changed. */
export function withRejection(
  conditions: readonly Condition[] | undefined,
  type: string,
  rejection: Rejection | undefined,
  generation: number,
  now: Date,
): Condition[] {
  const others = removeCondition(conditions, type);
  if (!rejection) return others;
  const before = getCondition(conditions, type);
  if (before?.observedGeneration === generation && before.reason === rejection.reason) {
    const isRecent = Math.abs(now.getTime() - Date.parse(before.lastTransitionTime)) < HOLD_MS;
    if (isRecent || before.message === rejection.message) return [...others, before];
  }
  const { reason, message } = rejection;
  return setCondition(others, { type, status: 'False', reason, message, observedGeneration: generation }, now);
}

/** Whether Ready keeps the reason of this verdict despite a rejection. Other verdicts only wait for what was rejected. */
export function outranksRejection({ kind }: Verdict): boolean {
  return kind !== 'ready' && kind !== 'progressing';
}

/**
 * Makes a status not Ready because of condition Applied. The other conditions, which the rollout reads, stay as observed.
 * @param object the resource with its stored status
 * @param health the verdict without the rejection; undefined where the reconcile ended before it had one
 */
export function notReady(
  object: KubeObject,
  conditions: readonly Condition[],
  applied: Rejection,
  health: Verdict | undefined,
  now: Date,
): object {
  const stored = getCondition(object.status?.conditions as Condition[] | undefined, 'Ready');
  const previous = {
    ...object.status,
    conditions: [...(stored ? [stored] : []), ...removeCondition(conditions, 'Ready')],
  };
  return readyFrom(previous, verdictOf(applied, health), object.metadata.generation ?? 0, now);
}

function verdictOf({ reason, message }: Rejection, health: Verdict | undefined): Verdict {
  if (!health) return { kind: 'failing', reason, message };
  if (outranksRejection(health)) return { ...health, message: `${health.message} ${message}`.trim() };
  const state = health.kind === 'ready' ? 'Health' : `Health (${health.reason})`;
  return { kind: 'failing', reason, message: `${message} ${state}: ${health.message}` };
}
