import type { Payee } from '@quorum-operator/common/api/payees.ts';
import { appearancesOf } from '@quorum-operator/common/policies/payees.ts';

const CHECK = 'Check the address with the payee, through a contact that you already have.';

/** Names a payee in the lines and warnings of a change. */
export const payeeKeyOf = (name: string): string => `Payee ${JSON.stringify(name)}`;

/**
 * Returns, by name, a warning for each payee that users could take for an earlier one with another address.
 * @param history the payees of all earlier versions, so that a removal in one change hides no new address in the next
 */
export function payeeWarnings(
  before: readonly Payee[],
  after: readonly Payee[],
  history: readonly Payee[],
): Map<string, string> {
  const lower = ({ address }: Payee): string => address.toLowerCase();
  const addresses = new Map(before.map((payee) => [payee.name, lower(payee)]));
  const names = new Map(before.map((payee) => [lower(payee), payee.name]));
  const changed = after.filter((payee) => addresses.get(payee.name) !== lower(payee));
  const known = changed.length === 0 ? [] : [...before, ...history];
  const byAppearance = Map.groupBy(
    known.flatMap((payee) => appearancesOf(payee.name).map((key) => ({ key, payee }))),
    ({ key }) => key,
  );
  const warningOf = (payee: Payee): string | undefined => {
    if (addresses.has(payee.name)) return CHECK;
    const alike = appearancesOf(payee.name).flatMap((key) => byAppearance.get(key) ?? []);
    const other = alike.find((each) => lower(each.payee) !== lower(payee))?.payee;
    if (other) return `The payee ${JSON.stringify(other.name)} had the address ${lower(other)}. ${CHECK}`;
    const formerName = names.get(lower(payee));
    return formerName && `The address had the name ${JSON.stringify(formerName)}. Check that both are the same payee.`;
  };
  return new Map(changed.flatMap((payee) => [warningOf(payee) ?? []].flat().map((text) => [payee.name, text])));
}
