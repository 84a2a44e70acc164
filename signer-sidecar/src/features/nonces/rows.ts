import type { Queries, Store } from '../../adapters/store/store.ts';
import type { Account } from '../accounts/accounts.ts';
import { endTransaction } from '../transactions/rows.ts';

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

export async function readNextNonce(queries: Queries, address: string): Promise<number | undefined> {
  const [row] = await queries.query<{ next: string | number }>('SELECT next FROM nonces WHERE address = $1', [address]);
  return row && Number(row.next);
}

/** Makes the nonces from `free` on available again. */
export async function lowerNextNonce(queries: Queries, address: string, free: number): Promise<void> {
  const sql = 'UPDATE nonces SET next = $2, compared = least(compared, $2) WHERE address = $1 AND next > $2';
  await queries.query(sql, [address, free]);
}

export async function setCompared(queries: Queries, address: string, compared: number): Promise<void> {
  const sql = 'UPDATE nonces SET compared = $2 WHERE address = $1 AND compared IS DISTINCT FROM $2';
  await queries.query(sql, [address, compared]);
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
       WHERE t.address = $1 AND t.nonce = g AND t.status IN ('signed', 'sent', 'mined') OFFSET 0) ORDER BY g LIMIT 64`,
    [address, from, to - 1],
  );
  return rows.map((row) => Number(row.nonce));
}

/**
 * Marks a refused transaction as failed, and releases the trailing nonces that no live transaction uses. A gap before a
 * live transaction is left to the repair loop, which fills it with a zero-value transfer to the account itself.
 * @param floor the lowest unused nonce on the chain
 * @param isAlone act only if the request was the sole sender, since a node may have accepted another sender's copy
 * @returns false if this call did not close the transaction
 */
export async function releaseNonce(
  store: Store,
  account: Account,
  refused: { id: string; nonce: number },
  floor: number,
  reason: string,
  isAlone = false,
): Promise<boolean> {
  return store.transaction(async (queries) => {
    await lockNonce(queries, account.address, floor);
    if (!(await endTransaction(queries, refused.id, 'failed', reason, isAlone))) return false;
    await lowerNextNonce(queries, account.address, await nonceAfterUsed(queries, account.address, floor, isAlone));
    return true;
  });
}
