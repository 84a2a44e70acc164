import { hash, randomUUID } from 'node:crypto';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import { type ChangeKind, type ChangeView, RECOVERY_HOURS } from '@quorum-operator/common/contracts/changes.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { UserRole } from '../../adapters/sealing/types.ts';
import { REVOKED_VOTE } from '../../adapters/store/migrations/0027-removed-users.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { identityKey } from '../../base/identity.ts';
import { type Configuration, NO_CONFIGURATION } from '../configuration/configuration.ts';
import type { SignerName } from '../configuration/rows.ts';
import { lockOrganization } from '../users/rows.ts';
import type { StoredQuorum } from './status.ts';

const EXPIRY_DAYS = 7;
/** An advisory lock, because a new database has no row to lock. See `LOCK` in migrate.ts. */
const LOCK = 7_202_639;

/** Serializes changes of the configuration, the quorum and users until the transaction ends. */
export async function lockAdministration(queries: Queries, organization: string): Promise<void> {
  await lockOrganization(queries, organization);
  await queries.query('SELECT pg_advisory_xact_lock($1)', [LOCK]);
}

export interface QuorumRows {
  /** The database's identity. */
  readonly database: string;
  readonly stored: StoredQuorum | null;
  readonly declaredVersion: string | null;
}

export async function readQuorum(queries: Queries, { organization, signer }: SignerName): Promise<QuorumRows> {
  const [row] = await queries.query<QuorumRows>(
    `SELECT id AS database,
       (SELECT json_build_object('record', record, 'database', database, 'signers', signers)
        FROM administrator_quorums WHERE organization = $1) AS stored,
       (SELECT version FROM declared_configurations WHERE organization = $1 AND signer = $2) AS "declaredVersion"
     FROM database_identity`,
    [organization, signer],
    'quorum-read',
  );
  return row!;
}

export async function readConfirmed(queries: Queries, organization: string): Promise<Configuration> {
  const sql = 'SELECT document FROM administrator_quorums WHERE organization = $1';
  const [row] = await queries.query<{ document: string }>(sql, [organization]);
  return row === undefined ? NO_CONFIGURATION : JSON.parse(row.document);
}

export async function putQuorum(
  queries: Queries,
  organization: string,
  { record, database, signers }: StoredQuorum,
  confirmed: Configuration,
): Promise<void> {
  await queries.query(
    `INSERT INTO administrator_quorums VALUES ($1, $2::text::jsonb, $3, $4, $5) ON CONFLICT (organization)
     DO UPDATE SET record = excluded.record, database = $3, signers = $4, document = $5`,
    [organization, JSON.stringify(record), database, signers, JSON.stringify(confirmed)],
  );
}

/** A user who can unlock the account. */
export interface Member extends AuditActor {
  readonly id: string;
  readonly name: string | undefined;
  readonly role: UserRole;
  /** Changes with every enrolment and password. */
  readonly credential: string;
}

const fingerprint = (text: string): string => hash('sha256', text).slice(0, 32);
export const identityHash = (user: AuditActor): string => fingerprint(identityKey(user));

export async function readMembers(queries: Queries, organization: string, role?: UserRole): Promise<Member[]> {
  const rows = await queries.query<Member>(
    `SELECT u.id, issuer, subject, n.name, role, w.sealed AS credential
     FROM users u JOIN wrapped_keys w ON w.user_id = u.id LEFT JOIN user_names n USING (organization, issuer, subject)
     WHERE organization = $1 AND state = 'active' AND role = coalesce($2, role) ORDER BY role, subject, issuer`,
    [organization, role ?? null],
  );
  return rows.map((row) => ({ ...row, name: row.name ?? undefined, credential: fingerprint(row.credential) }));
}

export async function deleteInvitations(queries: Queries, organization: string): Promise<void> {
  await queries.query('DELETE FROM invitations USING users u WHERE u.id = user_id AND u.organization = $1', [
    organization,
  ]);
}

export interface Change {
  readonly id: string;
  readonly signer: string;
  readonly kind: ChangeKind;
  /** Sorted JSON of all that the confirmations cover. */
  readonly terms: string;
  readonly state: ChangeView['state'];
  /** A rejected change of the resources also waits: for them to be reverted. */
  readonly isWaiting: boolean;
  readonly requester: AuditActor;
  readonly required: number;
  /** Without revoked votes. */
  readonly votes: readonly AuditActor[];
  readonly requestedAt: Date;
  readonly expiresAt: Date;
  readonly dueAt: Date | null;
  readonly isDue: boolean | null;
  readonly closedBy: AuditActor | null;
  readonly reason: string | null;
}

/** A change in a loaded backup may have been applied or rejected since, so it counts as expired. */
const IS_CURRENT = '(expires_at > now() AND database = (SELECT id FROM database_identity))';
const IS_WAITING = `(${IS_CURRENT} AND (closed IS NULL OR (closed = 'rejected' AND kind IN ('configuration', 'database'))))`;
const actor = (prefix: string): string => `json_build_object('issuer', ${prefix}issuer, 'subject', ${prefix}subject)`;

const SELECT = `SELECT id, signer, kind, terms, ${actor('')} AS requester, required_count AS required, reason,
    coalesce(closed, CASE WHEN ${IS_CURRENT} THEN 'pending' ELSE 'expired' END) AS state, ${IS_WAITING} AS "isWaiting",
    created_at AS "requestedAt", expires_at AS "expiresAt", due_at AS "dueAt", due_at <= served_at AS "isDue",
    CASE WHEN closed IS NOT NULL THEN ${actor('closed_by_')} END AS "closedBy",
    (SELECT coalesce(json_agg(${actor('v.')} ORDER BY v.created_at), '[]') FROM approval_votes v
     WHERE v.approval_id = c.id AND v.user_id <> '${REVOKED_VOTE}') AS votes
  FROM changes c WHERE organization = $1`;

export function waitingChanges(queries: Queries, organization: string): Promise<Change[]> {
  return queries.query(`${SELECT} AND ${IS_WAITING} ORDER BY created_at`, [organization]);
}

export async function changeById(queries: Queries, organization: string, id: string): Promise<Change | undefined> {
  return (await queries.query<Change>(`${SELECT} AND id = $2`, [organization, id]))[0];
}

/** Read apart from the change, because it can list thousands of payees. */
export async function descriptionOf(queries: Queries, id: string): Promise<string[]> {
  const [row] = await queries.query<{ description: string }>('SELECT description FROM changes WHERE id = $1', [id]);
  return JSON.parse(row!.description);
}

export async function insertChange(
  queries: Queries,
  { organization, signer }: SignerName,
  change: Pick<Change, 'kind' | 'requester' | 'required'> & { terms: object; description: readonly string[] },
): Promise<string> {
  const { kind, terms, description, requester, required } = change;
  const id = randomUUID();
  await queries.query(
    `INSERT INTO changes (id, organization, signer, kind, terms, description, issuer, subject, required_count, database,
       expires_at, due_at)
     VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, (SELECT id FROM database_identity), now() + interval '${EXPIRY_DAYS} days',
       CASE WHEN $4 = 'recovery' THEN now() + interval '${RECOVERY_HOURS} hours' END)`,
    [
      ...[id, organization, signer, kind, sortedJson(terms), JSON.stringify(description)],
      ...[requester.issuer, requester.subject, required],
    ],
  );
  return id;
}

export async function expireChange(queries: Queries, id: string): Promise<void> {
  await queries.query('UPDATE changes SET expires_at = now() WHERE id = $1', [id]);
}

/** Counts the waiting time of recoveries. A pause in which no gateway could alert or take a veto postpones them. */
export async function advanceRecoveryTimers(queries: Queries, organization: string): Promise<void> {
  const pause = "CASE WHEN now() - served_at > interval '1 minute' THEN now() - served_at ELSE interval '0' END";
  await queries.query(
    `UPDATE changes SET served_at = now(), due_at = due_at + ${pause}, expires_at = expires_at + ${pause}
     WHERE organization = $1 AND kind = 'recovery' AND ${IS_WAITING} AND served_at < now() - interval '10 seconds'`,
    [organization],
  );
}
