/** Names the payee that a payment was made to, and the payee that has lost an address. Call `loadHistory` first. */
import type { FormerPayee } from '@quorum-operator/common/contracts/payee-fields.ts';
import { type PayeeContext, payeeName } from './names.ts';
import { latestOf, type Moment, PayeeTimeline, pastOf, type Tenure } from './timeline.ts';

const NO_TIMELINE = new PayeeTimeline();

/**
 * Do not call it within a database transaction.
 * @param versions the policy versions of the records that are about to be named
 * @throws StoreUnavailableError
 */
export async function loadHistory(
  { policies }: PayeeContext,
  versions?: readonly (string | undefined)[],
): Promise<void> {
  const snapshot = policies?.engine.snapshot();
  if (snapshot !== undefined) await policies!.history.payees.load(snapshot, versions);
}

export const currentVersion = ({ policies }: PayeeContext): string | undefined => policies?.engine.snapshot()?.hash;

/** `now` is the number of the version that this gateway enforces. */
export function timelineOf(context: PayeeContext): { timeline: PayeeTimeline; now: number } {
  const timeline = context.policies?.history.payees.timeline ?? NO_TIMELINE;
  return { timeline, now: timeline.numberAt({ policyVersion: currentVersion(context) }) };
}

/** Returns undefined unless the tenure had ended by version `number`. */
export function formerPayeeOf(timeline: PayeeTimeline, tenure: Tenure, number: number): FormerPayee | undefined {
  if (tenure.to > number) return undefined;
  const { address, to } = latestOf(tenure, number);
  const newAddress = to > number && address !== tenure.address ? address : undefined;
  return { name: tenure.name, until: timeline.timeOf(tenure.to), newAddress };
}

export interface PayeeFields {
  readonly recipientName: string | undefined;
  readonly formerPayee: FormerPayee | undefined;
}

/** @param moment absent for a payment that is still to be decided. Its former payee then gives it no name. */
export function payeeFields(
  context: PayeeContext,
  recipient: string | undefined,
  moment = context.moment,
): PayeeFields {
  const name = payeeName(context, recipient);
  const { timeline, now } = timelineOf(context);
  const address = recipient?.toLowerCase() ?? '';
  if (moment === undefined) {
    const last = name === undefined ? timeline.lastAt(address, now) : undefined;
    return { recipientName: name, formerPayee: last && formerPayeeOf(timeline, last, now) };
  }
  const paid = timeline.paidAt(address, moment);
  return {
    recipientName: paid?.name ?? name,
    formerPayee: paid && formerPayeeOf(timeline, paid, timeline.numberAt(moment)),
  };
}

/** Adds `recipientName` or `counterpartyName` to a record whose other party was a payee. */
export function withPayeeNames<Item extends Partial<Record<'recipient' | 'counterparty', string | undefined>>>(
  context: PayeeContext,
  item: Item,
  moment: Moment,
): Item {
  const [recipientName, counterpartyName] = [item.recipient, item.counterparty].map(
    (address) => address && payeeFields(context, address, moment).recipientName,
  );
  return recipientName || counterpartyName ? { ...item, recipientName, counterpartyName } : item;
}

/** Returns all tenures of the payee that has the address, or had it last. */
function tenuresAt(context: PayeeContext, address: string): Set<Tenure> {
  const { timeline, now } = timelineOf(context);
  const last = timeline.lastAt(address, now);
  return pastOf(...(last ? [latestOf(last)] : []));
}

/** Returns the other addresses of the payee that has `address`, or had it last. The newest is first. */
export function otherAddresses(context: PayeeContext, address: string): string[] {
  const all = new Set([...tenuresAt(context, address)].map((tenure) => tenure.address));
  return [...all].filter((other) => other !== address);
}

/** Whether an earlier payment went to `address`, or to its payee at another address. */
export function isSamePayee(context: PayeeContext, address: string, earlier: string, moment: Moment): boolean {
  return earlier === address || tenuresAt(context, address).has(timelineOf(context).timeline.paidAt(earlier, moment)!);
}
