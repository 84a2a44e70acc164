import { CLOCK_SKEW_MS } from '@quorum-operator/common/formats/x509.ts';
import { isInFuture } from '@quorum-operator/common/kube/server-clock.ts';
import { needsBackdating } from './backdate.ts';
import type { CaState } from './ca.ts';
import { inspect, needsRenewal, renewalTime } from './inspect.ts';

/** A rotation waits for tenants for this many times `spreadMs`, from the creation of the next CA. */
const TENANT_WAIT = 6;

export interface RotationView {
  readonly state: CaState;
  readonly now: Date;
  /** Time allowed for a bundle to reach every process: the kubelet's sync period plus a wide margin. */
  readonly spreadMs: number;
  /** Objects that do not trust the next CA yet, such as "ConfigMap demo-alpha/members-ca". Empty without a next CA. */
  readonly untrusting: readonly string[];
  /** Such objects in the namespaces of tenants. They delay the rotation only for a limited time. */
  readonly untrustingTenants?: readonly string[] | undefined;
  /** Objects that still use a certificate of the previous CA. Set only while there is a previous CA. */
  readonly holding: readonly string[];
  /** Members in other clusters that have not yet confirmed adding the new CA to their bundles. */
  readonly awaited: readonly string[];
}

/** An object that does not trust the next CA yet. */
export interface Untrusting {
  readonly object: string;
  readonly isAtTenant: boolean;
}

export function byTenancy(all: readonly Untrusting[]): { untrusting: string[]; untrustingTenants: string[] } {
  const objects = (atTenant: boolean) => all.filter((one) => one.isAtTenant === atTenant).map(({ object }) => object);
  return { untrusting: objects(false), untrustingTenants: objects(true) };
}

export type RotationDecision =
  /** No rotation is in progress. `at` is when the CA is due. */
  | { readonly kind: 'rest'; readonly at: Date }
  /** The current or the next CA is not yet valid. */
  | { readonly kind: 'backdate' }
  | { readonly kind: 'begin'; readonly why: 'age' | 'request' }
  | {
      readonly kind: 'wait';
      readonly phase: RotationPhase;
      readonly reason: WaitReason;
      readonly at?: Date | undefined;
    }
  | { readonly kind: 'markTrusted' | 'unmarkTrusted' | 'switch' | 'markUnused' | 'unmarkUnused' | 'finish' };

/**
 * `spreading`: the new CA is being added to all bundles. `reissuing`: the new CA issues, and the old one stays trusted
 * until its certificates are gone.
 */
export type RotationPhase = 'spreading' | 'reissuing';

export type WaitReason =
  | { readonly kind: 'untrusting' | 'holding' | 'awaited'; readonly who: readonly string[] }
  | { readonly kind: 'tenants'; readonly who: readonly string[]; readonly until: Date }
  | { readonly kind: 'time' };

/**
 * Decides the next step of a CA rotation, so that peers trust each other at every moment.
 *
 * The new CA is trusted everywhere before it issues. The old CA stays trusted until none of its certificates is in use.
 * A rotation starts at 60 % of the CA's lifetime, or on request.
 */
export function decideRotation(view: RotationView): RotationDecision {
  const { state, now } = view;
  if ([state.current, state.next].some((pem) => pem !== undefined && needsBackdating(pem, now)))
    return { kind: 'backdate' };
  if (state.next !== undefined) return spreading(view);
  if (state.previous !== undefined) return reissuing(view);
  const facts = inspect(state.current);
  if (state.request !== undefined && state.request !== state.handled) return { kind: 'begin', why: 'request' };
  return needsRenewal(facts, now) ? { kind: 'begin', why: 'age' } : { kind: 'rest', at: renewalTime(facts) };
}

function spreading({
  state,
  now,
  spreadMs,
  untrusting,
  untrustingTenants = [],
  awaited,
}: RotationView): RotationDecision {
  const phase = 'spreading';
  const { trustedSince } = state;
  if (untrusting.length > 0) {
    // An object stopped trusting the new CA. The timer restarts once it is trusted everywhere again.
    if (trustedSince) return { kind: 'unmarkTrusted' };
    return { kind: 'wait', phase, reason: { kind: 'untrusting', who: untrusting } };
  }
  const until = new Date(inspect(state.next!).notBefore.getTime() + CLOCK_SKEW_MS + TENANT_WAIT * spreadMs);
  // A tenant never restarts the timer, or it could delay the rotation again just before the limit.
  if (!trustedSince && untrustingTenants.length > 0 && now < until)
    return { kind: 'wait', phase, reason: { kind: 'tenants', who: untrustingTenants, until } };
  if (!trustedSince || isInFuture(trustedSince, now)) return { kind: 'markTrusted' };
  const at = new Date(trustedSince.getTime() + spreadMs);
  if (now < at) return { kind: 'wait', phase, reason: { kind: 'time' }, at };
  if (awaited.length > 0) return { kind: 'wait', phase, reason: { kind: 'awaited', who: awaited } };
  return { kind: 'switch' };
}

function reissuing({ state, now, spreadMs, holding }: RotationView): RotationDecision {
  const phase = 'reissuing';
  const { unusedSince } = state;
  if (holding.length > 0) {
    if (unusedSince) return { kind: 'unmarkUnused' };
    return { kind: 'wait', phase, reason: { kind: 'holding', who: holding } };
  }
  if (!unusedSince || isInFuture(unusedSince, now)) return { kind: 'markUnused' };
  const at = new Date(unusedSince.getTime() + spreadMs);
  return now < at ? { kind: 'wait', phase, reason: { kind: 'time' }, at } : { kind: 'finish' };
}
