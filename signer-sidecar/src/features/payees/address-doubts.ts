/** The doubts that the history of payees raises about an address. Call `loadHistory` first. */
import type { Doubt, DoubtReason } from '@quorum-operator/common/contracts/doubts.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import { formerText } from '@quorum-operator/common/formats/former-payee.ts';
import type { PayeeContext } from './names.ts';
import { formerPayeeOf, timelineOf } from './past.ts';
import { resemblance } from './similar-addresses.ts';
import { type Moment, type PayeeTimeline, pastOf } from './timeline.ts';

export const PAYEE_DOUBTS: readonly DoubtReason[] = ['payee_changed', 'former_address', 'similar_address'];

interface Asker {
  /** Absent for the approvers of a request. */
  readonly payer?: AuditActor | undefined;
  /** Set for a stored request. */
  readonly requested?: Moment | undefined;
}

/** @throws StoreUnavailableError */
export async function addressDoubts(context: PayeeContext, recipient: string, asker: Asker): Promise<Doubt[]> {
  const { timeline, now } = timelineOf(context);
  if (timeline.isEmpty) return [];
  const { payees } = context.policies!.history;
  const doubts: Doubt[] = [];
  const lost = lostAddress(timeline, recipient, asker.requested ? timeline.numberAt(asker.requested) : now, now);
  if (lost !== undefined) doubts.push({ reason: 'former_address', message: lost });
  const last = timeline.lastAt(recipient, now);
  const payee = last !== undefined && last.to > now ? last : undefined;
  const [alike] = timeline.resembledBy(recipient);
  if (alike !== undefined && !(payee && (await payees.isPaid(payee, asker.payer)))) {
    const { name } = timeline.lastAt(alike.address, now) ?? alike;
    const message = `The recipient ${resemblance(alike.address, `the payee "${name}"`)}`;
    doubts.push({ reason: 'similar_address', message });
  }
  const former = payee && (await payees.formerAddress(payee, asker.payer));
  if (former !== undefined) {
    const message = `The address of "${payee!.name}" has changed from ${former}, which was paid before, to ${recipient}. Confirm the new address with the payee.`;
    doubts.push({ reason: 'payee_changed', message });
  }
  return doubts;
}

/** A removal counts only if it came after the request, because organizations also remove payees that they rarely pay. */
function lostAddress(timeline: PayeeTimeline, address: string, requested: number, now: number): string | undefined {
  const [then, last] = [timeline.lastAt(address, requested), timeline.lastAt(address, now)];
  if (last === undefined) return undefined;
  const former = formerPayeeOf(timeline, last, now);
  if (former !== undefined && (former.newAddress !== undefined || last.to > requested))
    return `${formerText(former)} Ask the payee which address to pay.`;
  const asked = then && !pastOf(last).has(then) ? formerPayeeOf(timeline, then, now) : undefined;
  return asked && `${formerText(asked)} Since the request, the recipient has become the payee "${last.name}".`;
}
