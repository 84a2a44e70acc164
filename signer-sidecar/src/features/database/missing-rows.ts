/** SQL for the transactions that the chain has and a restored database lacks. */
import type { Queries } from '../../adapters/store/store.ts';

export interface MissingNonces {
  readonly address: string;
  /** The range of nonces from `first` up to (not including) `next` has `count` missing transactions. */
  readonly first: number;
  readonly next: number;
  readonly count: number;
  /** No missing transaction is in a later block. Null if some were pending. */
  readonly block: number | null;
}

/**
 * Lists each account with its lowest nonce that a later transaction may have taken, and that is not reported as missing
 * already. The nonce of an open or failed transaction is used again unless a higher one is mined.
 */
export function unsettledAccounts(queries: Queries): Promise<{ address: string; keyId: string; first: number }[]> {
  return queries.query(
    `SELECT a.address, key_id AS "keyId", greatest(m.next, least(coalesce(n.next, 0),
       (SELECT min(nonce) FROM transactions t WHERE t.address = a.address AND status IN ('signed', 'sent')),
       (SELECT min(nonce) FROM transactions t WHERE t.address = a.address AND status = 'failed' AND nonce > (
         SELECT coalesce(max(nonce), -1) FROM transactions WHERE address = a.address AND status = 'mined'))))::float8 AS first
     FROM accounts a LEFT JOIN nonces n USING (address) LEFT JOIN missing_nonces m USING (address) ORDER BY 1`,
  );
}

/** Lists the account's signed transactions with a nonce from `first` up to (not including) `next`, whatever their status. */
export function recordsBetween(
  queries: Queries,
  address: string,
  first: number,
  next: number,
): Promise<{ nonce: number; hash: string; mined: boolean }[]> {
  // One part per partial index.
  const parts = [
    "transactions WHERE status IN ('signed', 'sent', 'mined') AND",
    "transactions WHERE status IN ('failed', 'replaced') AND",
    'signed_transfers WHERE',
  ].map(
    (source) =>
      `SELECT nonce::float8 AS nonce, hash, status = 'mined' AS mined FROM ${source} address = $1 AND nonce >= $2 AND nonce < $3`,
  );
  return queries.query(parts.join(' UNION ALL '), [address, first, next]);
}

/** Extends the range of an earlier restore, whose transactions are still missing. */
export async function recordMissing(queries: Queries, missing: MissingNonces): Promise<void> {
  const { address, first, next, count, block } = missing;
  await queries.query(
    `INSERT INTO missing_nonces AS m (address, first, next, count, block) VALUES ($1, $2, $3, $4, $5)
     ON CONFLICT (address) DO UPDATE SET next = $3, count = m.count + $4, block = $5`,
    [address, first, next, count, block],
  );
}

export function readMissing(queries: Queries, addresses: readonly string[]): Promise<MissingNonces[]> {
  return queries.query(
    `SELECT address, first::float8 AS first, next::float8 AS next, count::float8 AS count, block::float8 AS block
     FROM missing_nonces WHERE address = ANY ($1::text[])`,
    [addresses],
  );
}

/** Returns those of the transaction hashes that the database has. */
export async function knownHashes(queries: Queries, hashes: readonly string[]): Promise<Set<string>> {
  const rows = await queries.query<{ hash: string }>(
    `SELECT hash FROM transactions WHERE hash = ANY ($1::text[])
     UNION ALL SELECT hash FROM signed_transfers WHERE hash = ANY ($1::text[])`,
    [hashes],
  );
  return new Set(rows.map(({ hash }) => hash));
}
