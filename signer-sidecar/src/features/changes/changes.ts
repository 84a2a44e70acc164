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
import { abridged, gatewayOrigin, type Locked } from './state.ts';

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

export function isConfirmed({ voters }: Locked, { state, votes, required }: Change): boolean {
  return (
    state === 'pending' && voters.filter((voter) => votes.some((vote) => isSameUser(vote, voter))).length >= required
  );
}

export async function findChange(
  { queries, organization }: Pick<Locked, 'queries' | 'organization'>,
  id: string,
): Promise<Change> {
  const change = await changeById(queries, organization, id);
  if (change === undefined)
    throw noSuchRecord('this change', 'Use an id from GET /v1/changes (kubectl quorum signer changes).');
  return change;
}

/** Returns the waiting change with the proposal's terms, or opens one. */
export async function openChange(locked: Locked, proposal: Proposal): Promise<Change> {
  const { queries, organization, standing } = locked;
  const waiting = await waitingChanges(queries, organization);
  const known = waiting.find((change) => isFor(change, proposal));
  if (known !== undefined) return known;
  const requester = locked.origin.who;
  if (waiting.filter((change) => isSameUser(change.requester, requester)).length >= MAX_WAITING_PER_USER)
    throw changeRefused(`${MAX_WAITING_PER_USER} of your changes are waiting`, 'Have them confirmed, or reject some.');
  const { kind, terms, required = standing.record.required } = proposal;
  const description = await proposal.describe();
  return announce(
    locked,
    'requested',
    await insertChange(queries, locked, { kind, terms, required, requester, description }),
  );
}

/** Records the confirmation of the transaction's actor, whose session or password has been verified. */
export async function vote(locked: Locked, change: Change): Promise<Change> {
  const voter = locked.voters.find((each) => isSameUser(each, locked.origin.who));
  if (locked.standing.kind === 'unaccepted' && change.kind !== 'database') throw databaseNotAccepted();
  if (voter === undefined) {
    const problem = 'you are no longer an administrator, or this database does not have your latest password';
    throw changeRefused(
      problem,
      'Ask other administrators, restore a newer backup, or run kubectl quorum signer recover.',
    );
  }
  if (change.votes.some((earlier) => isSameUser(earlier, voter))) return change;
  await putVote(locked.queries, locked.organization, change.id, { ...voter, roles: [] });
  return announce(locked, 'confirmed', change.id);
}

export async function closeChange(
  locked: Locked,
  { id }: Change,
  state: 'applied' | 'rejected' | 'withdrawn',
  reason?: string,
): Promise<Change> {
  await closeApproval(locked.queries, id, state, locked.origin.who, reason, 'changes');
  return announce(locked, state, id);
}

/** Ends the waiting changes that can no longer be applied. */
export async function withdrawChanges(locked: Locked, isOutdated: (change: Change) => boolean): Promise<void> {
  for (const change of (await waitingChanges(locked.queries, locked.organization)).filter(isOutdated)) {
    if (change.state === 'rejected') await expireChange(locked.queries, change.id);
    else await closeChange({ ...locked, origin: gatewayOrigin(locked) }, change, 'withdrawn');
  }
}

async function announce(locked: Locked, action: Step, changeId: string): Promise<Change> {
  const { queries, origin } = locked;
  const change = await findChange(locked, changeId);
  const facts = {
    changeId,
    description: abridged(await descriptionOf(queries, changeId)),
    reason: change.reason ?? undefined,
  };
  const account = locked.accounts.all()[0]!;
  const entry = auditEntry(origin, account, NO_DIGEST, {
    kind: 'change',
    action,
    ...facts,
    confirmations: [...change.votes],
  });
  await locked.record(entry);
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
