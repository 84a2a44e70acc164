import { inQuotes } from '../base/printable.ts';
import type { WaitingPayment } from '../contracts/changes.ts';
import type { FormerPayee } from '../contracts/payee-fields.ts';

const dayOf = (time: string): string => `${time.slice(0, 10)} at ${time.slice(11, 16)} UTC`;

/** Returns a sentence for a warning or a doubt. */
export function formerText({ name, until, newAddress }: FormerPayee): string {
  return newAddress === undefined
    ? `The recipient was the payee ${inQuotes(name)}, which was removed on ${dayOf(until)}.`
    : `The recipient is the former address of ${inQuotes(name)}, which was replaced on ${dayOf(until)}. The payee's address is now ${newAddress}.`;
}

/** Returns the name that stands beside an address. */
export function payeeLabel(
  { recipientName, formerPayee }: { recipientName?: string | undefined; formerPayee?: FormerPayee | undefined },
  timeText = dayOf,
): string | undefined {
  if (formerPayee === undefined) return recipientName;
  const { name, until, newAddress } = formerPayee;
  return `Former address of ${name}, ${newAddress === undefined ? 'removed' : 'replaced'} on ${timeText(until)}`;
}

export const WAITING_ADVICE =
  'These requests keep the present address. To pay a new one, reject them and make them again.';

/** Returns text such as `48,250.00 EURT to "Acme GmbH", reference "acme/4711"`. */
export function waitingText({ amountText = 'A request', recipientName, count, reference }: WaitingPayment): string {
  const detail = count > 1 ? `, in ${count} rows` : reference && `, reference ${inQuotes(reference)}`;
  return `${amountText} to ${inQuotes(recipientName ?? '')}${detail ?? ''}`;
}
