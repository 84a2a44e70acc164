import type { ScopeKind, VerdictName } from '@quorum-operator/common/api/checklist-report.ts';
import type { Reading } from '../../domain/backup/looks.ts';
import type { Seen, SubjectOf } from './observations.ts';
import type { Requirement } from './relaxed.ts';

/** What a control says of one object. */
export interface Verdict {
  readonly verdict: VerdictName;
  /** A sentence of words that stay while nothing changes: numbers that move belong into the evidence. */
  readonly reason: string;
  readonly evidence: string;
  /** When the oldest observation that it rests on was made. */
  readonly observedAt?: Date | undefined;
  /** What to do, for Fail. */
  readonly remedy?: string;
  /** Nobody has looked yet, after a start or at a new pod: a verdict of before stands as long as its observation counts. */
  readonly pending?: true;
  /** It fails for want of this alone. */
  readonly lacks?: Requirement;
  /** The network's environment lets that go. */
  readonly relaxed?: true;
}

/** One control of the checklist. `verify` is pure: what was observed goes in, a verdict comes out. */
export interface Control {
  readonly id: string;
  /** What the security framework asks. */
  readonly sentence: string;
  readonly enforcedBy: string;
  /** Age in seconds from which what was observed counts no more; 0 for controls that rest on declarations and dates alone. */
  readonly maxAgeSeconds: number;
  /** It passes only while the cluster enforces network policies. */
  readonly restsOnPolicies?: true;
  /** One function for each kind of object that the control is about; undefined where it is not about this one. */
  readonly verify: { readonly [Kind in ScopeKind]?: (subject: SubjectOf[Kind], seen: Seen) => Verdict | undefined };
}

/** Age limits. Cheap looks are made every 20 s, so one may fail and the verdict stands. */
export const AGE = {
  /** Doors and the API server. */
  look: 60,
  /**
   * Connections from a pod that is not listed: tried again after ten minutes, and at once when a policy changes. The rest is for the round
   * through a large network, which takes a Job for every 133 nodes, one after the other.
   */
  outsider: 1_500,
  /** Destinations of backups: looked at every ten minutes, so one look may fail. */
  store: 1_500,
  /** A burst of requests. */
  burst: 900,
} as const;

type Known<T> = { readonly known: true; readonly value: T; readonly at: Date };
type NotKnown = { readonly known: false; readonly verdict: Verdict };

/** The value of a reading, or the verdict for want of one. */
export function read<T>(reading: Reading<T> | undefined, what: string, remedy: string): Known<T> | NotKnown {
  if (reading === undefined) return { known: false, verdict: pending(`${what} could not be observed yet`, remedy) };
  if ('error' in reading) {
    const { error, at } = reading;
    return { known: false, verdict: { ...fail(`${what} cannot be observed`, remedy, error), observedAt: at } };
  }
  return { known: true, value: reading.value, at: reading.at };
}

export function pass(reason: string, evidence: string, ...at: readonly Date[]): Verdict {
  return { verdict: 'Pass', reason, evidence, observedAt: oldest(at) };
}

export function fail(reason: string, remedy: string, evidence = '', ...at: readonly Date[]): Verdict {
  return { verdict: 'Fail', reason, remedy, evidence, observedAt: oldest(at) };
}

/** Fails for want of what environment Development lets go. Comes after all else that can fail, which it would hide. */
export function lacking(
  lacks: Requirement,
  reason: string,
  remedy: string,
  evidence = '',
  ...at: readonly Date[]
): Verdict {
  return { ...fail(reason, remedy, evidence, ...at), lacks };
}

/** Fails for want of a first look. */
export function pending(reason: string, remedy: string, evidence = '', ...at: readonly Date[]): Verdict {
  return { ...fail(reason, remedy, evidence, ...at), pending: true };
}

export function notApplicable(reason: string, evidence = ''): Verdict {
  return { verdict: 'NotApplicable', reason, evidence };
}

export function attested(reason: string, evidence: string): Verdict {
  return { verdict: 'Attested', reason, evidence };
}

function oldest(times: readonly Date[]): Date | undefined {
  return times.length === 0 ? undefined : new Date(Math.min(...times.map((time) => time.getTime())));
}

/**
 * A verdict as it may be told: what rests on an observation that is too old, or on none at all, is never a Pass. The same
 * goes for NotApplicable where it was concluded from something observed.
 */
export function settled({ maxAgeSeconds }: Pick<Control, 'maxAgeSeconds'>, verdict: Verdict, now: Date): Verdict {
  if (maxAgeSeconds === 0 || verdict.verdict === 'Fail' || verdict.verdict === 'Attested') return verdict;
  if (verdict.verdict === 'NotApplicable' && verdict.observedAt === undefined) return verdict;
  const { observedAt, evidence } = verdict;
  const age = observedAt === undefined ? Number.POSITIVE_INFINITY : (now.getTime() - observedAt.getTime()) / 1000;
  if (age <= maxAgeSeconds) return verdict;
  return {
    verdict: 'Fail',
    reason: `the last observation is older than ${maxAgeSeconds} seconds`,
    evidence,
    observedAt,
    remedy: "Check the operator's log, the pod, and the NetworkPolicies between the operator and the pod.",
  };
}

/** The first failure of several checks, or the pass. Later checks are not made when one before failed. */
export function firstFailure(checks: readonly (() => Verdict | undefined)[], otherwise: () => Verdict): Verdict {
  for (const check of checks) {
    const found = check();
    if (found !== undefined) return found;
  }
  return otherwise();
}

/** A list for people, cut when long. */
export function listed(items: readonly string[], most = 8): string {
  const shown = items.slice(0, most).join(', ');
  return items.length > most ? `${shown} and ${items.length - most} more` : shown;
}
