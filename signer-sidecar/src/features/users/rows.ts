import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { CredentialRow, InvitationRow, UserRef, UserRole, WrapRow } from '../../adapters/sealing/types.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { IS_UNCHECKED } from '../../adapters/store/writable.ts';
import type { CheckedQueries } from '../../base/quorum-check.ts';

export type UserState = 'invited' | 'active' | 'disabled';

export interface UserRecord {
  readonly user: UserRef;
  readonly state: UserState;
  readonly enrolled: boolean;
  readonly createdAt: Date;
  readonly changedAt: Date;
}

export interface UserColumns {
  id: string;
  organization: string;
  issuer: string;
  subject: string;
  role: UserRole;
  state: UserState;
  enrolled: boolean;
  created_at: Date | string;
  changed_at: Date | string;
}

export const userColumns = `u.id, u.organization, u.issuer, u.subject, u.role, u.state, u.created_at, u.changed_at,
  EXISTS (SELECT 1 FROM wrapped_keys w WHERE w.user_id = u.id) AS enrolled`;

export function userRef({ organization, id, issuer, subject, role }: UserColumns): UserRef {
  return { organization, id, issuer, subject, role };
}

function userRecord(row: UserColumns): UserRecord {
  return {
    user: userRef(row),
    state: row.state,
    enrolled: row.enrolled,
    createdAt: new Date(row.created_at),
    changedAt: new Date(row.changed_at),
  };
}

export async function findUser(
  queries: Queries,
  organization: string,
  identity: { issuer: string; subject: string },
): Promise<UserRecord | undefined> {
  const [row] = await queries.query<UserColumns>(
    `SELECT ${userColumns} FROM users u WHERE u.organization = $1 AND u.issuer = $2 AND u.subject = $3`,
    [organization, identity.issuer, identity.subject],
  );
  return row && userRecord(row);
}

export async function userById(queries: Queries, organization: string, id: string): Promise<UserRecord | undefined> {
  const [row] = await queries.query<UserColumns>(
    `SELECT ${userColumns} FROM users u WHERE u.organization = $1 AND u.id = $2`,
    [organization, id],
  );
  return row && userRecord(row);
}

export async function listUsers(queries: Queries, organization: string): Promise<UserRecord[]> {
  const rows = await queries.query<UserColumns>(
    `SELECT ${userColumns} FROM users u WHERE u.organization = $1 ORDER BY u.created_at, u.id`,
    [organization],
  );
  return rows.map(userRecord);
}

interface RemovedUserRows {
  readonly users: readonly (AuditActor & { readonly deleted: boolean })[];
  /** False after a failover, until all gateways have restored their stops. */
  readonly isComplete: boolean;
}

export async function removedUsers(queries: Queries, organization: string): Promise<RemovedUserRows> {
  const [row] = await queries.query<RemovedUserRows>(
    `SELECT coalesce(json_agg(u), '[]') AS users, NOT ${IS_UNCHECKED} AS "isComplete" FROM (
       SELECT issuer, subject, true AS deleted FROM deleted_users WHERE organization = $1
       UNION ALL SELECT issuer, subject, false FROM users WHERE organization = $1 AND state = 'disabled') AS u`,
    [organization],
    'users-removed',
  );
  return row!;
}

export async function isDeletedUser(
  queries: Queries,
  organization: string,
  { issuer, subject }: { issuer: string; subject: string },
): Promise<boolean> {
  const sql = 'SELECT 1 FROM deleted_users WHERE organization = $1 AND issuer = $2 AND subject = $3';
  return (await queries.query(sql, [organization, issuer, subject])).length > 0;
}

export async function insertUser(queries: CheckedQueries, user: UserRef, state: UserState): Promise<void> {
  await queries.query(
    'INSERT INTO users (id, organization, issuer, subject, role, state) VALUES ($1, $2, $3, $4, $5, $6)',
    [user.id, user.organization, user.issuer, user.subject, user.role, state],
  );
}

export async function setUser(queries: CheckedQueries, id: string, role: UserRole, state: UserState): Promise<void> {
  await queries.query('UPDATE users SET role = $2, state = $3, changed_at = now() WHERE id = $1', [id, role, state]);
}

/** Writes a disabled user's row again, so that an enabling that a failover lost cannot be restored over it. */
export async function keepDisabled(queries: Queries, id: string): Promise<void> {
  await queries.query('UPDATE users SET state = state WHERE id = $1', [id]);
}

/** Marks the user as changed, which outdates the confirmations of their invitation or enabling. */
export async function touchUser(queries: CheckedQueries, id: string): Promise<void> {
  await queries.query('UPDATE users SET changed_at = now() WHERE id = $1', [id]);
}

export async function deleteUser(queries: CheckedQueries, id: string): Promise<void> {
  await queries.query('DELETE FROM users WHERE id = $1', [id]);
}

/** Returns the IDs of the administrators who can unlock the current organization key. */
export async function activeAdministrators(queries: Queries, organization: string): Promise<string[]> {
  const rows = await queries.query<{ id: string }>(
    `SELECT u.id FROM users u JOIN wrapped_keys w ON w.user_id = u.id JOIN organizations o ON o.name = u.organization
     WHERE u.organization = $1 AND u.role = 'administrator' AND u.state = 'active' AND w.key_version = o.key_version`,
    [organization],
  );
  return rows.map(({ id }) => id);
}

/** Locks the organization's row until the transaction ends, to serialize administration. Returns its key version. */
export async function lockOrganization(queries: Queries, organization: string): Promise<number | undefined> {
  const [row] = await queries.query<{ key_version: number }>(
    'SELECT key_version FROM organizations WHERE name = $1 FOR UPDATE',
    [organization],
  );
  return row && Number(row.key_version);
}

/** Delays changes of users and passwords until the transaction ends. */
export async function holdUsers(queries: Queries, organization: string): Promise<void> {
  await queries.query('SELECT 1 FROM organizations WHERE name = $1 FOR SHARE', [organization]);
}

export async function setOrganization(
  queries: CheckedQueries,
  organization: string,
  keyVersion: number,
): Promise<void> {
  await queries.query(
    `INSERT INTO organizations (name, key_version) VALUES ($1, $2)
     ON CONFLICT (name) DO UPDATE SET key_version = excluded.key_version`,
    [organization, keyVersion],
  );
}

export async function findWrap(queries: Queries, userId: string): Promise<WrapRow | undefined> {
  const [row] = await queries.query<{
    key_version: number;
    version: number;
    iterations: number;
    salt: string;
    sealed: string;
  }>('SELECT key_version, version, iterations, salt, sealed FROM wrapped_keys WHERE user_id = $1', [userId]);
  if (row === undefined) return undefined;
  const { key_version, version, iterations, salt, sealed } = row;
  return { keyVersion: key_version, version, iterations, salt, sealed };
}

/**
 * Replaces the wrapped key that has `salt`, so that an old password cannot overwrite a new one. The salt identifies the
 * key, because versions restart with each invitation. Returns false if the key has changed meanwhile.
 */
export async function replaceWrap(queries: Queries, userId: string, salt: string, wrap: WrapRow): Promise<boolean> {
  const replaced = await queries.query(
    `UPDATE wrapped_keys SET version = $3, iterations = $4, salt = $5, sealed = $6, changed_at = now()
     WHERE user_id = $1 AND salt = $2 RETURNING user_id`,
    [userId, salt, wrap.version, wrap.iterations, wrap.salt, wrap.sealed],
  );
  return replaced.length > 0;
}

/** @param codeHash the invitation that the user has redeemed. Absent for the first administrator. */
export async function putWrap(
  queries: CheckedQueries,
  userId: string,
  wrap: WrapRow,
  codeHash?: string,
): Promise<void> {
  await queries.query(
    `INSERT INTO wrapped_keys (user_id, key_version, version, kdf, iterations, salt, sealed, code_hash)
     VALUES ($1, $2, $3, 'pbkdf2-sha256', $4, $5, $6, $7)
     ON CONFLICT (user_id) DO UPDATE SET key_version = excluded.key_version, version = excluded.version,
       iterations = excluded.iterations, salt = excluded.salt, sealed = excluded.sealed, code_hash = $7, changed_at = now()`,
    [userId, wrap.keyVersion, wrap.version, wrap.iterations, wrap.salt, wrap.sealed, codeHash ?? null],
  );
}

/** Whether an active user's latest enrollment was with this invitation. */
export async function hasRedeemed(
  queries: Queries,
  organization: string,
  { issuer, subject }: AuditActor,
  codeHash: string,
): Promise<boolean> {
  const rows = await queries.query(
    `SELECT 1 FROM users u JOIN wrapped_keys w ON w.user_id = u.id
     WHERE u.organization = $1 AND u.issuer = $2 AND u.subject = $3 AND u.state = 'active' AND w.code_hash = $4`,
    [organization, issuer, subject, codeHash],
  );
  return rows.length > 0;
}

declare const allowed: unique symbol;

/** A credential that has passed the quorum's check. A PIN change takes several transactions, so the type carries that fact. */
export interface AllowedCredential extends CredentialRow {
  readonly [allowed]: true;
  /** The user who supplied the PIN. Absent for a random PIN, and in rows that were stored without it. */
  readonly knownBy?: AuditActor | undefined;
  /** Set once the token has refused to replace the PIN with a random one. */
  readonly isFixed?: true | undefined;
}

export function allowCredential(
  _: CheckedQueries,
  row: CredentialRow,
  { issuer, subject }: AuditActor,
): AllowedCredential {
  return { ...row, knownBy: row.random ? undefined : { issuer, subject } } as AllowedCredential;
}

/** Returns the active credential, followed by the pending one if a PIN change has begun. */
export async function credentialRows(queries: Queries, organization: string): Promise<AllowedCredential[]> {
  const rows = await queries.query<{
    version: number;
    key_version: number;
    sealed: string;
    archive: string | null;
    random: true | null;
    known_by: AuditActor | null;
    fixed: true | null;
  }>(
    `SELECT version, key_version, sealed, archive, random, known_by, fixed FROM credentials WHERE organization = $1
     ORDER BY state = 'pending', version`,
    [organization],
  );
  return rows.map(
    ({ version, key_version, sealed, archive, random, known_by, fixed }) =>
      ({
        version,
        keyVersion: key_version,
        sealed,
        archive: archive ?? undefined,
        random: random ?? undefined,
        knownBy: known_by ?? undefined,
        isFixed: fixed ?? undefined,
      }) as AllowedCredential,
  );
}

export async function putCredential(
  queries: Queries,
  organization: string,
  state: 'pending' | 'active',
  row: AllowedCredential,
): Promise<void> {
  await queries.query('DELETE FROM credentials WHERE organization = $1 AND (state = $2 OR version = $3)', [
    organization,
    state,
    row.version,
  ]);
  await queries.query(
    `INSERT INTO credentials (organization, version, key_version, state, sealed, archive, random, known_by, fixed)
     VALUES ($1, $2, $3, $4, $5, $6, $7, $8::text::jsonb, $9)`,
    [
      ...[organization, row.version, row.keyVersion, state, row.sealed, row.archive ?? null, row.random ?? null],
      ...[row.knownBy ? JSON.stringify(row.knownBy) : null, row.isFixed ?? null],
    ],
  );
}

export async function markPinFixed(queries: Queries, organization: string, version: number): Promise<void> {
  await queries.query('UPDATE credentials SET fixed = true WHERE organization = $1 AND version = $2', [
    organization,
    version,
  ]);
}

export async function dropPending(queries: Queries, organization: string): Promise<void> {
  await queries.query("DELETE FROM credentials WHERE organization = $1 AND state = 'pending'", [organization]);
}

/** Claims the pending PIN change. Returns a mark that identifies the claim, or undefined if none is pending. */
export async function resumePending(queries: Queries, organization: string): Promise<string | undefined> {
  const [row] = await queries.query<{ mark: string }>(
    `UPDATE credentials SET created_at = clock_timestamp() WHERE organization = $1 AND state = 'pending'
     RETURNING created_at::text AS mark`,
    [organization],
  );
  return row?.mark;
}

/** Drops a failed PIN change unless another request has claimed it since. `mark` comes from `resumePending`. */
export async function dropOwnPending(queries: Queries, organization: string, mark: string): Promise<void> {
  await queries.query(
    "DELETE FROM credentials WHERE organization = $1 AND state = 'pending' AND created_at::text = $2",
    [organization, mark],
  );
}

export async function putInvitation(
  queries: CheckedQueries,
  user: UserRef,
  codeHash: string,
  invitation: InvitationRow,
  inviter: string,
): Promise<void> {
  await queries.query(
    `INSERT INTO invitations (user_id, role, code_hash, key_version, sealed, expires_ms, invited_by)
     VALUES ($1, $2, $3, $4, $5, $6, $7)
     ON CONFLICT (user_id) DO UPDATE SET role = excluded.role, code_hash = excluded.code_hash, invited_by = $7,
       key_version = excluded.key_version, sealed = excluded.sealed, expires_ms = excluded.expires_ms, created_at = now()`,
    [user.id, user.role, codeHash, invitation.keyVersion, invitation.sealed, invitation.expiresAt, inviter],
  );
}

/** Finds an invitation by its code hash. The returned user has the role that the invitation grants. */
export async function findInvitation(
  queries: Queries,
  organization: string,
  codeHash: string,
): Promise<{ user: UserRef; state: UserState; invitation: InvitationRow } | undefined> {
  const [row] = await queries.query<
    UserColumns & { given: UserRole; key_version: number; sealed: string; expires_ms: string | number }
  >(
    `SELECT ${userColumns}, i.role AS given, i.key_version, i.sealed, i.expires_ms
     FROM invitations i JOIN users u ON u.id = i.user_id WHERE u.organization = $1 AND i.code_hash = $2`,
    [organization, codeHash],
  );
  if (row === undefined) return undefined;
  const { given, key_version, sealed, expires_ms } = row;
  return {
    user: { ...userRef(row), role: given },
    state: row.state,
    invitation: { keyVersion: key_version, sealed, expiresAt: Number(expires_ms) },
  };
}

export interface OpenInvitation {
  readonly userId: string;
  readonly role: UserRole;
  /** Null if the invitation was stored without its sender. */
  readonly invitedBy: AuditActor | null;
  /** Unix time in milliseconds. */
  readonly expiresAt: string | number;
}

/** @param now Unix time in milliseconds */
export function openInvitations(queries: Queries, organization: string, now: number): Promise<OpenInvitation[]> {
  return queries.query(
    `SELECT i.user_id AS "userId", i.role, i.expires_ms AS "expiresAt",
       (SELECT json_build_object('issuer', issuer, 'subject', subject) FROM users WHERE id = i.invited_by) AS "invitedBy"
     FROM invitations i JOIN users u ON u.id = i.user_id
     WHERE u.organization = $1 AND i.expires_ms > $2 ORDER BY i.created_at`,
    [organization, now],
  );
}

/** @returns false if the invitation has been used meanwhile */
export async function useInvitation(queries: Queries, codeHash: string): Promise<boolean> {
  const used = await queries.query('DELETE FROM invitations WHERE code_hash = $1 RETURNING user_id', [codeHash]);
  return used.length > 0;
}
