import { hash } from 'node:crypto';
import type { ChangeView } from '@quorum-operator/common/contracts/changes.ts';
import type { PayeeProposal } from '@quorum-operator/common/contracts/payees.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { isWarning, titleOf, WARNING_PREFIX } from '../../base/change-lines.ts';
import { confirmationRequired, noSuchRecord, type RpcError } from '../../base/errors.ts';
import { type Change, changeById, descriptionOf, hasDemoted, isDeclared, needsRepeating, removedBy } from './rows.ts';

export async function findChange(
  { queries, organization }: { readonly queries: Queries; readonly organization: string },
  id: string,
): Promise<Change> {
  const change = await changeById(queries, organization, id);
  if (change === undefined)
    throw noSuchRecord('this change', 'Use an id from GET /v1/changes (kubectl quorum signer changes).');
  return change;
}

export const hashOf = (description: readonly string[]): string => hash('sha256', JSON.stringify(description));

export async function changeView(queries: Queries, change: Change): Promise<ChangeView> {
  const { id, kind } = change;
  const description = await descriptionOf(queries, id);
  const removedId = change.isWaiting && removedBy(change);
  const sql = 'SELECT issuer, subject FROM users WHERE id = $1';
  const [removes] = removedId ? await queries.query<AuditActor>(sql, [removedId]) : [];
  const { summary, groups } = change.outline;
  const reasons = groups.flatMap(([group, count]) => (isWarning(group) ? Array<string>(count).fill(group) : []));
  return {
    ...briefView(change),
    kind,
    summary,
    warnings: reasons.map((reason, at) => ({ reason, message: description[at]!.slice(WARNING_PREFIX.length) })),
    description,
    groups: groups.map(([group, count]) => ({ title: titleOf(group), count })),
    descriptionSha256: hashOf(description),
    dueAt: change.dueAt?.toISOString(),
    removes,
    demoted: hasDemoted(change) || undefined,
    invitation: change.isWaiting && kind === 'invite' ? invitationOf(change) : undefined,
  };
}

/** Returns the fields that a proposer sees too. A description can show policies, which only administrators and auditors read. */
export function briefView(change: Change): Omit<PayeeProposal, 'summary' | 'edits' | 'count'> {
  const { id, state, required } = change;
  return {
    ...{ id, state, required },
    user: isDeclared(change) ? undefined : change.requester,
    requestedAt: change.requestedAt.toISOString(),
    expiresAt: change.expiresAt.toISOString(),
    confirmations: [...change.votes],
    closedBy: change.closedBy ?? undefined,
    closedAt: change.closedAt?.toISOString(),
    reason: change.reason ?? undefined,
    nextStep: change.isWaiting ? nextStepOf(change) : undefined,
  };
}

function invitationOf({ terms }: Change): ChangeView['invitation'] {
  const { issuer, subject, name, role, seconds } = JSON.parse(terms).body;
  return { user: { issuer, subject }, name, role, seconds };
}

/** Whether an administrator has spoken against the change, by a veto or a further freeze. */
export const hasObjection = ({ outline }: Change): boolean =>
  outline.groups.some(([group]) => group === 'vetoed' || group === 'frozen_again');

function nextStepOf(change: Change): string {
  const { state, dueAt, required, votes } = change;
  if (state === 'rejected')
    return 'Have the edit reverted. To accept it after all, confirm it, which starts a new vote.';
  if (dueAt !== null)
    return `Unless an administrator rejects the recovery, its requester can complete it by repeating the request after ${dueAt.toISOString()}.`;
  const missing = required - votes.length;
  const repeat = needsRepeating(change) && 'To complete it, its requester repeats the same request.';
  if (missing <= 0 && hasDemoted(change))
    return 'To get the code for a new password, its requester repeats the same request.';
  if (missing <= 0) return repeat || 'It is confirmed, but was not applied. Confirm it again to retry, or reject it.';
  return [
    // A quorum is at least 2, so this is a proposal of payees while the quorum is off.
    required === 1
      ? 'An administrator other than its proposer must confirm it.'
      : `${missing} more ${missing === 1 ? 'administrator' : 'administrators'} must confirm it.`,
    hasObjection(change) && 'An administrator has objected to it, so read its warnings first.',
    repeat,
  ]
    .filter(Boolean)
    .join(' ');
}

export const unconfirmed = (change: Change): RpcError =>
  confirmationRequired({ id: change.id, nextStep: nextStepOf(change) });
