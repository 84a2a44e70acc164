import type { Parties } from '../gateway/responses.ts';

/** Returns the other parties of a private payment, if they are recorded. */
export function partiesOf({ privateFor }: Parties): string | undefined {
  return privateFor && (privateFor.join(', ') || 'no other party');
}

/** Puts the address first, so that a name in a right-to-left script cannot reorder it. */
export const withName = (address: string | undefined, name: string | undefined): string | undefined =>
  name === undefined ? address : `${address} (${name})`;
