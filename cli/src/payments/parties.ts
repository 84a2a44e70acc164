import type { Parties } from '../gateway/responses.ts';

/** Returns the other parties of a private payment, if they are recorded. */
export function partiesOf({ privateFor }: Parties): string | undefined {
  return privateFor && (privateFor.join(', ') || 'no other party');
}
