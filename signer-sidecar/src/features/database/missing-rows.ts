/** SQL for the transactions that the chain has and the database lacks. */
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

export function registeredAccounts(queries: Queries): Promise<{ address: string; keyId: string }[]> {
  return queries.query('SELECT address, key_id AS "keyId" FROM accounts ORDER BY 1');
}

export interface ComparisonScope {
  /** Where an account's first comparison begins. */
  readonly start: number;
  /** Includes the nonces of open and failed transactions, which are used again unless a higher one is mined. */
  readonly withOpen?: boolean;
  /** A further nonce to include. */
  readonly from?: number | undefined;
}

/** Returns the account's lowest nonce that must be compared with the chain, and that is not reported as missing already. */
export async function firstUncompared(
  queries: Queries,
  address: string,
  { start, withOpen, from }: ComparisonScope,
): Promise<number> {
  const open = `, (SELECT min(nonce) FROM transactions WHERE address = $1 AND status IN ('signed', 'sent')),
    (SELECT min(nonce) FROM transactions WHERE address = $1 AND status = 'failed' AND nonce > (
      SELECT coalesce(max(nonce), -1) FROM transactions WHERE address = $1 AND status = 'mined'))`;
  const [row] = await queries.query<{ first: number }>(
    `SELECT greatest((SELECT next FROM missing_nonces WHERE address = $1), least(
       coalesce((SELECT compared FROM nonces WHERE address = $1), $2), $3::bigint${withOpen ? open : ''}))::float8 AS first`,
    [address, start, from ?? null],
  );
  return row!.first;
}

/**
 * Lists the account's signatures with a nonce from `first` up to (not including) `next`, whatever their status.
 * A `trusted` one explains its nonce even if no node knows its hash.
 */
export function recordsBetween(
  queries: Queries,
  address: string,
  first: number,
  next: number,
): Promise<{ nonce: number; hash: string; trusted: boolean }[]> {
  // One part per partial index.
  const parts = [
    "status = 'mined' AS trusted FROM transactions WHERE status IN ('signed', 'sent', 'mined') AND",
    "false FROM transactions WHERE status IN ('failed', 'replaced') AND",
    "status = 'mined' FROM signed_transfers WHERE",
    'hash IS NULL FROM signed_nonces WHERE',
  ].map((source) => `SELECT nonce::float8 AS nonce, hash, ${source} address = $1 AND nonce >= $2 AND nonce < $3`);
  return queries.query(parts.join(' UNION ALL '), [address, first, next]);
}

/** Extends an earlier range, whose transactions are still missing. */
export async function recordMissing(queries: Queries, missing: MissingNonces): Promise<void> {
  const { address, first, next, count, block } = missing;
  await queries.query(
    `INSERT INTO missing_nonces AS m (address, first, next, count, block) VALUES ($1, $2, $3, $4, $5)
     ON CONFLICT (address) DO UPDATE SET first = least(m.first, $2), next = greatest(m.next, $3), count = m.count + $4,
       block = CASE WHEN $3 > m.next THEN $5 ELSE m.block END`,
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
     UNION ALL SELECT hash FROM signed_transfers WHERE hash = ANY ($1::text[])
     UNION ALL SELECT hash FROM signed_hashes WHERE hash = ANY ($1::text[])`,
    [hashes],
  );
  return new Set(rows.map(({ hash }) => hash));
}
