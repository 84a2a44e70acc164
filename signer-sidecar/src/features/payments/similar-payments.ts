/** Warns of a payment that repeats an earlier one's recipient, token and amount under a similar reference. */
import { digitsOf } from '../../adapters/store/migrations/0035-approval-warnings.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { batched } from '../../base/batched.ts';
import { SimilarReferences } from '../../base/similar-references.ts';
import type { OutcomeContext, ViewContext } from './context.ts';
import { type TransactionView, transactionsByIds } from './history-rows.ts';
import { signedOn, termsText } from './holder.ts';
import { outcomesOf } from './outcomes.ts';
import { holdsReference } from './references.ts';
import type { Warning } from './warnings.ts';

type Context = OutcomeContext & ViewContext;

interface Terms extends Pick<TransactionView, 'token' | 'operation' | 'reference'> {
  /** The paying account. */
  readonly address: string;
  readonly recipient: string;
  readonly amount: string;
  readonly isPrivate: boolean;
}

interface Candidate {
  readonly id: string;
  readonly reference: string;
}

/** Earlier payments that are compared although their references have other digits: per set of terms, and per call. */
const MAX_PER_TERMS = 100;
const MAX_COMPARED = 50_000;
const AT_ONCE = 200;

/** Returns the warnings of each payment, in order. */
export async function similarPayments(context: Context, payments: readonly Terms[]): Promise<Warning[][]> {
  const limit = Math.min(MAX_PER_TERMS, Math.ceil(MAX_COMPARED / payments.length));
  const warnings: Warning[][] = [];
  for (let start = 0; start < payments.length; start += AT_ONCE) {
    const part = payments.slice(start, start + AT_ONCE);
    const matches = await matchesOf(context.store, part, limit);
    const holders = await holdersAmong(context, matches.flat());
    for (const [at, { address, operation }] of part.entries()) {
      const holder = matches[at]!.flatMap((id) => holders.get(id) ?? []).find(
        (each) =>
          each.operation === operation &&
          context.accounts.lineage({ address }).some((key) => key.address === each.from),
      );
      warnings.push(holder ? [warningOf(context, holder)] : []);
    }
  }
  return warnings;
}

const inBatch = batched(similarPayments);

export const similarPaymentWarnings = async (context: Context, payment: Terms): Promise<Warning[]> =>
  payment.reference === undefined ? [] : inBatch(context, payment);

const SAME_TERMS = `SELECT transaction_id AS id, reference FROM payments p WHERE reference IS NOT NULL
  AND coalesce(p.recipient, '') = w.recipient AND coalesce(p.amount, 0) = w.amount AND p.token IS NOT DISTINCT FROM w.token`;

/** Returns for each payment the ids of the transactions with its terms and a similar reference. */
async function matchesOf(queries: Queries, payments: readonly Terms[], limit: number): Promise<string[][]> {
  const keyOf = ({ token, recipient, amount }: Terms): string => `${token} ${recipient} ${amount}`;
  const wanted = [...Map.groupBy(payments, keyOf)].flatMap(([key, same]) => {
    const { token, recipient, amount, isPrivate } = same[0]!;
    const terms = { key, token, recipient, amount, given: same.map(({ reference }) => reference) };
    // The record of a private payment may lack its recipient or amount.
    const unrecorded = isPrivate ? [{ recipient: '' }, { amount: '0' }, { recipient: '', amount: '0' }] : [];
    return [{ ...terms, most: limit }, ...unrecorded.map((blank) => ({ ...terms, ...blank, most: 0 }))];
  });
  const candidates = await queries.query<Candidate & { key: string }>(
    `SELECT key, found.* FROM json_to_recordset($1::json) AS w (key text, token text, recipient text, amount numeric, given text[], most integer),
     LATERAL ((${SAME_TERMS} ORDER BY ${digitsOf('reference')} DESC LIMIT most) UNION SELECT same.* FROM unnest(given) AS typed,
       LATERAL (${SAME_TERMS} AND ${digitsOf('reference')} = ${digitsOf('typed')} AND reference <> typed LIMIT 20) AS same) AS found`,
    [JSON.stringify(wanted)],
  );
  const indexes = new Map(wanted.map(({ key }) => [key, new SimilarReferences<Candidate>()]));
  for (const candidate of candidates) indexes.get(candidate.key)!.add(candidate);
  return payments.map((payment) =>
    indexes
      .get(keyOf(payment))!
      .find(payment.reference!)
      .map(({ id }) => id),
  );
}

type Holder = TransactionView & { readonly isPaid: boolean };

/** Returns by id the transactions that have paid, or may still pay. */
async function holdersAmong(context: Context, ids: readonly string[]): Promise<Map<string, Holder>> {
  const holders = new Map<string, Holder>();
  if (ids.length === 0) return holders;
  const sql = `SELECT id FROM transactions t WHERE id = ANY ($1::uuid[]) AND ${holdsReference('t.address', 'NULL')}`;
  const holding = await context.store.query<{ id: string }>(sql, [ids]);
  const views = await transactionsByIds(
    context.store,
    holding.map(({ id }) => id),
  );
  const outcomes = await outcomesOf(context, views);
  for (const view of views) {
    const outcome = outcomes.get(view.id)?.outcome;
    if (outcome !== 'reverted' && outcome !== 'not_moved')
      holders.set(view.id, { ...view, isPaid: outcome === 'moved' });
  }
  return holders;
}

function warningOf(context: Context, holder: Holder): Warning {
  const { id, reference, isPaid } = holder;
  return {
    reason: 'similar_reference',
    message: `This may pay an invoice twice. Transaction ${id}, ${signedOn(holder)}, ${isPaid ? 'paid' : 'may have paid'} ${termsText(context, holder)} with the similar reference "${reference}".`,
  };
}
