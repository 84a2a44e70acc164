/** Opens, confirms and closes changes. Their votes are stored and revoked as those of approval requests are. */
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { ChangeKind } from '@quorum-operator/common/contracts/changes.ts';
import type { Description, Line } from '../../base/change-lines.ts';
import { alreadyRequested, changeRefused, databaseNotAccepted } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import type { RestRequest } from '../../base/rest-route.ts';
import { putVote } from '../approvals/rows.ts';
import { namedText, reasonText, timeText } from '../users/people.ts';
import { announce } from './records.ts';
import {
  type Change,
  contentOf,
  expireChange,
  hasDemoted,
  insertChange,
  markClosed,
  removedBy,
  renewChange,
  vetoesOf,
  waitingChanges,
  waitingWithContentOf,
} from './rows.ts';
import { gatewayOrigin, type QuorumTransaction } from './state.ts';
import { hasSameSubject } from './subjects.ts';
import { hasObjection } from './views.ts';

const MAX_WAITING_PER_USER = 100;

export interface Proposal {
  readonly kind: ChangeKind;
  /** All that the confirmations cover. Other terms are another change. */
  readonly terms: object;
  /** Accepts a waiting change of this kind although its terms differ. */
  matches?(change: Change): boolean;
  /** Defaults to the quorum. */
  readonly required?: number;
  /** Set if one administrator may do this alone. A change that already waits for it stays valid. */
  readonly isOptional?: boolean;
  describe(): Promise<Description> | Description;
}

/** `params` and `body` are those of the request that the last confirmation makes. `state` is what that request expects to find. */
export interface ActionTerms {
  readonly params?: Record<string, string>;
  readonly body?: object;
  readonly state?: unknown;
}

/** Returns undefined if the request gives no power or changes nothing. Throws RpcError if no confirmation would allow it. */
export type Rule<Body = never> = (
  transaction: QuorumTransaction,
  request: Pick<RestRequest<Body>, 'params' | 'body'>,
) => Promise<(Proposal & { terms: ActionTerms }) | undefined>;

/**
 * Describes a change that one sentence sums up.
 * @param content the key that a veto of the change stays with
 */
export function sentence(
  summary: string,
  content: string,
  more: readonly Line[],
  details: readonly (string | false)[] = [],
): Description {
  const lines = details.flatMap((text): Line[] => (text ? [{ group: 'action', text }] : []));
  return { summary, lines: [{ group: 'action', text: summary, content: [content] }, ...lines, ...more] };
}

export const isFor = (change: Change, proposal: Proposal | undefined): proposal is Proposal =>
  change.kind === proposal?.kind && (change.terms === sortedJson(proposal.terms) || !!proposal.matches?.(change));

/** An administrator who vetoes another database can still be removed. All other changes wait until it is accepted. */
export const mayDecide = ({ status }: QuorumTransaction, change: Change): boolean =>
  status.kind !== 'unaccepted' || change.kind === 'database' || removedBy(change) !== undefined;

export function isConfirmed({ voters }: QuorumTransaction, change: Change): boolean {
  const { state, votes, required } = change;
  // An administrator may have confirmed their own demotion.
  const counted = votes.filter((vote) => hasDemoted(change) || voters.some((voter) => isSameUser(vote, voter)));
  return state === 'pending' && counted.length >= required;
}

/**
 * Returns the waiting change with the proposal's terms, or opens one that shows the earlier vetoes of its content.
 * @throws RpcError confirmation_required if a change of the same subject waits with other terms
 */
export async function openChange(transaction: QuorumTransaction, proposal: Proposal): Promise<Change> {
  const { queries, organization, status } = transaction;
  const waiting = await waitingChanges(queries, organization);
  const known = waiting.find((change) => isFor(change, proposal));
  if (known !== undefined) return known;
  const first = waiting.find((change) => hasSameSubject(change, proposal));
  if (first !== undefined) throw alreadyRequested(first.id);
  const requester = transaction.origin.who;
  if (waiting.filter((change) => isSameUser(change.requester, requester)).length >= MAX_WAITING_PER_USER)
    throw changeRefused(`${MAX_WAITING_PER_USER} of your changes are waiting`, 'Have them confirmed, or reject some.');
  const { kind, terms, required = status.record.required } = proposal;
  const { summary, lines } = await proposal.describe();
  const vetoes: Line[] = [];
  for (const { id, closedBy, closedAt, reason } of await vetoesOf(queries, organization, proposal, contentOf(lines))) {
    const when = closedAt ? ` ${timeText(closedAt.toISOString())}` : '';
    const text = `Administrator ${await namedText(transaction, closedBy!)} rejected this, or a part of it,${when} (change ${id}).${reasonText(reason)}`;
    vetoes.push({ group: 'vetoed', text });
  }
  const description = { summary, lines: [...vetoes, ...lines] };
  const id = await insertChange(queries, transaction, { kind, terms, required, requester }, description);
  return announce(transaction, 'requested', id);
}

/** @throws RpcError unless the transaction's actor can vote */
export function voterOf({ voters, origin }: QuorumTransaction): QuorumTransaction['voters'][number] {
  const voter = voters.find((each) => isSameUser(each, origin.who));
  if (voter !== undefined) return voter;
  throw changeRefused(
    'you are no longer an administrator, or this database does not have your latest password',
    'Ask other administrators, restore a newer backup, or run kubectl quorum signer recover.',
  );
}

/** Records the confirmation of the transaction's actor, whose session or password has been verified. */
export async function vote(transaction: QuorumTransaction, change: Change): Promise<Change> {
  if (!mayDecide(transaction, change)) throw databaseNotAccepted();
  const voter = voterOf(transaction);
  if (change.votes.some((earlier) => isSameUser(earlier, voter))) return change;
  await putVote(transaction.queries, transaction.organization, change.id, { ...voter, roles: [] });
  // An administrator who requests their own removal in advance must not decide when the others' votes expire.
  const requester = transaction.voters.find((each) => isSameUser(each, change.requester));
  if (requester && requester.id === removedBy(change)) await renewChange(transaction.queries, change.id);
  return announce(transaction, 'confirmed', change.id);
}

/** Counts a request as its sender's confirmation, unless that would complete another person's change past an objection unread. */
export async function requestChange(transaction: QuorumTransaction, proposal: Proposal): Promise<Change> {
  const change = await openChange(transaction, proposal);
  const hasRead = [change.requester, ...change.votes].some((each) => isSameUser(each, transaction.origin.who));
  if (hasRead || !hasObjection(change)) return vote(transaction, change);
  // The response to a request for another quorum is the change itself.
  if (change.kind === 'quorum') return change;
  throw alreadyRequested(change.id);
}

export async function closeChange(
  transaction: QuorumTransaction,
  { id }: Change,
  state: 'applied' | 'rejected' | 'withdrawn',
  reason?: string,
): Promise<Change> {
  await markClosed(transaction.queries, id, state, transaction.origin.who, reason);
  return announce(transaction, state, id);
}

/** A description never changes, so other waiting changes with the same content end too. They show the veto when they are opened again. */
export async function veto(
  transaction: QuorumTransaction,
  change: Change,
  reason: string | undefined,
): Promise<Change> {
  const rejected = await closeChange(transaction, change, 'rejected', reason);
  for (const other of await waitingWithContentOf(transaction.queries, transaction.organization, change.id))
    await closeChange(
      transaction,
      other,
      'withdrawn',
      `Change ${change.id} has some of the same content, and was rejected.`,
    );
  return rejected;
}

/** Ends waiting changes that can no longer be applied, in the gateway's name. */
export async function withdrawChanges(
  transaction: QuorumTransaction,
  changes: readonly Change[],
  reason = 'The users or the configuration have changed since the request.',
): Promise<void> {
  for (const change of changes) {
    if (change.state === 'rejected') await expireChange(transaction.queries, change.id);
    else await closeChange({ ...transaction, origin: gatewayOrigin(transaction) }, change, 'withdrawn', reason);
  }
}

export async function withdrawWhere(
  transaction: QuorumTransaction,
  isOutdated: (change: Change) => boolean,
  reason?: string,
): Promise<void> {
  const waiting = await waitingChanges(transaction.queries, transaction.organization);
  await withdrawChanges(transaction, waiting.filter(isOutdated), reason);
}
