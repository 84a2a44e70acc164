import type { Tally } from '@quorum-operator/common/contracts/tally.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Freeze } from './rows.ts';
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
