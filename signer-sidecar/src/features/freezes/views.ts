import type { Tally } from '@quorum-operator/common/contracts/tally.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Accounts } from '../accounts/accounts.ts';
import { waitingChanges } from '../changes/rows.ts';
import { type Freeze, withLaterFreezes } from './rows.ts';
import { tallyOf, unminedGroups } from './tally.ts';

export interface FreezeView extends Freeze {
  readonly held: Tally;
  readonly beyondRecall: Tally;
}

/** Adds the account's unmined transactions to its freeze. */
export async function withUnmined(queries: Queries, address: string, freeze: Freeze): Promise<FreezeView> {
  const groups = await unminedGroups(queries, address);
  const { held = [], sent = [] } = Object.groupBy(groups, ({ isHeld }) => (isHeld ? 'held' : 'sent'));
  return { ...freeze, held: tallyOf(held), beyondRecall: tallyOf(sent) };
}

interface WaitingUnfreeze {
  readonly changeId: string;
  readonly confirmed: number;
  readonly required: number;
}

interface ViewContext {
  readonly store: Queries;
  readonly organization: string;
  readonly accounts: Accounts;
}

/**
 * Returns the freezes by address.
 * @param withSums whether the caller may read the payments of all users
 */
export async function freezeViews(
  { store, organization, accounts }: ViewContext,
  withSums: boolean,
): Promise<Map<string, Freeze & { unfreeze?: WaitingUnfreeze }>> {
  const views: Map<string, Freeze & { unfreeze?: WaitingUnfreeze }> = await withLaterFreezes(store);
  if (views.size === 0) return views;
  if (withSums) for (const [address, freeze] of views) views.set(address, await withUnmined(store, address, freeze));
  for (const { id, kind, terms, votes, required } of await waitingChanges(store, organization)) {
    if (kind !== 'unfreeze') continue;
    const unfreeze = { changeId: id, confirmed: votes.length, required };
    for (const { address } of accounts.lineage({ address: JSON.parse(terms).params.account })) {
      const view = views.get(address);
      if (view !== undefined) views.set(address, { unfreeze, ...view });
    }
  }
  return views;
}
