import type { Queries } from '../../adapters/store/store.ts';
import { IS_UNCHECKED, SERVER, STORAGE } from '../../adapters/store/writable.ts';
import { addSpending } from '../policies/spending-rows.ts';
import { insertTransactions, type NewTransaction } from '../transactions/rows.ts';
import { countKnown, lockNonce } from './rows.ts';

/** Number of an account's latest nonces that are searched for lost ones. */
const LATEST_NONCES = 50_000;
/** Renewal interval of a gateway's row, in seconds. A row expires after six intervals. */
const RENEW_SECONDS = 20;

export interface CheckIn {
  readonly server: string;
  /** Whether the gateway's row is missing or due for renewal. */
  readonly due: boolean;
  /** Whether any gateway has not yet checked this server. */
  readonly unchecked: boolean;
}

export async function readCheckIn(queries: Queries, name: string): Promise<CheckIn> {
  const [row] = await queries.query<CheckIn>(
    `SELECT ${SERVER} AS server, ${IS_UNCHECKED} AS unchecked, NOT EXISTS (
       SELECT 1 FROM gateways WHERE name = $1 AND seen_at > now() - make_interval(secs => ${RENEW_SECONDS})) AS due`,
    [name],
    'check-in-read',
  );
  return row!;
}

/** Records that the gateway has nothing more to restore on `server`, and removes those that stopped renewing their rows there. */
export async function checkIn(queries: Queries, name: string, server: string): Promise<void> {
  await queries.query(
    `INSERT INTO gateways AS g (name, server) VALUES ($1, $2) ON CONFLICT (name) DO UPDATE
     SET server = $2, seen_at = now(), checked_at = CASE WHEN g.server = $2 THEN g.checked_at ELSE now() END`,
    [name, server],
  );
  await queries.query(
    `DELETE FROM gateways WHERE server = ${SERVER} AND seen_at < now() - make_interval(secs => ${RENEW_SECONDS * 6})`,
  );
}

/** Removes and returns the gateways that have not checked this server `seconds` after the first one did. */
export async function dropUnchecked(queries: Queries, seconds: number): Promise<string[]> {
  const rows = await queries.query<{ name: string }>(
    `DELETE FROM gateways WHERE server <> ${SERVER}
       AND (SELECT min(checked_at) FROM gateways WHERE server = ${SERVER}) < now() - make_interval(secs => $1) RETURNING name`,
    [seconds],
  );
  return rows.map(({ name }) => name);
}

/** Lists each account with the first nonce that this database recorded for it. */
export async function firstNonces(queries: Queries): Promise<{ address: string; first: number }[]> {
  return queries.query(
    `SELECT address, coalesce((SELECT min(nonce) FROM transactions t
       WHERE t.address = accounts.address AND status IN ('signed', 'sent', 'mined')), next, 0)::float8 AS first
     FROM accounts LEFT JOIN nonces USING (address)`,
  );
}

/** Whether one of the latest nonces from `first` up to (not including) `used` has no transaction here. */
export async function hasNonceGaps(queries: Queries, address: string, first: number, used: number): Promise<boolean> {
  const from = Math.max(first, used - LATEST_NONCES);
  return (await countKnown(queries, address, from, used)) < used - from;
}

/** Whether a gateway has renewed its row in the last two intervals. Works on the schema of any release. */
export async function hasRunningGateway(queries: Queries): Promise<boolean> {
  if ((await queries.query("SELECT WHERE to_regclass('gateways') IS NOT NULL")).length === 0) return false;
  const running = `SELECT FROM gateways WHERE seen_at > now() - make_interval(secs => ${RENEW_SECONDS * 2})`;
  return (await queries.query(running)).length > 0;
}

export async function checkOut(queries: Queries, name: string): Promise<void> {
  await queries.query('DELETE FROM gateways WHERE name = $1', [name]);
}

export interface NonceRow {
  readonly next: number;
  /** Every lower nonce is explained by the records, or reported as missing. Null until the first comparison. */
  readonly compared: number | null;
  readonly server: string;
  /** See `STORAGE`. Unlike `server`, it also changes with a restore into the running server. */
  readonly storage: string;
  /** Whether a gateway has yet to check the server. */
  readonly unchecked: boolean;
}

const NONCE_ROW = `SELECT next::float8 AS next, compared::float8 AS compared, ${SERVER} AS server,
  ${STORAGE} AS storage, ${IS_UNCHECKED} AS unchecked FROM nonces WHERE address = $1`;

export async function readNonceRow(queries: Queries, address: string): Promise<NonceRow | undefined> {
  return (await queries.query<NonceRow>(NONCE_ROW, [address], 'nonces-read-on-server'))[0];
}

/** Like `lockNonce`, but returns the whole row. */
export async function lockNonceOnServer(queries: Queries, address: string, seed: number): Promise<NonceRow> {
  const [row] = await queries.query<NonceRow>(`${NONCE_ROW} FOR UPDATE`, [address], 'nonces-lock-on-server');
  if (row !== undefined) return row;
  await lockNonce(queries, address, seed);
  return lockNonceOnServer(queries, address, seed);
}

export async function missingTransactions(queries: Queries, ids: string[]): Promise<Set<string>> {
  const rows = await queries.query<{ id: string }>(
    'SELECT id FROM unnest($1::uuid[]) AS wanted (id) WHERE NOT EXISTS (SELECT 1 FROM transactions t WHERE t.id = wanted.id)',
    [ids],
  );
  return new Set(rows.map(({ id }) => id));
}

/**
 * Stores a lost transaction again, with its idempotency key, nonce, reference and charges. Call it in a database transaction.
 * @param atNode whether a node has the transaction. If not, or if its nonce was reallocated, it is stored as failed: it
 * is not sent, and a repeated request waits until a block decides its nonce.
 */
export async function restoreTransaction(queries: Queries, row: NewTransaction, atNode: boolean): Promise<void> {
  const { id, address, nonce, issuer, subject, idempotencyKey, requestHash } = row;
  await lockNonce(queries, address, nonce);
  if ((await missingTransactions(queries, [id])).size === 0) return;
  const rivals = await queries.query(
    "SELECT 1 FROM transactions WHERE address = $1 AND nonce = $2 AND status IN ('signed', 'sent', 'mined')",
    [address, nonce],
  );
  const isLive = atNode && rivals.length === 0;
  await insertTransactions(queries, [row], isLive ? 'sent' : 'failed');
  await addSpending(queries, address, row.charges ?? []);
  await queries.query(
    `UPDATE transactions SET followed = true, ended_at = CASE WHEN status = 'failed' THEN now() END,
       error = CASE WHEN status = 'failed' THEN 'the transaction was lost in a database failover' END WHERE id = $1`,
    [id],
  );
  await queries.query('UPDATE nonces SET next = greatest(next, $2) WHERE address = $1', [address, nonce + 1]);
  if (idempotencyKey === undefined) return;
  await queries.query(
    `INSERT INTO idempotency_keys (issuer, subject, key, request_hash, transaction_id) VALUES ($1, $2, $3, $4, $5)
     ON CONFLICT (issuer, subject, key) DO UPDATE SET request_hash = $4, transaction_id = $5 WHERE $6`,
    [issuer, subject, idempotencyKey, requestHash, id, isLive],
  );
}
