/** Shows the freezes with the unfreezes that wait for the quorum. */
import type { Queries } from '../../adapters/store/store.ts';
import type { Accounts } from '../accounts/accounts.ts';
import { type Freeze, withLaterFreezes } from '../freezes/rows.ts';
import { withUnmined } from '../freezes/views.ts';
import { waitingChanges } from './rows.ts';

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
