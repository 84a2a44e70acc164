import type { Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import type { Payment } from '@quorum-operator/common/formats/audit/entry.ts';
import type { MinedTransaction } from '../../adapters/geth/receipts.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import { readPrivateSend } from '../../base/private-args.ts';
import { OWN_ISSUER } from '../audit/entry.ts';
import { insertPaidPayees } from '../payees/history-rows.ts';
import type { Charge } from '../policies/spending-rows.ts';

export type TransactionStatus = 'signed' | 'sent' | 'mined' | 'failed' | 'replaced';

/** The outcome of a user's request being admitted. */
export interface TransactionRecord {
  policyVersion?: string | undefined;
  policy?: string | undefined;
  payment?: Payment | undefined;
  /** The address of a named payee, if `payment` leaves out its recipient. */
  payee?: string | undefined;
  /** Set for a call that was signed for an approval request. */
  approvedCall?: TransactionIntent['approval'];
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

export interface StoredTransaction {
  id: string;
  nonce: number;
  raw: string;
  hash: string;
  privateSend?: PrivateSend | undefined;
  /** False if an earlier request with the same idempotency key created the transaction. */
  fresh: boolean;
  /** When the database let its request send it, in milliseconds of performance.now(). If absent, only the repair loop may. */
  releasedAt?: number | undefined;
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
  /** Whether the bytes move nothing: a filler, an anchor or a cancellation. */
  isEmpty: boolean;
  /** Seconds since the transaction was stored, and since a node last accepted it. */
  ageSeconds: number;
  sentSecondsAgo: number | undefined;
}

/**
 * `signed` or `sent`, for statements that name rows by id. Written this way, it does not match the partial index transactions_open. The
 * planner takes that index for empty and would scan all of it, with its dead entries, whose number grows with the table between vacuums.
 */
export const UNFINISHED = "status NOT IN ('mined', 'failed', 'replaced')";

/** SQL: a transaction's status. Use it instead of the column wherever `signed` and `sent` differ (see `markAccepted`). */
export const STATUS = "CASE WHEN status = 'signed' AND sent_at IS NOT NULL THEN 'sent' ELSE status END";

/** SQL: the unmined transaction `t` is held (see nonces/held-rows.ts). */
export const IS_HELD = '(SELECT t.nonce >= held_from FROM nonces n WHERE n.address = t.address) IS TRUE';

/** SQL that inserts a JSON array of payments, each with its transaction's `id`. */
export const insertPayments = (json: string): string => `
  INSERT INTO payments (transaction_id, token, recipient, amount, reference, approval_id, approvers, operation, unit)
  SELECT * FROM json_to_recordset(${json}::json)
    AS p (id uuid, token text, recipient text, amount numeric, reference text, "approvalId" uuid, approvers jsonb,
      operation text, unit jsonb)`;

/** SQL: a column of `payments` that `approved_calls` has for a call. It needs the tables `t` and `p`. */
export const ofApproval = (column: 'approval_id' | 'approvers'): string =>
  `coalesce(p.${column}, (SELECT c.${column} FROM approved_calls c WHERE c.transaction_id = t.id))`;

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
  await insertPaidPayees(queries, rows);
  for (const { id, approvedCall } of rows) {
    if (approvedCall === undefined) continue;
    const approvers = JSON.stringify(approvedCall.approvers.map(({ issuer, subject }) => ({ issuer, subject })));
    await queries.query('INSERT INTO approved_calls VALUES ($1, $2, $3::text::jsonb)', [
      id,
      approvedCall.id,
      approvers,
    ]);
  }
}

/**
 * Records that a node accepted new transactions. The column `status` is in index predicates and stays `signed`, so that
 * Postgres updates no index.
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
 * @param doubt see `markInDoubt`
 */
export async function markMined(
  queries: Queries,
  mined: (Pick<MinedTransaction, 'id'> & Partial<MinedTransaction>)[],
  doubt?: { by: string; reason: string },
): Promise<void> {
  if (mined.length === 0) return;
  await queries.query(
    `WITH mined AS (
     UPDATE transactions SET status = 'mined', block_number = found.block_number, replaced_by = $6,
       hash = coalesce(found.hash, transactions.hash), earlier_hashes = CASE WHEN transactions.hash <> found.hash
         THEN array_append(array_remove(earlier_hashes, found.hash), transactions.hash) ELSE earlier_hashes END,
       receipt_status = CASE WHEN private_args IS NULL THEN found.receipt_status ELSE private_status END,
       gas_used = found.gas_used, error = $7, sent_at = coalesce(transactions.sent_at, now()),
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
      doubt?.by ?? null,
      doubt?.reason ?? null,
    ],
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

/** The `error` of a held transaction that was cancelled. */
export const CANCELLED = 'it was cancelled while the signer held it';

/** Repeats a held transaction's cancellation that a failover lost. The proof is lost too, so it counts as abandoned. */
export async function cancelAgain(queries: Queries, id: string): Promise<void> {
  if (await endTransaction(queries, id, 'failed', CANCELLED))
    await queries.query('UPDATE transactions SET followed = true WHERE id = $1', [id]);
}

/** Records signatures that have no row of their own, so that their debits and their nonce are explained. */
export async function insertSignedHashes(
  queries: Queries,
  { address, nonce }: { address: string; nonce: number },
  hashes: readonly string[],
  transactionId?: string,
): Promise<void> {
  await queries.query(
    `WITH signed AS (INSERT INTO signed_hashes SELECT unnest($1::text[]), $2::uuid ON CONFLICT DO NOTHING RETURNING hash)
     INSERT INTO signed_nonces SELECT $3, $4, hash FROM signed`,
    [hashes, transactionId ?? null, address, nonce],
  );
}

/** Lists the account's unmined transactions in nonce order, with the next nonce and the first held one from the same snapshot. */
export async function openTransactions(
  queries: Queries,
  address: string,
  limit: number,
  fromNonce = 0,
): Promise<{ next: number | undefined; heldFrom: number | undefined; open: OpenTransaction[] }> {
  const rows = await queries.query<Record<string, unknown>>(
    `SELECT n.next, CASE WHEN n.held_from < n.next THEN n.held_from::float8 END AS held_from,
       t.purpose = 'filler' OR t.issuer = '${OWN_ISSUER}' OR t.cancellation IS NOT NULL AS empty, t.id, t.nonce, t.purpose, t.hash, coalesce(t.cancellation, t.raw) AS raw,
       CASE WHEN t.cancellation IS NULL THEN t.private_args END AS private_args,
       extract(epoch FROM now() - t.created_at) AS age, extract(epoch FROM now() - t.sent_at) AS sent
     FROM nonces n LEFT JOIN transactions t ON t.address = n.address AND t.status IN ('signed', 'sent')
       AND t.nonce >= $3
     WHERE n.address = $1 ORDER BY t.nonce LIMIT $2`,
    [address, limit, fromNonce],
    'transactions-open',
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
            isEmpty: row.empty as boolean,
            ageSeconds: Number(row.age),
            sentSecondsAgo: row.sent === null ? undefined : Number(row.sent),
          },
        ],
  );
  const heldFrom = (rows[0]?.held_from ?? undefined) as number | undefined;
  return { next: rows[0] === undefined ? undefined : Number(rows[0].next), heldFrom, open };
}

/**
 * SQL: transaction `t` is in a block or may get there. A node may still have an abandoned transaction until a block
 * decides its nonce, unless the next transaction takes that nonce.
 * @param nonce SQL for the next transaction's nonce. Null stands for the account's next nonce.
 */
export const mayBeMined = (nonce = 'NULL'): string => `(t.status IN ('signed', 'sent', 'mined') OR (
  t.status = 'failed' AND t.followed AND t.created_at > now() - interval '7 days'
  AND t.nonce < coalesce(${nonce}, (SELECT next FROM nonces n WHERE n.address = t.address))
  AND NOT EXISTS (SELECT 1 FROM transactions m WHERE m.address = t.address AND m.nonce = t.nonce AND m.status = 'mined')))`;

export interface StoredRow {
  id: string;
  nonce: string | number;
  raw: string;
  hash: string;
  private_args: string | null;
}

export function storedEarlier({ id, nonce, raw, hash, private_args: args }: StoredRow): StoredTransaction {
  return { id, nonce: Number(nonce), raw, hash, privateSend: readPrivateSend(args), fresh: false };
}
