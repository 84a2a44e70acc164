import type { SessionRow } from '../../adapters/sealing/types.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { type UserColumns, userColumns, userRef } from './rows.ts';

interface SessionColumns extends UserColumns {
  session: string;
  session_key_version: number;
  credential_version: number;
  session_sealed: string;
  resealing: string;
  expires_ms: string | number;
}

const sessionColumns = `${userColumns}, s.id AS session, s.key_version AS session_key_version, s.credential_version,
  s.sealed AS session_sealed, s.resealing, s.expires_ms`;

function sessionRow(row: SessionColumns): SessionRow {
  return {
    id: row.session,
    user: userRef(row),
    keyVersion: row.session_key_version,
    credentialVersion: row.credential_version,
    expiresAt: Number(row.expires_ms),
    sealed: row.session_sealed,
    resealing: row.resealing,
  };
}

export async function findSession(
  queries: Queries,
  organization: string,
  secretHash: string,
  now: number,
): Promise<SessionRow | undefined> {
  const [row] = await queries.query<SessionColumns>(
    `SELECT ${sessionColumns} FROM sessions s JOIN users u ON u.id = s.user_id
     WHERE u.organization = $1 AND s.secret_hash = $2 AND s.expires_ms > $3 AND u.state = 'active'`,
    [organization, secretHash, now],
  );
  return row && sessionRow(row);
}

export async function openSessions(queries: Queries, organization: string, now: number): Promise<SessionRow[]> {
  const rows = await queries.query<SessionColumns>(
    `SELECT ${sessionColumns} FROM sessions s JOIN users u ON u.id = s.user_id
     WHERE u.organization = $1 AND s.expires_ms > $2 AND u.state = 'active' FOR UPDATE OF s`,
    [organization, now],
  );
  return rows.map(sessionRow);
}

/** Filters the given IDs to unexpired sessions and active users. Each user maps to the salt of their wrapped key. */
export async function validGrants(
  queries: Queries,
  ids: { sessions: string[]; users: string[] },
  now: number,
): Promise<{ sessions: Set<string>; users: Map<string, string> }> {
  // The subqueries hide the arrays' lengths. Postgres would otherwise plan the statement again at every call.
  const rows = await queries.query<{ id: string; salt: string | null }>(
    `SELECT s.id, NULL::text AS salt FROM sessions s JOIN users u ON u.id = s.user_id
       WHERE s.id = ANY((SELECT $1::uuid[])::uuid[]) AND s.expires_ms > $3 AND u.state = 'active'
     UNION ALL SELECT u.id, w.salt FROM users u JOIN wrapped_keys w ON w.user_id = u.id
       WHERE u.id = ANY((SELECT $2::uuid[])::uuid[]) AND u.state = 'active'`,
    [ids.sessions, ids.users, now],
    'grants-valid',
  );
  return {
    sessions: new Set(rows.filter(({ salt }) => salt === null).map(({ id }) => id)),
    users: new Map(rows.flatMap(({ id, salt }) => (salt === null ? [] : [[id, salt]]))),
  };
}

export async function insertSession(
  queries: Queries,
  secretHash: string,
  session: SessionRow,
  node: string,
): Promise<void> {
  await queries.query(
    `INSERT INTO sessions (id, secret_hash, user_id, key_version, credential_version, sealed, resealing, expires_ms, node)
     VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)`,
    [
      session.id,
      secretHash,
      session.user.id,
      session.keyVersion,
      session.credentialVersion,
      session.sealed,
      session.resealing,
      session.expiresAt,
      node,
    ],
  );
}

export async function updateSession(queries: Queries, { id, sealed, credentialVersion }: SessionRow): Promise<void> {
  await queries.query('UPDATE sessions SET sealed = $2, credential_version = $3 WHERE id = $1', [
    id,
    sealed,
    credentialVersion,
  ]);
}

export async function deleteExpired(queries: Queries, now: number): Promise<void> {
  await queries.query('DELETE FROM sessions WHERE expires_ms <= $1', [now]);
  await queries.query('DELETE FROM invitations WHERE expires_ms <= $1', [now]);
}

export async function deleteSessions(queries: Queries, where: 'id' | 'user_id', value: string): Promise<string[]> {
  const rows = await queries.query<{ id: string }>(`DELETE FROM sessions WHERE ${where} = $1 RETURNING id`, [value]);
  return rows.map(({ id }) => id);
}

export async function deleteOutdatedSessions(queries: Queries, organization: string, version: number): Promise<void> {
  await queries.query(
    `DELETE FROM sessions USING users u
     WHERE u.id = sessions.user_id AND u.organization = $1 AND sessions.credential_version <> $2`,
    [organization, version],
  );
}

export interface SessionSummary {
  readonly id: string;
  readonly userId: string;
  readonly issuer: string;
  readonly subject: string;
  readonly node: string;
  readonly createdAt: Date;
  readonly expiresAt: number;
}

/** @param userId restricts the match to this user's sessions; undefined matches any user */
export async function sessionExists(
  queries: Queries,
  organization: string,
  id: string,
  userId: string | undefined,
): Promise<boolean> {
  const rows = await queries.query(
    `SELECT s.id FROM sessions s JOIN users u ON u.id = s.user_id
     WHERE u.organization = $1 AND s.id = $2 AND ($3::uuid IS NULL OR u.id = $3::uuid)`,
    [organization, id, userId ?? null],
  );
  return rows.length > 0;
}

/** @param userId undefined lists the sessions of all users */
export async function listSessions(
  queries: Queries,
  organization: string,
  userId: string | undefined,
  now: number,
): Promise<SessionSummary[]> {
  const rows = await queries.query<{
    id: string;
    user_id: string;
    issuer: string;
    subject: string;
    node: string;
    created_at: Date | string;
    expires_ms: string | number;
  }>(
    `SELECT s.id, s.user_id, u.issuer, u.subject, s.node, s.created_at, s.expires_ms
     FROM sessions s JOIN users u ON u.id = s.user_id
     WHERE u.organization = $1 AND s.expires_ms > $2 AND ($3::uuid IS NULL OR u.id = $3::uuid)
     ORDER BY s.created_at, s.id LIMIT 1000`,
    [organization, now, userId ?? null],
  );
  return rows.map((row) => ({
    id: row.id,
    userId: row.user_id,
    issuer: row.issuer,
    subject: row.subject,
    node: row.node,
    createdAt: new Date(row.created_at),
    expiresAt: Number(row.expires_ms),
  }));
}
