/** Logic about proposals of payees that the page and the plugin share. */
import type { PayeeEdit } from '../contracts/payees.ts';
import type { FileProblem } from '../contracts/payment-file.ts';

export type EditKind = 'changed' | 'removed' | 'added';

export function kindOf({ address, formerAddress }: PayeeEdit): EditKind {
  if (address === undefined) return 'removed';
  return formerAddress === undefined ? 'added' : 'changed';
}

/** Returns the request for exactly these edits. Sending a file again could change rows that its dry run left alone. */
export function requestFor(edits: readonly PayeeEdit[]): {
  payees?: { name: string; address: string }[];
  remove?: string[];
} {
  const payees = edits.flatMap(({ name, address }) => (address === undefined ? [] : { name, address }));
  const remove = edits.flatMap(({ name, address }) => (address === undefined ? name : []));
  return { ...(payees.length > 0 && { payees }), ...(remove.length > 0 && { remove }) };
}

/** Whether a proposal has an edit that its dry run lacked, because the payees changed in between. */
export function hasUnreviewedEdit(proposed: readonly PayeeEdit[], reviewed: readonly PayeeEdit[]): boolean {
  const keyOf = ({ name, address, formerAddress }: PayeeEdit): string => JSON.stringify([name, address, formerAddress]);
  const known = new Set(reviewed.map(keyOf));
  return proposed.some((edit) => !known.has(keyOf(edit)));
}

/** Returns the address of a payment file's row that a policy's recipients lack. A refused file has no rows to read it from. */
export function refusedRecipient({ reason, column, message }: FileProblem): string | undefined {
  return reason === 'policy_refused' && column === 'recipient' ? /0x[0-9a-f]{40}/i.exec(message)?.[0] : undefined;
}
