import type { Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import type { Payment } from '@quorum-operator/common/formats/audit/entry.ts';
import type { MinedTransaction } from '../../adapters/geth/receipts.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import type { Charge } from '../policies/spending-rows.ts';

export type TransactionStatus = 'signed' | 'sent' | 'mined' | 'failed' | 'replaced';

/** The outcome of a user's request being admitted. */
export interface TransactionRecord {
  policyVersion?: string | undefined;
  policy?: string | undefined;
  payment?: Payment | undefined;
  /** The unit of the payment's token, if a node supplied it. */
  unit?: Unit | undefined;
  /** Not stored in the row. After a failover, they are charged again with the restored transaction. */
  charges?: readonly Charge[] | undefined;
}

export interface NewTransaction extends TransactionRecord {
  id: string;
  address: string;
  nonce: number;
  purpose: 'request' | 'filler';
  requestHash: string;
  idempotencyKey?: string | undefined;
  /** Hex with 0x. */
  raw: string;
  hash: string;
  issuer: string;
  subject: string;
  /** The node whose gateway signed. */
  node: string;
  /** When the request was accepted, in RFC 3339. Absent for the signer's own transactions. */
  acceptedAt?: string | undefined;
  /** Absent for a public transaction. */
  privateSend?: PrivateSend | undefined;
}

export interface OpenTransaction {
  id: string;
  nonce: number;
  /** `sent` once a node has accepted it. */
  status: 'signed' | 'sent';
  purpose: 'request' | 'filler';
  /** The bytes to send, which are those of the cancellation if there is one. */
  raw: string;
  hash: string;
  privateSend?: PrivateSend | undefined;
  /** Seconds since the transaction was stored, and since a node last accepted it. */
  ageSeconds: number;
  sentSecondsAgo: number | undefined;
}

/**
 * `signed` or `sent`, for statements that name rows by id. Written this way, it does not match the partial index transactions_open. The
 * planner takes that index for empty and would scan all of it, with its dead entries, whose number grows with the table between vacuums.
 */
const UNFINISHED = "status NOT IN ('mined', 'failed', 'replaced')";

/** SQL: a transaction's status. Use it instead of the column wherever `signed` and `sent` differ (see `markAccepted`). */
export const STATUS = "CASE WHEN status = 'signed' AND sent_at IS NOT NULL THEN 'sent' ELSE status END";

/** Locks the account's row until the transaction ends and returns the next nonce, or `seed` for a new row. */
export async function lockNonce(queries: Queries, address: string, seed: number): Promise<number> {
  const read = () =>
    queries.query<{ next: string | number }>(
      'SELECT next FROM nonces WHERE address = $1 FOR UPDATE',
      [address],
      'nonces-lock',
    );
  let [row] = await read();
  if (row === undefined) {
    await queries.query('INSERT INTO nonces (address, next) VALUES ($1, $2) ON CONFLICT DO NOTHING', [address, seed]);
    [row] = await read();
  }
  return Number(row!.next);
}

export async function setNextNonce(queries: Queries, address: string, next: number): Promise<void> {
  await queries.query('UPDATE nonces SET next = $2 WHERE address = $1', [address, next], 'nonces-set');
}

/** SQL that inserts a JSON array of payments, each with its transaction's `id`. */
export const insertPayments = (json: string): string => `
  INSERT INTO payments (transaction_id, token, recipient, amount, reference, approval_id, approvers, operation, unit)
  SELECT * FROM json_to_recordset(${json}::json)
    AS p (id uuid, token text, recipient text, amount numeric, reference text, "approvalId" uuid, approvers jsonb,
      operation text, unit jsonb)`;

export async function insertTransactions(
  queries: Queries,
  rows: NewTransaction[],
  status: TransactionStatus = 'signed',
): Promise<void> {
  if (rows.length === 0) return;
  const column = <Name extends keyof NewTransaction>(name: Name) => rows.map((row) => row[name]);
  await queries.query(
    `WITH paid AS (${insertPayments('$16')})
     INSERT INTO transactions
       (id, address, nonce, status, purpose, request_hash, raw, hash, issuer, subject, node, accepted_at, private_args,
        idempotency_key, policy_version, policy)
     SELECT id, address, nonce, $14::text, purpose, request_hash, raw, hash, issuer, subject, node, accepted_at, private_args,
       idempotency_key, policy_version, policy
     FROM unnest($1::uuid[], $2::text[], $3::bigint[], $4::text[], $5::text[], $6::text[], $7::text[], $8::text[],
       $9::text[], $10::text[], $11::timestamptz[], $12::text[], $13::text[], $15::text[], $17::text[])
       AS new (id, address, nonce, purpose, request_hash, raw, hash, issuer, subject, node, accepted_at, private_args,
         idempotency_key, policy_version, policy)`,
    [
      column('id'),
      column('address'),
      column('nonce'),
      column('purpose'),
      column('requestHash'),
      column('raw'),
      column('hash'),
      column('issuer'),
      column('subject'),
      column('node'),
      rows.map((row) => row.acceptedAt ?? null),
      rows.map(({ privateSend }) => (privateSend === undefined ? null : JSON.stringify(privateSend))),
      rows.map(({ idempotencyKey }) => idempotencyKey ?? null),
      status,
      rows.map(({ policyVersion }) => policyVersion ?? null),
      JSON.stringify(
        rows.flatMap(({ id, payment, unit }) => (payment === undefined ? [] : [{ id, ...payment, unit }])),
      ),
      rows.map(({ policy }) => policy ?? null),
    ],
    'transactions-insert',
  );
}

/**
 * Records that a node accepted new transactions. The column `status` is in index predicates and stays `signed`, so that
 * Postgres updates no index. An older gateway resends such a transaction once if it is not mined soon.
 */
export async function markAccepted(queries: Queries, ids: string[]): Promise<void> {
  await queries.query(
    `UPDATE transactions SET sent_at = now() WHERE id = ANY($1::uuid[]) AND ${UNFINISHED}`,
    [ids],
    'transactions-accepted',
  );
}

/** Stores the state `sent` that a response reported before any node accepted the transaction. Later reads then agree. */
export async function markReported(queries: Queries, id: string): Promise<void> {
  await queries.query(`UPDATE transactions SET status = 'sent' WHERE id = $1 AND ${UNFINISHED} AND sent_at IS NULL`, [
    id,
  ]);
}

/** Records that a node accepted resent transactions. */
export async function markSent(queries: Queries, ids: string[]): Promise<void> {
  await queries.query(
    `UPDATE transactions SET status = 'sent', sent_at = now() WHERE id = ANY($1::uuid[]) AND ${UNFINISHED}`,
    [ids],
    'transactions-sent',
  );
}

/**
 * Marks unfinished transactions before the repair loop sends them. A `signed` row is always written, for the reason
 * given at `confirmStored`.
 * @returns the ids that are still unfinished
 */
export async function markFollowed(queries: Queries, ids: string[]): Promise<Set<string>> {
  if (ids.length === 0) return new Set();
  const rows = await queries.query<{ id: string }>(
    `WITH marked AS (
       UPDATE transactions SET followed = true
       WHERE id = ANY($1::uuid[]) AND ${UNFINISHED} AND (status <> 'sent' OR NOT followed) RETURNING id)
     SELECT id FROM marked UNION ALL
     SELECT id FROM transactions WHERE id = ANY($1::uuid[]) AND followed AND ${UNFINISHED} AND status <> 'signed'`,
    [ids],
  );
  return new Set(rows.map(({ id }) => id));
}

/**
 * Rewrites a row to confirm that it is replicated. A row can be visible although its commit never reached the
 * synchronous standby, for example after a cancelled wait. A write waits for the standby, and so for every earlier
 * commit.
 * @returns false when the row is gone
 */
export async function confirmStored(queries: Queries, id: string): Promise<boolean> {
  return (await queries.query('UPDATE transactions SET status = status WHERE id = $1 RETURNING id', [id])).length > 0;
}

/**
 * Marks transactions as mined, and as sent if that was not yet recorded. Of two abandoned transactions with identical
 * bytes, only one is marked. An abandoned transaction gets its idempotency key back unless the key was reused.
 * private-outcomes.ts sets the status of a private transaction, because the queried node may not be a party.
 */
export async function markMined(
  queries: Queries,
  mined: (Pick<MinedTransaction, 'id'> & Partial<MinedTransaction>)[],
): Promise<void> {
  if (mined.length === 0) return;
  await queries.query(
    `WITH mined AS (
     UPDATE transactions SET status = 'mined', block_number = found.block_number, replaced_by = NULL,
       hash = coalesce(found.hash, transactions.hash), earlier_hashes = CASE WHEN transactions.hash <> found.hash
         THEN array_append(array_remove(earlier_hashes, found.hash), transactions.hash) ELSE earlier_hashes END,
       receipt_status = CASE WHEN private_args IS NULL THEN found.receipt_status ELSE private_status END,
       gas_used = found.gas_used, error = NULL, sent_at = coalesce(transactions.sent_at, now()),
       ended_at = CASE WHEN status = 'mined' THEN ended_at ELSE now() END
     FROM unnest($1::uuid[], $2::bigint[], $3::smallint[], $4::bigint[], $5::text[])
       AS found (id, block_number, receipt_status, gas_used, hash)
     WHERE transactions.id = found.id AND (transactions.status IN ('signed', 'sent', 'mined') OR NOT EXISTS (
       SELECT 1 FROM transactions AS t
       WHERE t.address = transactions.address AND t.nonce = transactions.nonce AND t.status IN ('signed', 'sent', 'mined')))
     RETURNING transactions.id, issuer, subject, idempotency_key, request_hash)
     INSERT INTO idempotency_keys (issuer, subject, key, request_hash, transaction_id)
     SELECT issuer, subject, idempotency_key, request_hash, id FROM mined WHERE idempotency_key IS NOT NULL ON CONFLICT DO NOTHING`,
    [
      mined.map(({ id }) => id),
      mined.map(({ blockNumber }) => blockNumber ?? null),
      mined.map(({ receiptStatus }) => receiptStatus ?? null),
      mined.map(({ gasUsed }) => gasUsed ?? null),
      mined.map(({ hash }) => hash ?? null),
    ],
  );
}

/**
 * Lists transactions recorded as mined although their nonces are unused on the chain.
 * @param from the lowest unused nonce on the chain
 * @param seconds minimum time since they were mined, because another gateway's node may be a few blocks ahead
 */
export async function minedBeyond(
  queries: Queries,
  address: string,
  from: number,
  seconds: number,
  limit: number,
): Promise<{ id: string; hash: string }[]> {
  return queries.query(
    `SELECT id, hash FROM transactions WHERE address = $1 AND nonce >= $2 AND status = 'mined'
       AND coalesce(ended_at, created_at) < now() - make_interval(secs => $3) ORDER BY nonce LIMIT $4`,
    [address, from, seconds, limit],
  );
}

/** Reopens transactions whose blocks are gone. They are resent as if a pool had dropped them. */
export async function reopen(queries: Queries, ids: string[]): Promise<void> {
  await queries.query(
    `WITH forgotten AS (DELETE FROM payment_outcomes WHERE transaction_id = ANY($1::uuid[]))
     UPDATE transactions SET status = 'sent', block_number = NULL, receipt_status = NULL, private_status = NULL,
       gas_used = NULL, ended_at = NULL, replaced_by = NULL
     WHERE id = ANY($1::uuid[]) AND status = 'mined'`,
    [ids],
  );
}

/**
 * Closes a transaction that will not be mined, and frees its idempotency key.
 * @param isAlone close it only if its request was the sole sender (`followed` is false)
 */
export async function endTransaction(
  queries: Queries,
  id: string,
  status: 'failed' | 'replaced',
  error: string,
  isAlone = false,
): Promise<boolean> {
  const ended = await queries.query(
    `WITH ended AS (
       UPDATE transactions SET status = $2, error = $3, ended_at = now()
       WHERE id = $1 AND ${UNFINISHED} ${isAlone ? 'AND NOT followed' : ''}
       RETURNING id, issuer, subject, idempotency_key),
     freed AS (
       DELETE FROM idempotency_keys AS k USING ended AS e
       WHERE k.issuer = e.issuer AND k.subject = e.subject AND k.key = e.idempotency_key AND k.transaction_id = e.id)
     SELECT id FROM ended`,
    [id, status, error.slice(0, 500)],
  );
  return ended.length > 0;
}

/**
 * Lists transactions that failed in the last hour and whose nonces the chain has since used, but not for another stored
 * transaction. `followed` ones come first, because those that were refused outright are not in a block.
 */
export async function failedBelow(
  queries: Queries,
  address: string,
  latest: number,
): Promise<{ id: string; nonce: string | number; hash: string }[]> {
  return queries.query(
    `SELECT id, nonce, hash FROM (
     SELECT DISTINCT ON (nonce, hash) id, nonce, hash, followed FROM transactions AS f
     WHERE address = $1 AND status = 'failed' AND ended_at > now() - interval '1 hour' AND nonce < $2 AND NOT EXISTS (
       SELECT 1 FROM transactions AS t WHERE t.address = f.address AND t.nonce = f.nonce AND t.status IN ('signed', 'sent', 'mined'))
     ORDER BY nonce DESC, hash, ended_at DESC) AS failed ORDER BY followed DESC, nonce DESC LIMIT 64`,
    [address, latest],
  );
}

/** Lists the account's unmined transactions in nonce order, with the next nonce from the same snapshot. */
export async function openTransactions(
  queries: Queries,
  address: string,
  limit: number,
): Promise<{ next: number | undefined; open: OpenTransaction[] }> {
  const rows = await queries.query<Record<string, unknown>>(
    `SELECT n.next, t.id, t.nonce, t.purpose, t.hash, coalesce(t.cancellation, t.raw) AS raw,
       CASE WHEN t.cancellation IS NULL THEN t.private_args END AS private_args,
       extract(epoch FROM now() - t.created_at) AS age, extract(epoch FROM now() - t.sent_at) AS sent
     FROM nonces n LEFT JOIN transactions t ON t.address = n.address AND t.status IN ('signed', 'sent')
     WHERE n.address = $1 ORDER BY t.nonce LIMIT $2`,
    [address, limit],
  );
  const open = rows.flatMap((row) =>
    row.id === null
      ? []
      : [
          {
            id: row.id as string,
            nonce: Number(row.nonce),
            status: row.sent === null ? ('signed' as const) : ('sent' as const),
            purpose: row.purpose as 'request' | 'filler',
            raw: row.raw as string,
            hash: row.hash as string,
            privateSend: readPrivateSend(row.private_args),
            ageSeconds: Number(row.age),
            sentSecondsAgo: row.sent === null ? undefined : Number(row.sent),
          },
        ],
  );
  return { next: rows[0] === undefined ? undefined : Number(rows[0].next), open };
}

/** Counts the nonces in [`from`, `to`) that have a stored transaction of any status. */
export async function countKnown(queries: Queries, address: string, from: number, to: number): Promise<number> {
  const [row] = await queries.query<{ count: string | number }>(
    `SELECT count(DISTINCT nonce) AS count FROM (
       SELECT nonce FROM transactions WHERE address = $1 AND nonce >= $2 AND nonce < $3 AND status IN ('signed', 'sent', 'mined')
       UNION ALL
       SELECT nonce FROM transactions WHERE address = $1 AND nonce >= $2 AND nonce < $3 AND status IN ('failed', 'replaced')
     ) AS known`,
    [address, from, to],
  );
  return Number(row?.count ?? 0);
}

/**
 * Returns the nonce after the highest used one, and at least `from`.
 * @param withGivenUp also skip the nonces of abandoned requests that a node may still have. The repair loop fills
 * those.
 */
export async function nonceAfterUsed(
  queries: Queries,
  address: string,
  from: number,
  withGivenUp: boolean,
): Promise<number> {
  const [row] = await queries.query<{ next: string | number | null }>(
    `SELECT max(nonce) + 1 AS next FROM (
       SELECT nonce FROM transactions WHERE address = $1 AND nonce >= $2 AND status IN ('signed', 'sent', 'mined')
       UNION ALL
       SELECT nonce FROM transactions WHERE address = $1 AND nonce >= $2 AND status IN ('failed', 'replaced')
         AND (status = 'replaced' OR ($3 AND followed AND purpose = 'request'))) AS used`,
    [address, from, withGivenUp],
  );
  return Math.max(Number(row?.next ?? 0), from);
}

/** Lists the nonces in [`from`, `to`) that have no live transaction. */
export async function missingNonces(queries: Queries, address: string, from: number, to: number): Promise<number[]> {
  if (from >= to) return [];
  const rows = await queries.query<{ nonce: string | number }>(
    `SELECT g AS nonce FROM generate_series($2::bigint, $3::bigint) AS g
     WHERE NOT EXISTS (SELECT 1 FROM transactions t
       WHERE t.address = $1 AND t.nonce = g AND t.status IN ('signed', 'sent', 'mined')) ORDER BY g LIMIT 64`,
    [address, from, to - 1],
  );
  return rows.map((row) => Number(row.nonce));
}

export function readPrivateSend(column: unknown): PrivateSend | undefined {
  return typeof column === 'string' ? (JSON.parse(column) as PrivateSend) : undefined;
}
