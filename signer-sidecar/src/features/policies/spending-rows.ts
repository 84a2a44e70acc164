import type { Queries } from '../../adapters/store/store.ts';
import { inLineage } from '../accounts/lineages.ts';

/** Identifies one daily total of an account. */
export interface Total {
  /** The policy's name for wei, `<policy>/<token>` for a token's base units, or `<policy>/<token>/mint`. */
  readonly policy: string;
  /** yyyy-mm-dd. */
  readonly day: string;
  /** Empty for all users together. */
  readonly user: string;
}

export interface Charge extends Total {
  readonly amount: bigint;
}

export const totalKey = ({ policy, day, user }: Total): string => `${policy} ${day} ${user}`;

// Both statements take JSON. With arrays, Postgres would plan them again at every call, which costs more than running them.

/** Returns the totals of all keys of the account, in the order given. */
export async function readSpending(queries: Queries, address: string, totals: readonly Total[]): Promise<bigint[]> {
  const rows = await queries.query<{ spent: string | null }>(
    `SELECT (SELECT sum(spent)::text FROM policy_spending
       WHERE ${inLineage('address', '$1')} AND policy = total ->> 0 AND day = total ->> 1 AND user_key = total ->> 2) AS spent
     FROM json_array_elements($2::json) WITH ORDINALITY AS wanted (total, n) ORDER BY n`,
    [address, JSON.stringify(totals.map(columnsOf))],
    'spending-read',
  );
  return rows.map(({ spent }) => BigInt(spent ?? 0));
}

export async function addSpending(queries: Queries, address: string, charges: readonly Charge[]): Promise<void> {
  if (charges.length === 0) return;
  const sums = [...Map.groupBy(charges, totalKey).values()].map((same) => [
    ...columnsOf(same[0]!),
    String(same.reduce((sum, { amount }) => sum + amount, 0n)),
  ]);
  await queries.query(
    `INSERT INTO policy_spending AS s (address, policy, day, user_key, spent)
     SELECT $1, charge ->> 0, charge ->> 1, charge ->> 2, (charge ->> 3)::numeric FROM json_array_elements($2::json) AS charge
     ON CONFLICT (address, policy, day, user_key) DO UPDATE SET spent = s.spent + excluded.spent`,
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
    `INSERT INTO held_charges SELECT (charge ->> 0)::uuid, charge ->> 1, charge ->> 2, charge ->> 3, (charge ->> 4)::numeric
     FROM json_array_elements($1::json) AS charge`,
    [JSON.stringify(rows)],
    'held-charges-insert',
  );
}

export async function refundHeldCharges(queries: Queries, address: string, ids: readonly string[]): Promise<void> {
  await queries.query(
    `WITH refunds AS (DELETE FROM held_charges WHERE transaction_id = ANY ($2::uuid[]) RETURNING *)
     UPDATE policy_spending s SET spent = greatest(spent - amount, 0)
     FROM (SELECT policy, day, user_key, sum(amount) AS amount FROM refunds GROUP BY 1, 2, 3) AS r
     WHERE address = $1 AND (s.policy, s.day, s.user_key) = (r.policy, r.day, r.user_key)`,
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

const columnsOf = ({ policy, day, user }: Total): string[] => [policy, day, user];
