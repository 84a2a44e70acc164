/** SQL of the event feed. Most events are written by the triggers of migration 0032. */
import { randomUUID } from 'node:crypto';
import type { ChangeKind } from '@quorum-operator/common/contracts/changes.ts';
import type { EventType, SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import type { Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';

export const RETENTION_DAYS = 30;
const AT_ONCE = 5_000;
/** The size of a large event with its index entry. The table's own size does not fall when rows are deleted. */
const EVENT_BYTES = 600;

export interface NewEvent {
  readonly type: EventType;
  readonly address: string;
  readonly subject?: string;
  readonly occurrence?: string | undefined;
  readonly data: Partial<SignerEvent['data']>;
}

/** Call it in the transaction that stores the change. */
export async function insertEvents(queries: Queries, events: readonly NewEvent[]): Promise<void> {
  if (events.length === 0) return;
  await queries.query(
    `INSERT INTO event_outbox (type, address, subject, occurrence, data)
     SELECT * FROM json_to_recordset($1::json) AS e (type text, address text, subject uuid, occurrence text, data jsonb)`,
    [JSON.stringify(events)],
  );
}

/** Makes committed events readable, and returns whether more are waiting. */
export async function publishEvents(queries: Queries): Promise<boolean> {
  const [row] = await queries.query<{ count: number }>(`SELECT publish_events(${AT_ONCE}) AS count`);
  return row!.count === AT_ONCE;
}

/**
 * Deletes the events that have expired or exceed the size limit, except the newest, at which an idle reader's cursor
 * may point. Returns whether it deleted any.
 */
export async function pruneEvents(queries: Queries, maxBytes: number): Promise<boolean> {
  const deleted = await queries.query(
    `DELETE FROM events WHERE position < (
       SELECT max(position) FROM (SELECT position, published FROM events ORDER BY position LIMIT ${AT_ONCE}) AS oldest
       WHERE published < (extract(epoch FROM now() - interval '${RETENTION_DAYS} days') * 1e6)::bigint
         OR position <= (SELECT max(position) FROM events) - $1::bigint) RETURNING 1`,
    [Math.floor(maxBytes / EVENT_BYTES)],
  );
  return deleted.length > 0;
}

export interface Position {
  readonly position: number;
  /** Microseconds since 1970, or 0 for position 0, which precedes the first event. */
  readonly published: number;
}

export interface StoredEvent extends Position, NewEvent {
  /** Microseconds since 1970. */
  readonly micros: number;
}

export interface FeedHead {
  /** Changes with every restore. */
  readonly feed: string;
  readonly newest: number;
  /** By address. */
  readonly names: Record<string, string>;
  /** The private tokens that have, or had, a statement. */
  readonly privateTokens: readonly string[];
}

export async function readHead(queries: Queries): Promise<FeedHead> {
  const [head] = await queries.query<FeedHead>(
    `SELECT left(coalesce(feed, id), 8) AS feed, (SELECT coalesce(max(position), 0)::float8 FROM events) AS newest,
       (SELECT json_object_agg(address, name) FROM accounts) AS names,
       ARRAY(SELECT token FROM statement_scans WHERE tessera IS NOT NULL) AS "privateTokens" FROM database_identity`,
  );
  return head!;
}

export function eventsFrom(queries: Queries, position: number, limit: number): Promise<StoredEvent[]> {
  return queries.query(
    `SELECT e.position::float8, published::float8, round(date_part('epoch', at) * 1e6) AS micros, type, address, subject,
       occurrence, data FROM events e WHERE position >= $1 ORDER BY e.position LIMIT $2`,
    [position, limit],
  );
}

/** Absent fields are null. */
export type Terms = Partial<SignerEvent['data']> & {
  /** The unit that was recorded with a payment. */
  readonly unit?: Unit | null;
  /** Set for a private payment or request whose terms `spec.audit` does not record. */
  readonly isUnrecorded?: boolean;
};

/** Returns the terms of payments and approval requests by id. Events do not repeat them, so erasing them needs no change of events. */
export async function readTerms(queries: Queries, ids: readonly string[]): Promise<Map<string, Terms>> {
  if (ids.length === 0) return new Map();
  const rows = await queries.query<Terms & AuditActor & { expires: Date | null }>(
    `SELECT terms.* FROM unnest($1::uuid[]) AS wanted, LATERAL (
       SELECT transaction_id AS "transactionId", approval_id AS "approvalId", token, recipient, amount::text, reference,
         operation, unit, issuer, subject, NULL AS expires, NULL::jsonb AS totals, NULL AS contract,
         NULL AS "fileName", (SELECT true FROM approval_files f WHERE f.approval_id = payments.approval_id) AS "fileRow",
         nullif(private_args IS NOT NULL, false) AS private, recipient IS NULL AS "isUnrecorded"
       FROM payments LEFT JOIN (SELECT issuer, subject, private_args FROM transactions WHERE id = wanted
         UNION ALL SELECT issuer, subject, private_args FROM signed_transfers WHERE id = wanted LIMIT 1) AS sender ON true
       WHERE transaction_id = wanted
       UNION ALL SELECT NULL, id, token, recipient, amount::text, reference,
         CASE WHEN kind = 'mint' THEN kind END, NULL, issuer, subject, expires_at,
         (SELECT summary -> 'totals' FROM approval_files WHERE approval_id = id),
         (SELECT contract FROM approval_calls WHERE approval_id = id),
         (SELECT summary ->> 'name' FROM approval_files WHERE approval_id = id), NULL,
         nullif(private_args IS NOT NULL OR terms = 'erased', false), terms <> 'kept'
       FROM approval_requests WHERE id = wanted LIMIT 1) AS terms`,
    [ids],
  );
  return new Map(
    rows.map(({ issuer, subject, expires, ...terms }) => [
      terms.transactionId ?? terms.approvalId!,
      { ...terms, user: issuer === null ? undefined : { issuer, subject }, expiresAt: expires?.toISOString() },
    ]),
  );
}

/** These changes come from the resources, so no user requested them. */
const DECLARED: readonly ChangeKind[] = ['configuration', 'database'];

/** Returns the kind and the requester of changes by id. */
export async function readChangeTerms(queries: Queries, ids: readonly string[]): Promise<Map<string, Terms>> {
  if (ids.length === 0) return new Map();
  const sql = 'SELECT id, kind, issuer, subject FROM changes WHERE id = ANY ($1::uuid[])';
  const rows = await queries.query<AuditActor & { id: string; kind: ChangeKind }>(sql, [ids]);
  return new Map(
    rows.map(({ id, kind, ...user }) => [id, { changeKind: kind, user: DECLARED.includes(kind) ? undefined : user }]),
  );
}

/** Turns the triggers off for the rest of the transaction, or until `resumeEvents`. */
export async function suspendEvents(queries: Queries): Promise<void> {
  await queries.query("SET LOCAL quorum.loading = 'on'");
}

/** Makes all cursors invalid. */
export async function renewFeed(queries: Queries): Promise<void> {
  await queries.query('UPDATE database_identity SET feed = $1', [randomUUID()]);
}

/** Keeps the cursors of another database valid. Call it only if no event of that database can be missing. */
export async function continueFeed(queries: Queries, feed: string): Promise<void> {
  await queries.query('UPDATE database_identity SET feed = $1', [feed]);
}

/** Turns the triggers on again, and numbers new rows after the loaded ones. The schema may be from before the feed. */
export async function resumeEvents(queries: Queries): Promise<void> {
  await queries.query("SET LOCAL quorum.loading = 'off'");
  if ((await queries.query("SELECT WHERE to_regclass('event_outbox') IS NULL")).length > 0) return;
  await queries.query(
    "SELECT setval('event_outbox_n_seq', greatest((SELECT max(n) FROM event_outbox), (SELECT max(n) FROM event_checks)))",
  );
}
