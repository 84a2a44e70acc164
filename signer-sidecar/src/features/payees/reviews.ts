/** Binds a payment or an approval to the payees that its review showed. Call `loadHistory` with the review's version first. */
import { payeeAddress } from '@quorum-operator/common/policies/payees.ts';
import { reviewOutdated } from '../../base/errors.ts';
import { type PayeeContext, payeeName, payeesOf } from './names.ts';
import { currentVersion, timelineOf } from './past.ts';

/** Describes the first of the addresses that has another payee than in the reviewed policy version. */
export function changeSince(
  context: PayeeContext,
  reviewedVersion: string | undefined,
  addresses: () => Iterable<string>,
): string | undefined {
  if (reviewedVersion === undefined || reviewedVersion === currentVersion(context)) return undefined;
  const { timeline } = timelineOf(context);
  if (!timeline.has(reviewedVersion)) return 'the signer has no record of the reviewed policy version';
  const reviewed = timeline.numberAt({ policyVersion: reviewedVersion });
  const textOf = (name: string | undefined): string => (name === undefined ? 'no payee' : `the payee "${name}"`);
  for (const address of addresses()) {
    const last = timeline.lastAt(address, reviewed);
    const [then, now] = [last && last.to > reviewed ? last.name : undefined, payeeName(context, address)];
    if (then === now) continue;
    const moved = now === undefined && payeeAddress(payeesOf(context), then!);
    if (moved) return `the address of "${then}" was ${address}, and is now ${moved}`;
    return `${address} belonged to ${textOf(then)}, and now belongs to ${textOf(now)}`;
  }
  return undefined;
}

/** @throws RpcError review_outdated */
export function assertReviewed(...review: Parameters<typeof changeSince>): void {
  const change = changeSince(...review);
  if (change !== undefined) throw reviewOutdated(change);
}
