import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import { SERVER } from '../../adapters/store/writable.ts';
import type { CheckedQueries } from '../../base/quorum-check.ts';
import type { Account } from '../accounts/accounts.ts';
import { inLineage, readLineage } from '../accounts/lineages.ts';

export interface Freeze {
  /** RFC 3339. */
  readonly since: string;
  readonly by: AuditActor;
  readonly reason?: string | undefined;
  /** Number of the account's transactions that the database lacks. */
  readonly missingTransactions?: number | undefined;
  /** Set by `withLaterFreezes`, if there are any. */
  readonly later?: Freeze[] | undefined;
}

type FreezeRow = AuditActor & { address: string; reason: string | null; created_at: Date; missing: number | null };

const MAX_LATER_PER_USER = 5;

const freezeOf = ({ issuer, subject, reason, created_at: since, missing }: FreezeRow): Freeze => ({
  since: since.toISOString(),
  by: { issuer, subject },
  reason: reason ?? undefined,
  missingTransactions: missing ?? undefined,
});

/** By address. The earliest freeze of any key applies to all keys of its account. */
export async function readFreezes(queries: Queries): Promise<Map<string, Freeze>> {
  return (await readFreezesOnServer(queries)).frozen;
}

/** Like `readFreezes`, but also returns the identity of the server that has them. */
export async function readFreezesOnServer(queries: Queries): Promise<{ frozen: Map<string, Freeze>; server: string }> {
  const rows = await queries.query<FreezeRow & { server: string }>(
    `SELECT ${SERVER} AS server, f.* FROM (SELECT) AS always LEFT JOIN (
     SELECT unnest(coalesce(a.lineage, ARRAY[a.address])) AS address, issuer, subject, reason, f.created_at,
       (SELECT sum(count) FROM missing_nonces m WHERE m.address = ANY (coalesce(a.lineage, ARRAY[a.address])))::float8 AS missing
     FROM freezes f JOIN accounts a ON a.address = f.address) AS f ON true ORDER BY f.created_at DESC`,
    [],
    'freezes-read',
  );
  const frozen = new Map(rows.flatMap((row) => (row.address === null ? [] : [[row.address, freezeOf(row)] as const])));
  return { frozen, server: rows[0]!.server };
}

/**
 * Writes a row for each key of the account, so that a freeze through another key conflicts with this one. An
 * existing row is written again, so that an unfreeze that a failover lost cannot be restored over this freeze.
 * @returns false if all keys were already frozen
 */
export async function insertFreeze(
  queries: Queries,
  address: string,
  { issuer, subject }: AuditActor,
  reason: string | undefined,
): Promise<boolean> {
  const rows = await queries.query<{ isNew: boolean }>(
    `INSERT INTO freezes (address, issuer, subject, reason) SELECT unnest($1::text[]), $2, $3, $4
     ON CONFLICT (address) DO UPDATE SET reason = freezes.reason RETURNING xmax = 0 AS "isNew"`,
    [await readLineage(queries, address), issuer, subject, reason ?? null],
  );
  return rows.some(({ isNew }) => isNew);
}

/**
 * Records a further freeze of a frozen account, with its event.
 * @returns false if the same user has already frozen the account with the same reason
 */
export async function insertLaterFreeze(
  queries: Queries,
  address: string,
  { issuer, subject }: AuditActor,
  reason: string | undefined,
): Promise<boolean> {
  const inserted = await queries.query(
    `WITH added AS (INSERT INTO later_freezes (address, issuer, subject, reason) SELECT $1::text, $2::text, $3::text, $4::text WHERE NOT EXISTS (
       SELECT 1 FROM (SELECT * FROM freezes UNION ALL SELECT * FROM later_freezes) AS f
       WHERE ${inLineage('address', '$1')} AND issuer = $2 AND subject = $3 AND reason IS NOT DISTINCT FROM $4) RETURNING *)
     INSERT INTO event_outbox (type, address, data) SELECT 'account.frozen', address,
       jsonb_build_object('reason', reason, 'by', jsonb_build_object('issuer', issuer, 'subject', subject))
     FROM added RETURNING 1`,
    [address, issuer, subject, reason ?? null],
  );
  return inserted.length > 0;
}

/** Returns the latest freezes of each user after the account's first freeze, newest first. One user cannot displace another's. */
export async function readLaterFreezes(queries: Queries, address: string): Promise<Freeze[]> {
  const rows = await queries.query<FreezeRow>(
    `SELECT * FROM (SELECT *, row_number() OVER (PARTITION BY issuer, subject ORDER BY created_at DESC) AS n
       FROM later_freezes WHERE ${inLineage('address', '$1')}) AS f WHERE n <= ${MAX_LATER_PER_USER} ORDER BY created_at DESC`,
    [address],
  );
  return rows.map(freezeOf);
}

/** Like `readFreezes`, for people, who must see every reason before they unfreeze. */
export async function withLaterFreezes(queries: Queries): Promise<Map<string, Freeze>> {
  const freezes = await readFreezes(queries);
  for (const [address, freeze] of freezes) {
    const later = await readLaterFreezes(queries, address);
    if (later.length > 0) freezes.set(address, { ...freeze, later });
  }
  return freezes;
}

/** Returns those of the keys that a gateway has registered. No other key can sign. */
export function registeredKeys(queries: Queries, addresses: readonly string[]): Promise<Account[]> {
  const sql = 'SELECT name, address, key_id AS "keyId" FROM accounts WHERE address = ANY ($1::text[]) ORDER BY name';
  return queries.query(sql, [addresses]);
}

/** @returns false if the account was not frozen */
export async function deleteFreeze(queries: CheckedQueries, address: string): Promise<boolean> {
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
