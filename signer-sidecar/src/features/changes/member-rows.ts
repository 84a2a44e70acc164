/** SQL for the users whom the quorum counts and confirms. */
import { hash } from 'node:crypto';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { UserRole } from '../../adapters/sealing/types.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { identityKey } from '../../base/identity.ts';
import { ADMIN_SCOPE_OF_USER, type AdminScope } from '../users/admin-scopes.ts';
import type { UserState } from '../users/rows.ts';

/** A user who can unlock the account. */
export interface Member extends AuditActor {
  readonly id: string;
  readonly name: string | undefined;
  readonly role: UserRole;
  /** Changes with every enrolment and password. */
  readonly credential: string;
  readonly adminScope: AdminScope;
}

const fingerprint = (text: string): string => hash('sha256', text).slice(0, 32);
export const identityHash = (user: AuditActor): string => fingerprint(identityKey(user));

export async function readMembers(queries: Queries, organization: string, role?: UserRole): Promise<Member[]> {
  const rows = await queries.query<Member>(
    `SELECT u.id, issuer, subject, n.name, role, w.sealed AS credential, ${ADMIN_SCOPE_OF_USER} AS "adminScope"
     FROM users u JOIN wrapped_keys w ON w.user_id = u.id LEFT JOIN user_names n USING (organization, issuer, subject)
     WHERE organization = $1 AND state = 'active' AND role = coalesce($2, role) ORDER BY role, subject, issuer`,
    [organization, role ?? null],
  );
  return rows.map((row) => ({ ...row, name: row.name ?? undefined, credential: fingerprint(row.credential) }));
}

/** `changedAt` changes with every enrolment, but not with a password. */
type ListedUser = Omit<Member, 'credential' | 'adminScope'> & { readonly state: UserState; readonly changedAt: string };

export async function readAllUsers(queries: Queries, organization: string): Promise<ListedUser[]> {
  const rows = await queries.query<Omit<ListedUser, 'changedAt'> & { changedAt: Date }>(
    `SELECT id, issuer, subject, name, role, state, changed_at AS "changedAt"
     FROM users LEFT JOIN user_names USING (organization, issuer, subject)
     WHERE organization = $1 ORDER BY state, role, subject, issuer`,
    [organization],
  );
  return rows.map((row) => ({ ...row, name: row.name ?? undefined, changedAt: row.changedAt.toISOString() }));
}

export async function deleteInvitations(queries: Queries, organization: string): Promise<void> {
  await queries.query('DELETE FROM invitations USING users u WHERE u.id = user_id AND u.organization = $1', [
    organization,
  ]);
}
