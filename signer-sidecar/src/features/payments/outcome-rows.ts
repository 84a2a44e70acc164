import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { CheckedQueries } from '../../base/quorum-check.ts';

/** SQL: payment `p` moved nothing. Its stored flag `unpaid` counts only without an outcome, and may then lack proof. */
export const IS_UNPAID: string =
  "coalesce((SELECT outcome <> 'moved' FROM payment_outcomes WHERE transaction_id = p.transaction_id), p.unpaid)";

export interface Settlement {
  readonly by: AuditActor;
  /** RFC 3339. */
  readonly at: string;
  readonly reason: string;
}

export interface FinalOutcome {
  readonly outcome: 'moved' | 'not_moved' | 'reverted';
  /** Base units, as a decimal string. */
  readonly received?: string | undefined;
  readonly settlement?: Settlement | undefined;
}

interface Row {
  id: string;
  outcome: FinalOutcome['outcome'];
  received: string | null;
  issuer: string | null;
  subject: string;
  reason: string;
  created_at: Date;
}

/** Returns the stored outcomes by transaction id. */
export async function storedOutcomes(queries: Queries, ids: readonly string[]): Promise<Map<string, FinalOutcome>> {
  if (ids.length === 0) return new Map();
  const rows = await queries.query<Row>(
    `SELECT transaction_id AS id, outcome, received::text, issuer, subject, reason, created_at
     FROM payment_outcomes WHERE transaction_id = ANY($1::uuid[])`,
    [ids],
  );
  return new Map(
    rows.map(({ id, outcome, received, issuer, subject, reason, created_at: at }) => {
      const settlement = issuer === null ? undefined : { by: { issuer, subject }, at: at.toISOString(), reason };
      return [id, { outcome, received: received ?? undefined, settlement }];
    }),
  );
}

/**
 * Stores an outcome. Any outcome but `moved` frees the payment's reference. A stored outcome is final, except that a
 * settlement as not paid can become `moved`.
 * @returns whether the outcome was written
 */
export const storeOutcome = (queries: Queries, id: string, outcome: FinalOutcome): Promise<boolean> =>
  writeOutcome(queries, id, outcome);

/** Like `storeOutcome`, for an administrator's decision. */
export const storeSettlement = (
  queries: CheckedQueries,
  id: string,
  outcome: FinalOutcome['outcome'],
  settlement: Omit<Settlement, 'at'>,
): Promise<boolean> => writeOutcome(queries, id, { outcome }, settlement);

async function writeOutcome(
  queries: Queries,
  id: string,
  { outcome, received }: FinalOutcome,
  settlement?: Omit<Settlement, 'at'>,
): Promise<boolean> {
  const { by, reason = null } = settlement ?? {};
  const written = await queries.query(
    `INSERT INTO payment_outcomes AS o (transaction_id, outcome, received, issuer, subject, reason)
     VALUES ($1, $2, $3::text::numeric, $4, $5, $6) ON CONFLICT (transaction_id) DO UPDATE
     SET outcome = $2, received = excluded.received, issuer = $4, subject = $5, reason = $6, created_at = now()
     WHERE o.issuer IS NOT NULL AND o.outcome = 'not_moved' AND $2 = 'moved' RETURNING 1`,
    [id, outcome, received ?? null, by?.issuer ?? null, by?.subject ?? null, reason],
  );
  return written.length > 0;
}
