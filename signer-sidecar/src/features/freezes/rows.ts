import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import { inLineage, readLineage } from '../accounts/lineages.ts';

export interface Freeze {
  /** RFC 3339. */
  readonly since: string;
  readonly by: AuditActor;
  readonly reason?: string | undefined;
  /** Number of the account's transactions that a restored database lacks. */
  readonly missingTransactions?: number | undefined;
}

type FreezeRow = AuditActor & { address: string; reason: string | null; created_at: Date; missing: number | null };

/** By address. The earliest freeze of any key applies to all keys of its account. */
export async function readFreezes(queries: Queries): Promise<Map<string, Freeze>> {
  const rows = await queries.query<FreezeRow>(
    `SELECT unnest(coalesce(a.lineage, ARRAY[a.address])) AS address, issuer, subject, reason, f.created_at,
       (SELECT sum(count) FROM missing_nonces m WHERE m.address = ANY (coalesce(a.lineage, ARRAY[a.address])))::float8 AS missing
     FROM freezes f JOIN accounts a ON a.address = f.address ORDER BY f.created_at DESC`,
    [],
    'freezes-read',
  );
  return new Map(
    rows.map(({ address, issuer, subject, reason, created_at: since, missing }) => [
      address,
      {
        since: since.toISOString(),
        by: { issuer, subject },
        reason: reason ?? undefined,
        missingTransactions: missing ?? undefined,
      },
    ]),
  );
}

/**
 * Writes a row for each key of the account, because an older gateway reads only the row of its own key.
 * @returns false if all keys were already frozen
 */
export async function insertFreeze(
  queries: Queries,
  address: string,
  { issuer, subject }: AuditActor,
  reason: string | undefined,
): Promise<boolean> {
  const inserted = await queries.query(
    `INSERT INTO freezes (address, issuer, subject, reason) SELECT unnest($1::text[]), $2, $3, $4
     ON CONFLICT DO NOTHING RETURNING 1`,
    [await readLineage(queries, address), issuer, subject, reason ?? null],
  );
  return inserted.length > 0;
}

/** @returns false if the account was not frozen */
export async function deleteFreeze(queries: Queries, address: string): Promise<boolean> {
  const deleted = await queries.query(`DELETE FROM freezes WHERE ${inLineage('address', '$1')} RETURNING 1`, [address]);
  return deleted.length > 0;
}

/**
 * Waits for the batch that holds the account's lock. An account's first batch has not committed its row in `nonces`
 * yet, but holds a lock on `accounts` through the foreign key.
 */
export async function awaitAccountLock(store: Store, address: string): Promise<void> {
  for (const key of await readLineage(store, address)) {
    const locked = await store.query('SELECT 1 FROM nonces WHERE address = $1 FOR UPDATE', [key]);
    if (locked.length === 0) await store.query('SELECT 1 FROM accounts WHERE address = $1 FOR UPDATE', [key]);
  }
}
