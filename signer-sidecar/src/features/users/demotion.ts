import { REVOKED_VOTE } from '../../adapters/store/migrations/0027-removed-users.ts';
import type { CheckedQueries } from '../../base/quorum-check.ts';
import { setUser, type UserRecord } from './rows.ts';
import { deleteSessions } from './session-rows.ts';

/**
 * Makes an administrator a user, who keeps their password and their approvals of payments. Ends their sessions, which
 * hold the organization key, and revokes their confirmations. A trigger revokes the invitations from and for them.
 * @param changeId the change that orders the demotion, which keeps their confirmation
 */
export async function demote(queries: CheckedQueries, { user, state }: UserRecord, changeId?: string): Promise<void> {
  await setUser(queries, user.id, 'user', state);
  await deleteSessions(queries, 'user_id', user.id);
  await queries.query(
    `UPDATE approval_votes v SET user_id = '${REVOKED_VOTE}' FROM changes c
     WHERE c.id = v.approval_id AND c.closed IS NULL AND c.expires_at > now() AND v.user_id = $1
       AND c.id IS DISTINCT FROM $2::uuid`,
    [user.id, changeId ?? null],
  );
}
