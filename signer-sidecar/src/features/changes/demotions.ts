/**
 * An invitation of an administrator as a user is a demotion. It takes effect with the last confirmation, because neither
 * the requester nor the administrator may delay it. The change then waits, as any invitation does, until its code is fetched.
 */
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import { changeClosed } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import type { CheckedQueries } from '../../base/quorum-check.ts';
import { auditEntry, NO_DIGEST } from '../audit/entry.ts';
import { insertUserEvent } from '../events/users.ts';
import { demote } from '../users/demotion.ts';
import { findUser } from '../users/rows.ts';
import { closeChange, isConfirmed, isFor } from './changes.ts';
import { withdrawOutdated } from './guard.ts';
import type { Change } from './rows.ts';
import type { QuorumTransaction } from './state.ts';
import { invite } from './user-actions.ts';
import { findChange } from './views.ts';

/** Call it after a vote. Returns the change in its new state. */
export async function demoteIfConfirmed(transaction: QuorumTransaction, change: Change): Promise<Change> {
  if (change.kind !== 'invite' || !isConfirmed(transaction, change)) return change;
  const { queries, organization, origin } = transaction;
  const { requester } = change;
  const { body } = JSON.parse(change.terms);
  const found = await findUser(queries, organization, body);
  if (body.role !== 'user' || found?.user.role !== 'administrator') return change;
  const asRequester = { ...transaction, origin: { ...origin, who: requester } };
  if (!isFor(change, await invite(asRequester, { params: {}, body }))) throw changeClosed('outdated');

  await demote(queries as CheckedQueries, found, change.id);
  const account = transaction.accounts.all()[0]!;
  const user = { issuer: body.issuer, subject: body.subject };
  const entry = auditEntry(origin, account, NO_DIGEST, { kind: 'credential', action: 'demote', user });
  await transaction.record(entry);
  await insertUserEvent(queries, entry, account.address);

  // From now on, the confirmations cover only a code for the user as they are now.
  const { terms } = (await invite(asRequester, { params: {}, body }))!;
  const remaining = sortedJson({ ...terms, demoted: true });
  await queries.query('UPDATE changes SET terms = $2 WHERE id = $1', [change.id, remaining]);
  // Only an administrator can fetch a code, and the requester's password still works.
  if (isSameUser(requester, user)) await closeChange(transaction, change, 'applied');
  await withdrawOutdated(transaction, 'The user or the requester is no longer an administrator.');
  return findChange(transaction, change.id);
}
