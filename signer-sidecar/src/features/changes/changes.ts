/** Opens, confirms and closes changes. Their votes are stored and revoked as those of approval requests are. */
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { ChangeKind, ChangeView } from '@quorum-operator/common/contracts/changes.ts';
import type { Purpose } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { changeRefused, databaseNotAccepted, noSuchRecord } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import { closeApproval, putVote } from '../approvals/rows.ts';
import { auditEntry, NO_DIGEST } from '../audit/entry.ts';
import { insertEvents } from '../events/rows.ts';
import { type Change, changeById, descriptionOf, expireChange, insertChange, waitingChanges } from './rows.ts';
import { abridged, gatewayOrigin, type QuorumTransaction } from './state.ts';

const MAX_WAITING_PER_USER = 100;

export interface Proposal {
  readonly kind: ChangeKind;
  /** All that the confirmations cover. Other terms are another change. */
  readonly terms: object;
  /** Defaults to the quorum. */
  readonly required?: number;
  describe(): Promise<string[]> | string[];
}

type Step = Extract<Purpose, { kind: 'change' }>['action'];

/** Whether the change comes from the signer's resources, and so has no requester. */
export const isDeclared = ({ kind }: Pick<Change, 'kind'>): boolean => kind === 'configuration' || kind === 'database';

/** An invitation's code and a PIN are never stored, so their request must be repeated once it is confirmed. */
export const needsRepeating = ({ kind }: Change): boolean => kind === 'invite' || kind === 'pin';

export const isFor = (change: Change, proposal: Proposal | undefined): proposal is Proposal =>
  change.kind === proposal?.kind && change.terms === sortedJson(proposal.terms);

export function isConfirmed({ voters }: QuorumTransaction, { state, votes, required }: Change): boolean {
  return (
    state === 'pending' && voters.filter((voter) => votes.some((vote) => isSameUser(vote, voter))).length >= required
  );
}

export async function findChange(
  { queries, organization }: Pick<QuorumTransaction, 'queries' | 'organization'>,
  id: string,
): Promise<Change> {
  const change = await changeById(queries, organization, id);
  if (change === undefined)
    throw noSuchRecord('this change', 'Use an id from GET /v1/changes (kubectl quorum signer changes).');
  return change;
}

/** Returns the waiting change with the proposal's terms, or opens one. */
export async function openChange(transaction: QuorumTransaction, proposal: Proposal): Promise<Change> {
  const { queries, organization, status } = transaction;
  const waiting = await waitingChanges(queries, organization);
  const known = waiting.find((change) => isFor(change, proposal));
  if (known !== undefined) return known;
  const requester = transaction.origin.who;
  if (waiting.filter((change) => isSameUser(change.requester, requester)).length >= MAX_WAITING_PER_USER)
    throw changeRefused(`${MAX_WAITING_PER_USER} of your changes are waiting`, 'Have them confirmed, or reject some.');
  const { kind, terms, required = status.record.required } = proposal;
  const description = await proposal.describe();
  return announce(
    transaction,
    'requested',
    await insertChange(queries, transaction, { kind, terms, required, requester, description }),
  );
}

/** Records the confirmation of the transaction's actor, whose session or password has been verified. */
export async function vote(transaction: QuorumTransaction, change: Change): Promise<Change> {
  const voter = transaction.voters.find((each) => isSameUser(each, transaction.origin.who));
  if (transaction.status.kind === 'unaccepted' && change.kind !== 'database') throw databaseNotAccepted();
  if (voter === undefined) {
    const problem = 'you are no longer an administrator, or this database does not have your latest password';
    throw changeRefused(
      problem,
      'Ask other administrators, restore a newer backup, or run kubectl quorum signer recover.',
    );
  }
  if (change.votes.some((earlier) => isSameUser(earlier, voter))) return change;
  await putVote(transaction.queries, transaction.organization, change.id, { ...voter, roles: [] });
  return announce(transaction, 'confirmed', change.id);
}

export async function closeChange(
  transaction: QuorumTransaction,
  { id }: Change,
  state: 'applied' | 'rejected' | 'withdrawn',
  reason?: string,
): Promise<Change> {
  await closeApproval(transaction.queries, id, state, transaction.origin.who, reason, 'changes');
  return announce(transaction, state, id);
}

/** Ends the waiting changes that can no longer be applied. */
export async function withdrawChanges(
  transaction: QuorumTransaction,
  isOutdated: (change: Change) => boolean,
): Promise<void> {
  for (const change of (await waitingChanges(transaction.queries, transaction.organization)).filter(isOutdated)) {
    if (change.state === 'rejected') await expireChange(transaction.queries, change.id);
    else await closeChange({ ...transaction, origin: gatewayOrigin(transaction) }, change, 'withdrawn');
  }
}

async function announce(transaction: QuorumTransaction, action: Step, changeId: string): Promise<Change> {
  const { queries, origin } = transaction;
  const change = await findChange(transaction, changeId);
  const facts = {
    changeId,
    description: abridged(await descriptionOf(queries, changeId)),
    reason: change.reason ?? undefined,
  };
  const account = transaction.accounts.all()[0]!;
  const entry = auditEntry(origin, account, NO_DIGEST, {
    kind: 'change',
    action,
    ...facts,
    confirmations: [...change.votes],
  });
  await transaction.record(entry);
  await insertEvents(queries, [
    { type: `change.${action}`, address: account.address, data: { ...facts, by: entry.who } },
  ]);
  return change;
}

export async function changeView(queries: Queries, change: Change): Promise<ChangeView> {
  const { id, kind, state, required } = change;
  return {
    ...{ id, kind, state, required },
    description: await descriptionOf(queries, id),
    user: isDeclared(change) ? undefined : change.requester,
    requestedAt: change.requestedAt.toISOString(),
    expiresAt: change.expiresAt.toISOString(),
    dueAt: change.dueAt?.toISOString(),
    confirmations: [...change.votes],
    closedBy: change.closedBy ?? undefined,
    reason: change.reason ?? undefined,
    nextStep: change.isWaiting ? nextStepOf(change) : undefined,
  };
}

export function nextStepOf(change: Change): string {
  const { state, dueAt, required, votes } = change;
  if (state === 'rejected')
    return 'Have the edit reverted. To accept it after all, confirm it, which starts a new vote.';
  if (dueAt !== null)
    return `Unless an administrator rejects the recovery, its requester can complete it by repeating the request after ${dueAt.toISOString()}.`;
  const missing = required - votes.length;
  const repeat = needsRepeating(change) && 'To complete it, its requester repeats the same request.';
  if (missing <= 0) return repeat || 'It is confirmed, but was not applied. Confirm it again to retry, or reject it.';
  return `${missing} more ${missing === 1 ? 'administrator' : 'administrators'} must confirm it.${repeat ? ` ${repeat}` : ''}`;
}
