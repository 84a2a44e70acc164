/**
 * A lineage is the set of keys that one account has had. It is stored, so that it holds for a gateway that has not
 * restarted with a new key, and after an old key is removed from the spec. See docs/adr/0041-a-rotation-is-verified-and-never-widens-access.md.
 */

import { RULES_VERSION } from '../../adapters/store/rules-version.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';

const lineageOf = (address: string): string =>
  `(SELECT coalesce(own.lineage, ARRAY[own.address]) FROM accounts own WHERE own.address = ${address})::text[]`;

/** SQL: `column` holds `address`, or another key of the same account. Both arguments are SQL. */
export const inLineage = (column: string, address: string): string => `${column} = ANY (${lineageOf(address)})`;

/** Returns the addresses of the account's keys, including `address`. */
export async function readLineage(queries: Queries, address: string): Promise<string[]> {
  const [row] = await queries.query<{ lineage: string[] | null }>(`SELECT ${lineageOf('$1')} AS lineage`, [address]);
  return row!.lineage ?? [address];
}

/**
 * Excludes the account's other keys until the transaction ends. Call it directly after locking the key's row in
 * `nonces`. The lock does not block foreign keys.
 * @returns the version of the confirmed rules. The statement that waits for the row in `nonces` would see the version from before its wait.
 */
export async function lockLineage(queries: Queries, address: string): Promise<string | undefined> {
  const [row] = await queries.query<{ version: string }>(
    `SELECT ${RULES_VERSION} AS version FROM accounts WHERE ${inLineage('address', '$1')} ORDER BY address FOR NO KEY UPDATE`,
    [address],
    'lineage-lock',
  );
  return row?.version;
}

/** Merges the lineages of two registered keys, once their running batches have ended. */
export async function joinLineages(store: Store, one: string, other: string): Promise<void> {
  if ((await readLineage(store, one)).includes(other)) return;
  await store.transaction(async (queries) => {
    await queries.query('SELECT 1 FROM accounts ORDER BY address FOR NO KEY UPDATE');
    const joined = new Set([...(await readLineage(queries, one)), ...(await readLineage(queries, other))]);
    await queries.query('UPDATE accounts SET lineage = $1::text[] WHERE address = ANY ($1::text[])', [[...joined]]);
  });
}

export interface RotatedKey {
  readonly name: string;
  readonly address: string;
  readonly keyId: string;
  readonly lineage: readonly string[];
}

/** Lists the keys of the rotated accounts that have one of `addresses`, newest first. */
export function readRotatedKeys(queries: Queries, addresses: readonly string[]): Promise<RotatedKey[]> {
  return queries.query(
    'SELECT name, address, key_id AS "keyId", lineage FROM accounts WHERE lineage && $1::text[] ORDER BY created_at DESC',
    [addresses],
  );
}
