/** The rules and the description of a proposal of payees. changes/payee-proposals.ts puts it to the administrators' vote. */
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import type { PayeeEdit } from '@quorum-operator/common/contracts/payees.ts';
import type { Line } from '../../base/change-lines.ts';
import { changeRefused, tooManyProposals } from '../../base/errors.ts';
import { obstacleTo, type PayeeLists, payeeText } from './edits.ts';
import { rivalsIn } from './merge.ts';

const MAX_WAITING_PER_USER = 20;
/** A decided proposal stays in the database, so withdrawing must not let one user fill it. */
const MAX_EDITS_PER_USER_AND_DAY = 10_000;

/** @param waiting the number of the user's proposals that wait already */
export function assertFewWaiting(waiting: number): void {
  if (waiting >= MAX_WAITING_PER_USER)
    throw tooManyProposals(
      `${MAX_WAITING_PER_USER} of your proposals are waiting`,
      'Have them confirmed, or withdraw some. One proposal from a spreadsheet can have many payees.',
    );
}

/** @param edits the number of the user's edits in 24 hours, with the new ones */
export function assertFewEdits(edits: number): void {
  if (edits > MAX_EDITS_PER_USER_AND_DAY)
    throw tooManyProposals(
      `a user can propose ${MAX_EDITS_PER_USER_AND_DAY.toLocaleString('en')} edits in 24 hours`,
      'Try again tomorrow.',
    );
}

/** @throws RpcError if edits that were planned for earlier lists would now fail, or would do something else */
export async function assertAsReviewed(lists: PayeeLists, edits: readonly PayeeEdit[]): Promise<void> {
  const problem = await obstacleTo(lists, edits);
  if (problem !== undefined)
    throw changeRefused(`the payees have changed since the review: ${problem}`, 'Review the proposal again.');
}

/** @param sources the payees that wait for a vote, each with the name of its change */
export function rivalWarnings(added: readonly Payee[], sources: ReadonlyMap<Payee, string>): Line[] {
  const rivalsOf = rivalsIn([...sources.keys()]);
  return added.flatMap((payee): Line[] => {
    const [rival] = rivalsOf(payee);
    if (rival === undefined) return [];
    const text = `Payee ${payeeText(payee)}: ${sources.get(rival)} has ${payeeText(rival)} instead. Only one of them can be right.`;
    return [{ group: 'payee_changed', text }];
  });
}

/** Returns text such as "Adds 2 payees, removes the payee "Acme GmbH"." */
export function summaryOf(edits: readonly PayeeEdit[]): string {
  const byVerb = Map.groupBy(edits, ({ address, formerAddress }) =>
    address === undefined ? 'removes' : formerAddress === undefined ? 'adds' : 'changes the address of',
  );
  const parts = (['changes the address of', 'adds', 'removes'] as const).flatMap((verb) => {
    const same = byVerb.get(verb);
    if (same === undefined) return [];
    return `${verb} ${same.length === 1 ? `the payee ${JSON.stringify(same[0]!.name)}` : `${same.length} payees`}`;
  });
  return `${parts.join(', ').replace(/^./, (first) => first.toUpperCase())}.`;
}
