import type { Condition } from '@quorum-operator/common/kube/types.ts';

export interface NewCondition {
  type: string;
  status: 'True' | 'False' | 'Unknown';
  /** CamelCase. */
  reason: string;
  message: string;
  observedGeneration: number;
}

/** Result of a reconcile, in kstatus terms. Reasons are CamelCase. */
export type Verdict =
  | { kind: 'ready'; reason?: string; message: string }
  /** Waiting for something that needs no change to the resource. */
  | { kind: 'progressing'; reason: string; message: string }
  /** A failure that is retried. */
  | { kind: 'failing'; reason: string; message: string }
  /** Needs a change to the resource or its environment. */
  | { kind: 'stalled'; reason: string; message: string }
  /** The spec suspends reconciliation, so the resource's health is not checked. */
  | { kind: 'suspended'; reason: string; message: string };

export interface Readiness {
  conditions: Condition[];
  observedGeneration: number;
}

const READY = 'Ready';
const RECONCILING = 'Reconciling';
const STALLED = 'Stalled';

/** Maximum message length of metav1.Condition. */
const MAX_MESSAGE = 32_768;

/** lastTransitionTime changes only with the status, and is truncated to whole seconds, like metav1.Time. */
export function setCondition(
  conditions: readonly Condition[] | undefined,
  condition: NewCondition,
  now: Date,
): Condition[] {
  const previous = getCondition(conditions, condition.type);
  const next: Condition = {
    type: condition.type,
    status: condition.status,
    observedGeneration: condition.observedGeneration,
    lastTransitionTime: previous?.status === condition.status ? previous.lastTransitionTime : wholeSeconds(now),
    reason: condition.reason,
    message: condition.message.slice(0, MAX_MESSAGE),
  };
  if (previous === undefined) {
    return [...(conditions ?? []), next];
  }
  return (conditions ?? []).map((existing) => (existing.type === condition.type ? next : existing));
}

export function removeCondition(conditions: readonly Condition[] | undefined, type: string): Condition[] {
  return (conditions ?? []).filter((condition) => condition.type !== type);
}

export function getCondition(conditions: readonly Condition[] | undefined, type: string): Condition | undefined {
  return conditions?.find((condition) => condition.type === type);
}

export function isTrue(conditions: readonly Condition[] | undefined, type: string): boolean {
  return getCondition(conditions, type)?.status === 'True';
}

/**
 * Computes Ready, Reconciling, Stalled and observedGeneration so that kstatus (Flux, Helm), `kubectl wait` and Flux's
 * invariants FAIL0001 to FAIL0010 agree about the resource.
 *
 * - observedGeneration advances only when the verdict is final: ready, stalled or suspended.
 * - Reconciling is set only while the generation has not been observed (FAIL0010). A resource that loses readiness at
 *   the same generation has only Ready=False, which kstatus also treats as in progress.
 * - A ready resource drops conditions from older generations (FAIL0008, FAIL0009).
 *
 * Source: fluxcd/pkg runtime/conditions/check/fail.go, cli-utils pkg/kstatus/status/generic.go.
 * @param status the resource's status, with the other conditions already set for this generation
 */
export function readyFrom(
  status: { conditions?: readonly Condition[]; observedGeneration?: number } | undefined,
  verdict: Verdict,
  generation: number,
  now: Date,
): Readiness {
  const observed = observedGeneration(verdict, generation, status?.observedGeneration);
  const reason = verdict.reason ?? 'Succeeded';
  const common = { reason, message: verdict.message, observedGeneration: generation };
  let conditions = setCondition(
    status?.conditions,
    { type: READY, status: verdict.kind === 'ready' ? 'True' : 'False', ...common },
    now,
  );
  conditions =
    verdict.kind === 'stalled'
      ? setCondition(conditions, { type: STALLED, status: 'True', ...common }, now)
      : removeCondition(conditions, STALLED);
  const reconciling = (verdict.kind === 'progressing' || verdict.kind === 'failing') && observed < generation;
  if (reconciling) {
    const progressReason = verdict.kind === 'failing' ? 'ProgressingWithRetry' : 'Progressing';
    conditions = setCondition(
      conditions,
      { type: RECONCILING, status: 'True', ...common, reason: progressReason },
      now,
    );
  } else {
    conditions = removeCondition(conditions, RECONCILING);
  }
  if (verdict.kind === 'ready') {
    conditions = conditions.filter((condition) => condition.observedGeneration === generation);
  }
  return { conditions, observedGeneration: observed };
}

function observedGeneration(verdict: Verdict, generation: number, previous: number | undefined): number {
  if (verdict.kind === 'ready' || verdict.kind === 'stalled' || verdict.kind === 'suspended') {
    return generation;
  }
  // A resource restored from a backup restarts at generation 1, and must not report a later one as observed.
  return Math.min(previous ?? -1, generation);
}

function wholeSeconds(time: Date): string {
  return time.toISOString().replace(/\.\d{3}Z$/, 'Z');
}
