import { hash } from 'node:crypto';
import type { Queries } from '../../adapters/store/store.ts';
import { inLineage } from '../accounts/lineages.ts';

/** Identifies the totals that one daily limit reads. */
export interface Counted {
  /** Empty for wei, a token's address for its base units, or `<token>/mint`. */
  readonly asset: string;
  /** Empty for all users together. */
  readonly user: string;
}

/** The policies at the time of a charge. */
export interface Basis {
  /** Of the charged policy. */
  readonly fingerprint: string;
  readonly timeZone: string;
  /** The names and fingerprints of all policies that had a daily limit for the account, asset and user. */
  readonly peers: readonly (readonly [string, string])[];
}

/** One transaction's part of a daily total, or the stored sum of several. */
export interface Charge extends Counted {
  readonly policy: string;
  /** yyyy-mm-dd, in the policy's time zone. */
  readonly day: string;
  readonly amount: bigint;
  /** Absent for a total that was stored before policies had fingerprints. So is `at`. */
  readonly basis?: Basis | undefined;
  /** The time of the last charge, by the gateway's clock. */
  readonly at?: Date | undefined;
}

interface Row extends Omit<Charge, 'amount' | 'basis' | 'at'> {
  readonly spent: string;
  readonly basis: string | null;
  readonly at: Date | null;
}

// The column `policy` holds `<policy>/<asset>`, or for wei only the policy's name.
// Both statements take JSON. With arrays, Postgres would plan them again at every call, which costs more than running them.

/** Returns the totals of all keys of the account, under every policy and for every stored day. */
export async function readSpending(queries: Queries, address: string, wanted: readonly Counted[]): Promise<Charge[]> {
  const rows = await queries.query<Row>(
    `SELECT split_part(policy, '/', 1) AS policy, total ->> 0 AS asset, day, user_key AS "user", spent::text, basis, charged_at AS at
     FROM json_array_elements($2::json) AS total, LATERAL (SELECT * FROM policy_spending
       WHERE ${inLineage('address', '$1')} AND user_key = total ->> 1 AND regexp_replace(policy, '^[^/]*/?', '') = total ->> 0 OFFSET 0) AS stored`,
    [address, JSON.stringify(wanted.map(({ asset, user }) => [asset, user]))],
    'spending-read',
  );
  return rows.map(({ spent, basis, at, ...total }) => ({
    ...total,
    amount: BigInt(spent),
    ...(basis !== null && { basis: JSON.parse(basis), at: at! }),
  }));
}

export async function addSpending(queries: Queries, address: string, charges: readonly Charge[]): Promise<void> {
  if (charges.length === 0) return;
  const sums = [...Map.groupBy(charges, (charge) => JSON.stringify(columnsOf(charge))).values()].map((same) => {
    const last = same.at(-1)!;
    const spent = String(same.reduce((sum, { amount }) => sum + amount, 0n));
    return [...columnsOf(last), spent, last.basis && JSON.stringify(last.basis), last.at];
  });
  await queries.query(
    `INSERT INTO policy_spending AS s (address, policy, day, user_key, basis_hash, spent, basis, charged_at)
     SELECT $1, charge ->> 0, charge ->> 1, charge ->> 2, charge ->> 3, (charge ->> 4)::numeric, charge ->> 5, (charge ->> 6)::timestamptz
     FROM json_array_elements($2::json) AS charge
     ON CONFLICT (address, user_key, day, policy, basis_hash)
     DO UPDATE SET spent = s.spent + excluded.spent, charged_at = greatest(s.charged_at, excluded.charged_at)`,
    [address, JSON.stringify(sums)],
    'spending-add',
  );
}

/** Keeps the charges of held transactions, which a cancellation refunds. */
export async function insertHeldCharges(
  queries: Queries,
  held: readonly { id: string; charges?: readonly Charge[] | undefined }[],
): Promise<void> {
  const rows = held.flatMap(({ id, charges = [] }) =>
    charges.map((each) => [id, ...columnsOf(each), String(each.amount)]),
  );
  if (rows.length === 0) return;
  await queries.query(
    `INSERT INTO held_charges (transaction_id, policy, day, user_key, basis_hash, amount)
     SELECT (charge ->> 0)::uuid, charge ->> 1, charge ->> 2, charge ->> 3, charge ->> 4, (charge ->> 5)::numeric
     FROM json_array_elements($1::json) AS charge`,
    [JSON.stringify(rows)],
    'held-charges-insert',
  );
}

export async function refundHeldCharges(queries: Queries, address: string, ids: readonly string[]): Promise<void> {
  await queries.query(
    `WITH refunds AS (DELETE FROM held_charges WHERE transaction_id = ANY ($2::uuid[]) RETURNING *)
     UPDATE policy_spending s SET spent = greatest(spent - amount, 0)
     FROM (SELECT policy, day, user_key, basis_hash, sum(amount) AS amount FROM refunds GROUP BY 1, 2, 3, 4) AS r
     WHERE address = $1 AND (s.policy, s.day, s.user_key, s.basis_hash) = (r.policy, r.day, r.user_key, r.basis_hash)`,
    [address, ids],
  );
}

/** Deletes the totals and held charges of days that have ended in every time zone. The total of one private payment is its amount. */
export async function pruneSpending(queries: Queries): Promise<void> {
  const isOver = "day < to_char(now() AT TIME ZONE 'UTC' - interval '1 day', 'YYYY-MM-DD')";
  await queries.query(
    `WITH held AS (DELETE FROM held_charges WHERE ${isOver}) DELETE FROM policy_spending WHERE ${isOver}`,
  );
}

/** Returns `policy`, `day`, `user_key` and `basis_hash`, which identify a total of the account. */
function columnsOf({ policy, asset, day, user, basis }: Charge): string[] {
  return [asset ? `${policy}/${asset}` : policy, day, user, basis ? hash('sha256', JSON.stringify(basis)) : ''];
}
