/** Counts and adds up the transactions of users, for a freeze and a cancellation. It reveals no term of a private one. */
import type { Tally } from '@quorum-operator/common/contracts/tally.ts';
import { COIN, formatAmount, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { isSameStorage } from '../../adapters/store/writable.ts';
import { inLineage } from '../accounts/lineages.ts';
import { OWN_ISSUER } from '../audit/entry.ts';

/** Transactions of one kind. `amount` is null for private ones, and for calls that are no payments. */
export interface Group {
  readonly isHeld: boolean;
  readonly isProven: boolean;
  readonly isPrivate: boolean;
  readonly token: string | null;
  readonly operation: 'mint' | null;
  readonly count: number;
  readonly amount: string | null;
  /** As recorded at signing, because a freeze must not wait for a node. */
  readonly unit: Unit | null;
}

/** @param rows SQL for rows with the columns id, private_args, held and proven */
const groupsOf = (rows: string): string => `
  SELECT held AS "isHeld", proven AS "isProven", private_args IS NOT NULL AS "isPrivate", p.token, p.operation,
    count(*)::int AS count, sum(p.amount)::text AS amount, max(p.unit::text)::jsonb AS unit
  FROM (${rows}) AS t LEFT JOIN LATERAL (
    SELECT * FROM payments WHERE transaction_id = t.id AND t.private_args IS NULL OFFSET 0) AS p ON true
  GROUP BY 1, 2, 3, 4, 5, p.amount IS NULL ORDER BY 4, 5`;

const IS_OF_USER = `purpose = 'request' AND issuer <> '${OWN_ISSUER}'`;

/** Groups the unmined transactions of all keys of the account. The holder of an eth_signTransaction can send it at any time. */
export function unminedGroups(queries: Queries, address: string): Promise<Group[]> {
  const unmined = `
    SELECT id, private_args, (nonce >= held_from) IS TRUE AS held, ${isSameStorage('held_on')} AS proven
    FROM transactions JOIN nonces USING (address)
    WHERE ${inLineage('address', '$1')} AND status IN ('signed', 'sent') AND ${IS_OF_USER}
    UNION ALL SELECT id, private_args, false, true FROM signed_transfers s
    WHERE ${inLineage('address', '$1')} AND status = 'signed'
      AND NOT EXISTS (SELECT FROM transactions same WHERE same.hash = s.hash AND same.status <> 'failed')`;
  return queries.query(groupsOf(unmined), [address]);
}

export function cancelledGroups(queries: Queries, ids: readonly string[]): Promise<Group[]> {
  const cancelled = `SELECT id, private_args, true AS held, NOT followed AS proven FROM transactions
    WHERE id = ANY ($1::uuid[]) AND ${IS_OF_USER}`;
  return queries.query(groupsOf(cancelled), [ids]);
}

const countOf = (groups: readonly Group[]): number => groups.reduce((sum, { count }) => sum + count, 0);

export function tallyOf(groups: readonly Group[]): Tally {
  const paying = groups.filter(({ amount }) => amount !== null);
  const totals = [...Map.groupBy(paying, ({ token, operation }) => `${token} ${operation}`).values()].map((same) => {
    const [token, operation] = [same[0]!.token ?? undefined, same[0]!.operation ?? undefined];
    const sum = same.reduce((total, { amount }) => total + BigInt(amount!), 0n);
    const amountText = formatAmount(sum, token === undefined ? COIN : (same[0]!.unit ?? undefined));
    return { token, operation, count: countOf(same), amount: String(sum), amountText };
  });
  return {
    count: countOf(groups),
    private: countOf(groups.filter(({ isPrivate }) => isPrivate)),
    totals,
    ...(groups.some(({ isHeld, isProven }) => isHeld && !isProven) && { unproven: true }),
  };
}
