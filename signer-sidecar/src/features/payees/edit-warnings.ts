import type { Payee } from '@quorum-operator/common/api/payees.ts';
import { ZeroAddress } from 'ethers';
import { knownAppearances } from './merge.ts';
import { endsOf, resemblance } from './similar-addresses.ts';

const CHECK = 'Check the address with the payee, through a contact that you already have.';

/** Names a payee in the lines and warnings of a change. */
export const payeeKeyOf = (name: string): string => `Payee ${JSON.stringify(name)}`;

/** Addresses are in lower case. */
export interface KnownAddresses {
  /** The payees of all earlier versions, so that a removal in one change hides no new address in the next. */
  readonly history: readonly Payee[];
  /** The signer's own keys. */
  readonly accounts: readonly Payee[];
  isToken(address: string): boolean;
}

export interface PayeeWarning {
  readonly reason: 'mistaken_payee' | 'similar_address' | 'payee_changed';
  readonly text: string;
}

const lower = ({ address }: Payee): string => address.toLowerCase();

/** Returns, by name, a warning for each new or changed payee whose name or address users could take for another's. */
export function payeeWarnings(
  before: readonly Payee[],
  after: readonly Payee[],
  known: KnownAddresses,
): Map<string, PayeeWarning> {
  const addresses = new Map(before.map((payee) => [payee.name, lower(payee)]));
  const changed = after.filter((payee) => addresses.get(payee.name) !== lower(payee));
  if (changed.length === 0) return new Map();
  const earlier = [...before, ...known.history];
  const wanted = new Set(changed.flatMap(({ name }) => knownAppearances(name)));
  const byAppearance = Map.groupBy(
    earlier.flatMap((payee) =>
      knownAppearances(payee.name)
        .filter((key) => wanted.has(key))
        .map((key) => ({ key, payee })),
    ),
    ({ key }) => key,
  );
  const byAddress = Map.groupBy(earlier, lower);
  const byEnds = Map.groupBy([...known.accounts, ...earlier, ...after], (payee) => endsOf(lower(payee)));
  const warningOf = (payee: Payee): PayeeWarning | undefined => {
    const address = lower(payee);
    const alike = new Set(
      knownAppearances(payee.name).flatMap((key) => byAppearance.get(key)?.map((each) => each.payee) ?? []),
    );
    const namesake = addresses.has(payee.name) ? undefined : [...alike].find((other) => lower(other) !== address);
    const holder = byAddress
      .get(address)
      ?.find((other) => !alike.has(other) || (before.includes(other) && other.name !== payee.name));
    const similar = byEnds.get(endsOf(address))!.find((other) => lower(other) !== address);
    const owner = (other: Payee): string =>
      `${known.accounts.includes(other) ? 'the own account' : 'the payee'} ${JSON.stringify(other.name)}`;
    const mistake = mistakeOf(address, known);
    const sentences = [
      mistake,
      similar && `The address ${resemblance(lower(similar), owner(similar))}`,
      holder && `The address had the name ${JSON.stringify(holder.name)}. Check that both are the same payee.`,
      namesake && `The payee ${JSON.stringify(namesake.name)} had the address ${lower(namesake)}.`,
      (namesake || similar || addresses.has(payee.name)) && CHECK,
    ].filter(Boolean);
    const reason = mistake ? 'mistaken_payee' : similar ? 'similar_address' : 'payee_changed';
    return sentences.length === 0 ? undefined : { reason, text: sentences.join(' ') };
  };
  return new Map(changed.flatMap((payee) => [warningOf(payee) ?? []].flat().map((warning) => [payee.name, warning])));
}

function mistakeOf(address: string, { accounts, isToken }: KnownAddresses): string | undefined {
  if (address === ZeroAddress) return 'This is the zero address. Funds sent there are usually lost.';
  if (isToken(address)) return 'This is the address of a token contract. Funds sent there are usually lost.';
  const own = accounts.find((account) => account.address === address);
  return own && `This is the signer's own account ${JSON.stringify(own.name)}. A payment to it pays no other party.`;
}
