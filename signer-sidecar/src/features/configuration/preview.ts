/** Describes an edit without a gateway, for `kubectl quorum plan`. The plugin imports no other file of this package. */
import { COIN } from '@quorum-operator/common/ethereum/amounts.ts';
import { arranged, type Group, isWarning } from '../../base/change-lines.ts';
import { type Configuration, versionOf } from './configuration.ts';
import { describeDifference } from './describe.ts';

export { type Configuration, issuerName } from './configuration.ts';

export interface PreviewLine {
  /** For a warning, the `reason` that the administrators' change will have. */
  readonly group: Group;
  readonly isWarning: boolean;
  readonly text: string;
}

/**
 * Returns the lines worst first, or none if administrators would have nothing to confirm. Token amounts are in base
 * units, and the organization's own and former payees are not compared.
 */
export async function previewEdit(
  before: Configuration,
  after: Configuration,
  isPriced: boolean,
): Promise<PreviewLine[]> {
  if (versionOf(before) === versionOf(after)) return [];
  const sources = {
    units: { read: async (token: string | undefined) => (token === undefined ? COIN : undefined) },
    gasHasPrice: () => isPriced,
    formerPayees: async () => [],
    isToken: () => false,
  };
  const { lines } = await describeDifference(sources, before, after);
  const byGroup = Map.groupBy(lines, ({ group }) => group);
  return arranged(lines).groups.flatMap(([group]) =>
    byGroup.get(group)!.map(({ text }) => ({ group, isWarning: isWarning(group), text })),
  );
}
