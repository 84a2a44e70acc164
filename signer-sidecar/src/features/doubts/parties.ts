/** The doubt `wrong_parties`. A party that a private transaction omits never executes it, and its state stays different. */
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import type { TesseraState } from '@quorum-operator/common/contracts/tessera-states.ts';
import type { Parties } from '@quorum-operator/common/formats/audit/entry.ts';
import { throwDatabaseError } from '../../base/errors.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { Examined } from './examined.ts';
import type { KnownParties, PartyEvidence } from './party-evidence.ts';

export interface PartyContext {
  readonly organization: string;
  readonly partyEvidence: PartyEvidence | undefined;
}

/** @throws RpcError if the node, Tessera or the database does not respond */
export async function partyDoubts(
  { organization, partyEvidence }: PartyContext,
  { to, parties }: TransactionIntent,
): Promise<Doubt[]> {
  if (to === undefined || parties === undefined || partyEvidence === undefined) return [];
  const known = await partyEvidence.of(to).catch(throwDatabaseError);
  if (known === undefined) return [];
  const { omitted, added } = compareParties(parties, known, { organization, tesseras: await partyEvidence.tesseras() });
  const messages = [
    omitted.length > 0 &&
      `privateFor omits ${listOf(omitted)}. Every party of the private contract ${to} must be named, or its node never sees this transaction.`,
    added.length > 0 &&
      `privateFor names ${listOf(added)}, for which the private contract ${to} was not created. It would receive this transaction's terms.`,
  ];
  return messages.flatMap((message) => (message ? { reason: 'wrong_parties', message } : []));
}

/**
 * Returns the doubts of each request. A file's rows share their parties, so only a token's first row has the doubt.
 * Approvers can read a request during an outage, because its signing checks the parties again.
 */
export function partyDoubtsOfEach(context: PartyContext, requests: readonly Examined[]): Promise<Doubt[][]> {
  const contracts = new Set<string | undefined>();
  return mapConcurrently(requests, async ({ intent, line, payer }) => {
    if (line !== undefined && contracts.has(intent.to)) return [];
    contracts.add(intent.to);
    return partyDoubts(context, intent).catch((error: unknown) => (payer === undefined ? [] : Promise.reject(error)));
  });
}

/** A Tessera, which any of its keys reaches. */
interface Party {
  /** The key to name in `privateFor`. */
  readonly key: string;
  /** `<organization>/<TesseraNode>`. Absent if the key's Tessera is outside this cluster. */
  readonly name?: string;
}

const listOf = (parties: readonly Party[]): string =>
  parties.map(({ key, name }) => (name === undefined ? key : `${key} (${name})`)).join(', ');

export function compareParties(
  { privateFor = [], privateFrom }: Parties,
  { tessera, creation, senders }: KnownParties,
  { organization, tesseras }: { readonly organization: string; readonly tesseras: readonly TesseraState[] },
): { omitted: Party[]; added: Party[] } {
  const partyOf = (key: string): Party => {
    const owner = tesseras.find(({ keys }) => keys?.includes(key));
    return owner === undefined ? { key } : { key: owner.keys![0]!, name: `${owner.organization}/${owner.name}` };
  };
  const isOwn = (key: string) =>
    key === privateFrom || creation?.own.includes(key) || partyOf(key).name === `${organization}/${tessera}`;
  const partiesOf = (keys: readonly string[]): Party[] => {
    const parties = keys.filter((key) => !isOwn(key)).map(partyOf);
    return [...new Map(parties.map((party) => [party.key, party])).values()];
  };
  const without = (parties: Party[], others: Party[]) =>
    parties.filter(({ key }) => !others.some((other) => other.key === key));
  const isUnnamed = ({ name }: Party) => name === undefined;

  // Only the creator knows all parties. Others also count the senders, unless a key could be a party's later one.
  const isComplete = creation?.sent === true;
  const laterSenders = isComplete ? [] : senders.filter((key) => !isUnnamed(partyOf(key)));
  const expected = partiesOf([...(creation?.others ?? []), ...laterSenders]);
  const named = partiesOf(privateFor);
  const [omitted, added] = [without(expected, named), without(named, expected)];

  // Outside this cluster, a key in place of another may be a rotation. Only a different number of keys is evidence.
  const surplus = added.filter(isUnnamed).length - omitted.filter(isUnnamed).length;
  return {
    omitted: omitted.filter((party) => !isUnnamed(party) || surplus < 0),
    // A sender that the creation lacks may have joined by contract extension.
    added: isComplete ? without(added, partiesOf(senders)).filter((party) => !isUnnamed(party) || surplus > 0) : [],
  };
}
