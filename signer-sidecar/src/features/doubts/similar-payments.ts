/** Doubts about a payment that repeats an earlier one's recipient, token and amount under a similar reference. */
import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import { digitsOf } from '../../adapters/store/migrations/0035-approval-warnings.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { SimilarReferences } from '../../base/similar-references.ts';
import type { OutcomeContext, ViewContext } from '../payments/context.ts';
import { type TransactionView, transactionsByIds } from '../payments/history-rows.ts';
import { signedOn, termsText } from '../payments/holder.ts';
import { outcomesOf } from '../payments/outcomes.ts';
import { holdsReference } from '../payments/references.ts';
import type { Detector, Examined, Payment } from './examined.ts';

type Context = OutcomeContext & ViewContext;

interface Terms extends Payment {
  /** The position among the examined requests. */
  readonly at: number;
  readonly line: number | undefined;
  /** The paying account. */
  readonly address: string;
  readonly reference: string;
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

const withReferences = (requests: readonly Examined[]): Terms[] =>
  requests.flatMap(({ account: { address }, intent: { reference, private: isPrivate }, payment, line }, at) =>
    payment && reference !== undefined ? { ...payment, at, line, address, reference, isPrivate } : [],
  );

const keyOf = ({ token, recipient, amount }: Terms): string => `${token} ${recipient} ${amount}`;

/** Compares the rows of one file with each other. */
export const similarRows: Detector = (_, requests) => {
  const doubts = requests.map((): Doubt[] => []);
  const rows = withReferences(requests).filter(({ line }) => line !== undefined);
  for (const same of Map.groupBy(rows, keyOf).values()) {
    if (same.length === 1) continue;
    const above = new SimilarReferences<Terms>();
    for (const row of same) {
      const [other] = above.find(row.reference);
      above.add(row);
      if (other === undefined) continue;
      const message = `This may pay an invoice twice. Line ${other.line} pays the same, and its reference "${other.reference}" is similar to "${row.reference}".`;
      doubts[row.at]!.push({ reason: 'similar_reference', message });
    }
  }
  return doubts;
};

export const similarPayments: Detector = async (context, requests) => {
  const doubts = requests.map((): Doubt[] => []);
  const payments = withReferences(requests);
  const limit = Math.min(MAX_PER_TERMS, Math.ceil(MAX_COMPARED / payments.length));
  for (let start = 0; start < payments.length; start += AT_ONCE) {
    const part = payments.slice(start, start + AT_ONCE);
    const matches = await matchesOf(context.store, part, limit);
    const holders = await holdersAmong(context, matches.flat());
    for (const [index, { at, address, operation }] of part.entries()) {
      const holder = matches[index]!.flatMap((id) => holders.get(id) ?? []).find(
        (each) =>
          each.operation === operation &&
          context.accounts.lineage({ address }).some((key) => key.address === each.from),
      );
      if (holder) doubts[at]!.push(doubtOf(context, holder));
    }
  }
  return doubts;
};

const SAME_TERMS = `SELECT transaction_id AS id, reference FROM payments p WHERE reference IS NOT NULL
  AND coalesce(p.recipient, '') = w.recipient AND coalesce(p.amount, 0) = w.amount AND p.token IS NOT DISTINCT FROM w.token`;

/** Returns for each payment the ids of the transactions with its terms and a similar reference. */
async function matchesOf(queries: Queries, payments: readonly Terms[], limit: number): Promise<string[][]> {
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
    'payments-similar',
  );
  const indexes = new Map(wanted.map(({ key }) => [key, new SimilarReferences<Candidate>()]));
  for (const candidate of candidates) indexes.get(candidate.key)!.add(candidate);
  return payments.map((payment) =>
    indexes
      .get(keyOf(payment))!
      .find(payment.reference)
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

function doubtOf(context: Context, holder: Holder): Doubt {
  const { id, reference, isPaid } = holder;
  return {
    reason: 'similar_reference',
    message: `This may pay an invoice twice. Transaction ${id}, ${signedOn(holder)}, ${isPaid ? 'paid' : 'may have paid'} ${termsText(context, holder)} with the similar reference "${reference}".`,
  };
}
