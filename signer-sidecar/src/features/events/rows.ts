/** SQL of the event feed. Most events are written by the triggers of migration 0032. */
import { hash, randomUUID } from 'node:crypto';
import type { EventType, SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import type { Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { MINT } from '../upgrades/older-rows.ts';

export const RETENTION_DAYS = 30;
const AT_ONCE = 5_000;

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

/** Deletes expired events but the newest, at which an idle reader's cursor may point. Returns whether it deleted any. */
export async function pruneEvents(queries: Queries): Promise<boolean> {
  const deleted = await queries.query(
    `DELETE FROM events WHERE position < (
       SELECT max(position) FROM (SELECT position, published FROM events ORDER BY position LIMIT ${AT_ONCE}) AS oldest
       WHERE published < (extract(epoch FROM now() - interval '${RETENTION_DAYS} days') * 1e6)::bigint) RETURNING 1`,
  );
  return deleted.length > 0;
}

export interface Position {
  readonly position: number;
  /** Microseconds since 1970, or 0 for position 0, which precedes the first event. */
  readonly published: number;
}

export interface StoredEvent extends Position, Omit<SignerEvent, 'cursor'> {
  /** The unit that was recorded with a payment. */
  readonly unit: Unit | undefined;
}

export interface FeedWindow {
  /** Changes with every restore. */
  readonly feed: string;
  /** The position of the oldest event, or 1. */
  readonly oldest: number;
  /** Of the event at the position that was asked for. */
  readonly published: number | null;
  /** The last event that was examined. */
  readonly last: Position | null;
  readonly events: StoredEvent[];
}

const USER = "json_build_object('issuer', issuer, 'subject', subject)";

/** The terms of a payment or request never change, so events do not repeat them. */
const TERMS = `CASE WHEN e.type LIKE 'payment.%' THEN (
    SELECT json_build_object('transactionId', transaction_id, 'token', token, 'recipient', recipient, 'amount', amount::text,
      'reference', reference, 'operation', operation, 'approvalId', approval_id, 'unit', unit, 'user', coalesce(
        (SELECT ${USER} FROM transactions WHERE id = e.subject), (SELECT ${USER} FROM signed_transfers WHERE id = e.subject)))
    FROM payments WHERE transaction_id = e.subject)
  WHEN e.type LIKE 'approval.%' THEN (
    SELECT json_build_object('approvalId', id, 'token', right(token, 42), 'recipient', recipient, 'amount', amount::text,
      'reference', reference, 'operation', CASE WHEN strpos(token, '${MINT}') > 0 THEN 'mint' END, 'user', ${USER},
      'expiresAt', to_char(expires_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'))
    FROM approvals WHERE id = e.subject) END`;

interface Row extends Position, NewEvent {
  readonly micros: number;
  readonly account: string;
  readonly terms: { unit?: Unit | null } | null;
}

/**
 * Examines `count` positions. One statement reads them and the cursor's event, so that no failover or pruning comes between.
 * @param after undefined for the start of the feed
 */
export async function readWindow(
  queries: Queries,
  after: number | undefined,
  count: number,
  types: readonly string[] | undefined,
): Promise<FeedWindow> {
  const [found] = await queries.query<Omit<FeedWindow, 'events'> & { events: Row[] | null }>(
    `SELECT coalesce(feed, id) AS feed, oldest::float8, (SELECT published::float8 FROM events WHERE position = after),
       (SELECT json_build_object('position', position, 'published', published) FROM events
        WHERE position <= after + $2 ORDER BY position DESC LIMIT 1) AS last,
       (SELECT json_agg(found) FROM (
          SELECT position, published, type, address, subject, occurrence, data, ${TERMS} AS terms,
            (extract(epoch FROM at) * 1e6)::bigint AS micros, (SELECT name FROM accounts WHERE address = e.address) AS account
          FROM events e WHERE position > after AND position <= after + $2 AND ($3::text[] IS NULL OR type = ANY ($3))
          ORDER BY position LIMIT $2) AS found) AS events
     FROM (SELECT * FROM database_identity LIMIT 1) AS identity, (SELECT coalesce(min(position), 1) AS oldest FROM events) AS kept,
       coalesce($1::bigint, oldest - 1) AS after`,
    [after ?? null, count, types ?? null],
  );
  return { ...found!, events: (found!.events ?? []).map(eventOf) };
}

function eventOf({ position, published, type, address, subject, occurrence, micros, ...row }: Row): StoredEvent {
  const { unit, ...terms } = row.terms ?? {};
  const data: Record<string, unknown> = { account: row.account, address };
  for (const [name, value] of Object.entries({ ...terms, ...row.data })) if (value !== null) data[name] = value;
  const digest = hash('sha256', JSON.stringify([type, address, subject, occurrence ?? [micros, row.data]]));
  return {
    position,
    published,
    id: `evt_${digest.slice(0, 32)}`,
    type,
    timestamp: new Date(micros / 1_000).toISOString(),
    data: data as SignerEvent['data'],
    unit: unit ?? undefined,
  };
}

/** Turns the triggers off for the rest of the transaction, or until `resumeEvents`. */
export async function suspendEvents(queries: Queries): Promise<void> {
  await queries.query("SET LOCAL quorum.loading = 'on'");
}

/** Makes all cursors invalid. */
export async function renewFeed(queries: Queries): Promise<void> {
  await queries.query('UPDATE database_identity SET feed = $1', [randomUUID()]);
}

/** @param feed that of the dump's database, if no event can be missing from the dump */
export async function resumeEvents(queries: Queries, feed: string | undefined): Promise<void> {
  await queries.query("SET LOCAL quorum.loading = 'off'");
  await queries.query('UPDATE database_identity SET feed = $1', [feed ?? null]);
  await queries.query(
    "SELECT setval('event_outbox_n_seq', greatest((SELECT max(n) FROM event_outbox), (SELECT max(n) FROM event_checks)))",
  );
}
