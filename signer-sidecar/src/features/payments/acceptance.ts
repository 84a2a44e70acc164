/** The rule for doubts: nothing is signed until the request accepts each reason by name (ADR 0084). */
import { DOUBT_REASONS, type Doubt, type DoubtReason } from '@quorum-operator/common/contracts/doubts.ts';
import { doubtfulPayment } from '../../base/errors.ts';

export const isDoubt = <Warning extends { reason: string }>(warning: Warning): warning is Warning & Doubt =>
  DOUBT_REASONS.includes(warning.reason as DoubtReason);

export const unaccepted = (doubts: readonly Doubt[], accept: readonly DoubtReason[] = []): Doubt[] =>
  doubts.filter(({ reason }) => !accept.includes(reason));

/** @throws RpcError doubtful_payment */
export function refuseUnaccepted(doubts: readonly Doubt[], accept: readonly DoubtReason[] | undefined): void {
  const open = unaccepted(doubts, accept);
  if (open.length > 0) throw doubtfulPayment(open);
}

export const reasonsOf = (doubts: readonly Doubt[]): DoubtReason[] => [...new Set(doubts.map(({ reason }) => reason))];

/** Returns the rules for the audit entry of a request with these accepted doubts. */
export const acceptanceRules = (reasons: readonly DoubtReason[]): string[] =>
  reasons.map((reason) => `accepted doubt ${reason}`);

/** Marks the warnings that are accepted doubts. */
export const withAccepted = <Warning extends { reason: string }>(
  warnings: readonly Warning[],
  accept: readonly string[] = [],
): Warning[] => warnings.map((each) => (accept.includes(each.reason) ? { ...each, accepted: true } : each));

export const asAccepted = (doubts: readonly Doubt[]): Doubt[] => withAccepted(doubts, DOUBT_REASONS);
