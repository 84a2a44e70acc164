/** Opens, confirms and withdraws proposals of payees. They are changes, and exist without the quorum too. */
import { hash } from 'node:crypto';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { PayeeEdit } from '@quorum-operator/common/contracts/payees.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Description, Line } from '../../base/change-lines.ts';
import { changeClosed, changeRefused, databaseNotAccepted, selfServiceOff } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import type { CheckedQueries } from '../../base/quorum-check.ts';
import { type Configuration, policiesIn, withOwnPayees } from '../configuration/configuration.ts';
import { readDeclared } from '../configuration/rows.ts';
import { addedBy, obstacleTo, type PayeeLists, planEdits, withEdits } from '../payees/edits.ts';
import { isSameAddress } from '../payees/merge.ts';
import { assertAsReviewed, assertFewEdits, assertFewWaiting, rivalWarnings, summaryOf } from '../payees/proposals.ts';
import { countRecentEdits, editsOf, putEdits, putOwnPayees, readOwnPayees } from '../payees/rows.ts';
import { storeVersion } from '../policies/history.ts';
import { isFor, openChange, type Proposal, vote, withdrawChanges } from './changes.ts';
import { applyIfDecided } from './guard.ts';
import { type Member, readMembers } from './member-rows.ts';
import { announceConfiguration, describeEdit } from './records.ts';
import { type Change, readConfirmed, waitingChanges } from './rows.ts';
import { type ChangeContext, type QuorumState, type QuorumTransaction, storeQuorum } from './state.ts';

type Reader = ChangeContext & QuorumState & { readonly queries: Queries };

interface ListsInForce extends PayeeLists {
  readonly configuration: Configuration;
  readonly isSelfService: boolean;
}

async function readLists(reader: Reader): Promise<ListsInForce> {
  const { queries, organization, status } = reader;
  const configuration =
    status.kind === 'off'
      ? (await readDeclared(queries, reader)).configuration
      : await readConfirmed(queries, organization);
  const { payees: spec = [], selfServicePayees: isSelfService = false } = policiesIn(configuration);
  return { configuration, isSelfService, spec, own: await readOwnPayees(queries, organization) };
}

/** @throws RpcError unless the organization can edit its payees now */
export async function editableLists(reader: Reader): Promise<ListsInForce> {
  if (reader.status.kind === 'unaccepted') throw databaseNotAccepted();
  const lists = await readLists(reader);
  if (!lists.isSelfService) throw selfServiceOff();
  return lists;
}

const requiredOf = ({ status }: QuorumState): number => status.record.required || 1;

/** Returns the waiting proposal with these edits, or opens one. Proposing is no confirmation, even by an administrator. */
export async function openProposal(transaction: QuorumTransaction, edits: readonly PayeeEdit[]): Promise<Change> {
  const { queries, organization, signer, origin } = transaction;
  const lists = await editableLists(transaction);
  await assertAsReviewed(lists, edits);
  const waiting = (await waitingChanges(queries, organization)).filter(({ kind }) => kind === 'payees');
  const proposal: Proposal = {
    kind: 'payees',
    terms: { signer, count: edits.length, edits: hash('sha256', sortedJson(edits)) },
    required: requiredOf(transaction),
    describe: () => describeProposal(transaction, lists, edits, waiting),
  };
  const known = waiting.find((change) => isFor(change, proposal));
  if (known !== undefined) return known;
  assertFewWaiting(waiting.filter(({ requester }) => isSameUser(requester, origin.who)).length);
  assertFewEdits((await countRecentEdits(queries, organization, origin.who)) + edits.length);
  const change = await openChange(transaction, proposal);
  await putEdits(queries, change.id, edits);
  return change;
}

async function describeProposal(
  transaction: QuorumTransaction,
  { configuration, own }: ListsInForce,
  edits: readonly PayeeEdit[],
  waiting: readonly Change[],
): Promise<Description> {
  const { lines } = await describeEdit(transaction, configuration, configuration, {
    before: own,
    after: withEdits(own, edits),
  });
  const later = 'Every token rule that allows confirmed payees then allows these too, also a rule that is added later.';
  return {
    summary: summaryOf(edits),
    lines: [
      ...(await rivalLines(transaction, addedBy(edits), waiting)),
      ...lines,
      ...(addedBy(edits).length > 0 ? [{ group: 'permissions' as const, text: later }] : []),
    ],
  };
}

/** Warns of the waiting proposals and the waiting edit that give one of these names or addresses to another payee. */
async function rivalLines(
  transaction: QuorumTransaction,
  added: PayeeLists['own'],
  waiting: readonly Change[],
): Promise<Line[]> {
  const { queries } = transaction;
  const { payees = [] } = policiesIn((await readDeclared(queries, transaction)).configuration);
  const sources = new Map(payees.map((payee) => [payee, 'A waiting edit of spec.payees']));
  for (const { id } of waiting)
    for (const payee of addedBy(await editsOf(queries, id))) sources.set(payee, `The waiting change ${id}`);
  return rivalWarnings(added, sources);
}

/** Returns the edits of a proposal that are still to be made, or the reason why it cannot be applied as it was shown. */
async function remainingEdits(
  transaction: QuorumTransaction,
  lists: PayeeLists,
  members: readonly Member[],
  { id, requester, required }: Change,
): Promise<PayeeEdit[] | string> {
  const { queries } = transaction;
  if (required !== requiredOf(transaction)) return 'The quorum has changed.';
  if (!members.some((member) => isSameUser(member, requester))) return 'The proposer was disabled or deleted.';
  const current = new Map(lists.own.map(({ name, address }) => [name, address]));
  const open = (await editsOf(queries, id)).filter(({ name, address }) => !isSameAddress(current.get(name), address));
  const problem = await obstacleTo(lists, open);
  if (problem !== undefined) return `The payees have changed since the proposal: ${problem}.`;
  return (await planEdits(lists, open)).edits.length > 0 ? open : 'Another change has made all of these edits.';
}

/** Records the confirmation of the transaction's actor. The last one stores the payees. */
export async function confirmProposal(transaction: QuorumTransaction, change: Change): Promise<Change> {
  const { organization, status, origin } = transaction;
  const lists = await editableLists(transaction);
  if (status.kind === 'off' && isSameUser(change.requester, origin.who))
    throw changeRefused('you cannot confirm your own proposal', 'Ask another administrator to confirm it.');
  const edits = await remainingEdits(transaction, lists, await readMembers(transaction.queries, organization), change);
  if (typeof edits === 'string') throw changeClosed('outdated');
  const { configuration, own: before } = lists;
  const apply = async (queries: CheckedQueries): Promise<void> => {
    const after = withEdits(before, edits);
    await announceConfiguration(transaction, configuration, configuration, change.id, { before, after });
    await putOwnPayees(queries, organization, after);
    // The audit entry names this version, which may be replaced before a gateway has loaded it.
    await storeVersion(queries, organization, withOwnPayees(configuration, after).policies!);
    // The next revision makes a copy of the database with the former payees recognizable as older.
    if (status.kind === 'on') await storeQuorum(transaction, configuration);
  };
  return applyIfDecided(transaction, await vote(transaction, change), { apply });
}

export async function withdrawOutdatedProposals(transaction: QuorumTransaction): Promise<void> {
  const { queries, organization, signer, status } = transaction;
  if (!transaction.hasProposals || status.kind === 'unaccepted') return;
  const [lists, members] = [await readLists(transaction), await readMembers(queries, organization)];
  for (const change of await waitingChanges(queries, organization)) {
    if (change.kind !== 'payees' || change.signer !== signer) continue;
    const edits = await remainingEdits(transaction, lists, members, change);
    if (typeof edits === 'string') await withdrawChanges(transaction, [change], edits);
  }
}
