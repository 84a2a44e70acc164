import { randomUUID } from 'node:crypto';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import { type ChangeKind, type ChangeView, RECOVERY_HOURS } from '@quorum-operator/common/contracts/changes.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import { REVOKED_VOTE } from '../../adapters/store/migrations/0027-removed-users.ts';
import { RULES_VERSION } from '../../adapters/store/rules-version.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { arranged, type Description, type Group, type Line } from '../../base/change-lines.ts';
import { type Configuration, NO_CONFIGURATION } from '../configuration/configuration.ts';
import type { SignerName } from '../configuration/rows.ts';
import { lockOrganization } from '../users/rows.ts';
import type { StoredQuorum } from './status.ts';

const EXPIRY_DAYS = 7;
const MAX_VETOES_PER_USER = 5;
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
  readonly rulesVersion: string;
  readonly declaredVersion: string | null;
  /** Hash of the organization's own payees. Null if it has never had any. */
  readonly payeesVersion: string | null;
  /** Whether a proposal of payees waits. */
  readonly hasProposals: boolean;
  /** The user who supplied each stored PIN that is not random, if recorded. Null if there is no such PIN. */
  readonly pinKnownBy: readonly (AuditActor | null)[] | null;
}

export async function readQuorum(queries: Queries, { organization, signer }: SignerName): Promise<QuorumRows> {
  const [row] = await queries.query<QuorumRows>(
    `SELECT id AS database, ${RULES_VERSION} AS "rulesVersion",
       (SELECT json_build_object('record', record, 'database', database, 'signers', signers)
        FROM administrator_quorums WHERE organization = $1) AS stored,
       (SELECT version FROM declared_configurations WHERE organization = $1 AND signer = $2) AS "declaredVersion",
       (SELECT version FROM own_payees WHERE organization = $1) AS "payeesVersion",
       EXISTS (SELECT FROM changes WHERE organization = $1 AND kind = 'payees' AND ${IS_WAITING}) AS "hasProposals",
       (SELECT json_agg(known_by ORDER BY version) FROM credentials WHERE organization = $1 AND random IS NOT TRUE) AS "pinKnownBy"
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

interface Outline {
  readonly summary: string;
  /** The number of the description's lines in each group, in order. */
  readonly groups: readonly (readonly [Group, number])[];
}

export interface Change {
  readonly id: string;
  readonly signer: string;
  readonly kind: ChangeKind;
  /** Sorted JSON of all that the confirmations cover. */
  readonly terms: string;
  readonly outline: Outline;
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
  /** Null also if the time was not recorded. */
  readonly closedAt: Date | null;
  readonly reason: string | null;
}

/** Whether the change comes from the signer's resources, and so has no requester. */
export const isDeclared = ({ kind }: Pick<Change, 'kind'>): boolean => kind === 'configuration' || kind === 'database';

/** An invitation's code and a PIN are never stored, so their request must be repeated once it is confirmed. */
export const needsRepeating = ({ kind }: Change): boolean => kind === 'invite' || kind === 'pin';

/** Returns the ID of the user whom the change disables, deletes or demotes. */
export const removedBy = ({ kind, terms }: Change): string | undefined =>
  ['disable', 'delete', 'invite'].includes(kind) ? JSON.parse(terms).params?.id : undefined;

/** Whether an invitation has already made an administrator a user. See demotions.ts. */
export const hasDemoted = ({ kind, terms }: Change): boolean => kind === 'invite' && JSON.parse(terms).demoted === true;

/** A change in a loaded backup may have been applied or rejected since, so it counts as expired. */
const IS_CURRENT = '(expires_at > now() AND database = (SELECT id FROM database_identity))';
const IS_WAITING = `(${IS_CURRENT} AND (closed IS NULL OR (closed = 'rejected' AND kind IN ('configuration', 'database'))))`;
const actor = (prefix: string): string => `json_build_object('issuer', ${prefix}issuer, 'subject', ${prefix}subject)`;

const SELECT = `SELECT id, signer, kind, terms, outline::json, closed_at AS "closedAt", ${actor('')} AS requester, required_count AS required, reason,
    coalesce(closed, CASE WHEN ${IS_CURRENT} THEN 'pending' ELSE 'expired' END) AS state, ${IS_WAITING} AS "isWaiting",
    created_at AS "requestedAt", expires_at AS "expiresAt", due_at AS "dueAt", due_at <= served_at AS "isDue",
    CASE WHEN closed IS NOT NULL THEN ${actor('closed_by_')} END AS "closedBy",
    (SELECT coalesce(json_agg(${actor('v.')} ORDER BY v.created_at), '[]') FROM approval_votes v
     WHERE v.approval_id = c.id AND v.user_id <> '${REVOKED_VOTE}') AS votes
  FROM changes c WHERE organization = $1`;

export function waitingChanges(queries: Queries, organization: string): Promise<Change[]> {
  return queries.query(`${SELECT} AND ${IS_WAITING} ORDER BY created_at`, [organization]);
}

/** Returns the changes that are not pending, newest first. */
export function decidedChanges(
  queries: Queries,
  organization: string,
  { before, limit }: { before?: string | undefined; limit: number },
): Promise<Change[]> {
  return queries.query(
    `${SELECT} AND (closed IS NOT NULL OR NOT ${IS_CURRENT})
       AND ($2::uuid IS NULL OR (created_at, id) < (SELECT created_at, id FROM changes WHERE id = $2))
     ORDER BY created_at DESC, id DESC LIMIT $3`,
    [organization, before ?? null, limit],
  );
}

/** Returns all waiting proposals of payees, and a user's latest others. The newest is first. */
export function payeeProposals(queries: Queries, organization: string, user: AuditActor): Promise<Change[]> {
  return queries.query(
    `${SELECT} AND kind = 'payees' AND (${IS_WAITING} OR id IN (
       SELECT id FROM changes WHERE organization = $1 AND kind = 'payees' AND issuer = $2 AND subject = $3
         AND NOT ${IS_WAITING} ORDER BY created_at DESC LIMIT 20)) ORDER BY created_at DESC`,
    [organization, user.issuer, user.subject],
  );
}

/** SQL: change `c` has a part of this content. The operator && would compare every pair of elements. */
const shares = (content: string): string => `EXISTS (SELECT unnest(c.content) INTERSECT SELECT unnest(${content}))`;

export const contentOf = (lines: readonly Line[]): string[] => [
  ...new Set(lines.flatMap(({ content = [] }) => content)),
];

/** Returns each administrator's latest vetoes of these terms or a part of this content. One administrator cannot displace another's. */
export function vetoesOf(
  queries: Queries,
  organization: string,
  { kind, terms }: { kind: ChangeKind; terms: object },
  content: readonly string[],
): Promise<Change[]> {
  return queries.query(
    `${SELECT} AND id IN (SELECT id FROM (
       SELECT id, row_number() OVER (PARTITION BY closed_by_issuer, closed_by_subject ORDER BY created_at DESC) AS n
       FROM changes c WHERE organization = $1 AND closed = 'rejected' AND ((kind = $2 AND terms = $3) OR ${shares('$4::text[]')})
     ) AS vetoes WHERE n <= ${MAX_VETOES_PER_USER}) ORDER BY created_at`,
    [organization, kind, sortedJson(terms), content],
  );
}

export function waitingWithContentOf(queries: Queries, organization: string, id: string): Promise<Change[]> {
  const content = '(SELECT other.content FROM changes other WHERE other.id = $2)';
  return queries.query(`${SELECT} AND ${IS_CURRENT} AND closed IS NULL AND ${shares(content)}`, [organization, id]);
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
  change: Pick<Change, 'kind' | 'requester' | 'required'> & { terms: object },
  { summary, lines }: Description,
): Promise<string> {
  const { kind, terms, requester, required } = change;
  const { description, groups } = arranged(lines);
  const id = randomUUID();
  await queries.query(
    `INSERT INTO changes (id, organization, signer, kind, terms, description, issuer, subject, required_count, database,
       expires_at, due_at, outline, content)
     VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, (SELECT id FROM database_identity), now() + interval '${EXPIRY_DAYS} days',
       CASE WHEN $4 = 'recovery' THEN now() + interval '${RECOVERY_HOURS} hours' END, $10, $11)`,
    [
      ...[id, organization, signer, kind, sortedJson(terms), JSON.stringify(description)],
      ...[requester.issuer, requester.subject, required, JSON.stringify({ summary, groups }), contentOf(lines)],
    ],
  );
  return id;
}

export async function markClosed(
  queries: Queries,
  id: string,
  state: 'applied' | 'rejected' | 'withdrawn',
  { issuer, subject }: AuditActor,
  reason?: string,
): Promise<void> {
  await queries.query(
    `UPDATE changes SET closed = $2, closed_by_issuer = $3, closed_by_subject = $4, reason = $5, closed_at = now() WHERE id = $1`,
    [id, state, issuer, subject, reason ?? null],
  );
}

export async function renewChange(queries: Queries, id: string): Promise<void> {
  await queries.query(`UPDATE changes SET expires_at = now() + interval '${EXPIRY_DAYS} days' WHERE id = $1`, [id]);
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
