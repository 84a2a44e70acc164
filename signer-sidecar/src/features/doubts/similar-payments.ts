/** Doubts about a payment that repeats an earlier one's payee, token and amount under a similar reference. */
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import { getPrivatePayload } from '../../adapters/geth/chain.ts';
import { tokenCall } from '../../adapters/geth/erc20.ts';
import { privateDigest } from '../../adapters/geth/private-guard.ts';
import { digitsOf } from '../../adapters/store/migrations/0035-approval-warnings.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { mapPaced } from '../../base/paced.ts';
import { SimilarReferences } from '../../base/similar-references.ts';
import { isSamePayee, otherAddresses } from '../payees/past.ts';
import type { OutcomeContext, ViewContext } from '../payments/context.ts';
import { momentOf, signedBytes, type TransactionView, transactionsByIds } from '../payments/history-rows.ts';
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
  readonly payer: AuditActor | undefined;
  /** The other addresses that the recipient's payee has had. */
  readonly others: readonly string[];
}

interface Candidate {
  readonly id: string;
  readonly reference: string;
}

/** Earlier payments that are compared although their references have other digits: per set of terms, and per call. */
const MAX_PER_TERMS = 100;
const MAX_COMPARED = 50_000;
const AT_ONCE = 200;
const MAX_OTHER_ADDRESSES = 20;

const withReferences = (context: Context, requests: readonly Examined[]): Terms[] =>
  requests.flatMap(({ account: { address }, intent: { reference, private: isPrivate }, payment, line, payer }, at) =>
    payment && reference !== undefined
      ? {
          ...payment,
          at,
          line,
          address,
          reference,
          isPrivate,
          payer,
          others: otherAddresses(context, payment.recipient),
        }
      : [],
  );

const keyOf = ({ token, recipient, amount }: Terms): string => `${token} ${recipient} ${amount}`;

/** Compares the rows of one file with each other. */
export const similarRows: Detector = async (context, requests) => {
  const doubts = requests.map((): Doubt[] => []);
  const rows = withReferences(context, requests).filter(({ line }) => line !== undefined);
  const byPayee = Map.groupBy(rows, (row) => keyOf({ ...row, recipient: [row.recipient, ...row.others].sort()[0]! }));
  for (const same of byPayee.values()) {
    if (same.length === 1) continue;
    const above = new SimilarReferences<Terms>();
    await mapPaced(same, (row) => {
      const [other] = above.find(row.reference);
      above.add(row);
      if (other === undefined) return;
      const message = `This may pay an invoice twice. Line ${other.line} pays the same, and its reference "${other.reference}" is similar to "${row.reference}".`;
      doubts[row.at]!.push({ reason: 'similar_reference', message });
    });
  }
  return doubts;
};

export const similarPayments: Detector = async (context, requests) => {
  const doubts = requests.map((): Doubt[] => []);
  const payments = withReferences(context, requests);
  const limit = Math.min(MAX_PER_TERMS, Math.ceil(MAX_COMPARED / payments.length));
  const recent = await recentUnrecorded(context.store, payments);
  for (let start = 0; start < payments.length; start += AT_ONCE) {
    const part = payments.slice(start, start + AT_ONCE);
    const matches = (await matchesOf(context.store, part, limit)).map((ids, at) => [
      ...new Set([...ids, ...(recent.get(part[at]!) ?? [])]),
    ]);
    const holders = await holdersAmong(context, matches.flat());
    await mapConcurrently(part, async (payment, index) => {
      const { at, address, operation } = payment;
      const similar = matches[index]!.flatMap((id) => holders.get(id) ?? []).filter(
        (each) =>
          each.operation === operation &&
          context.accounts.lineage({ address }).some((key) => key.address === each.from),
      );
      for (const holder of similar) {
        if (await hasOtherTerms(context, holder, payment)) continue;
        doubts[at]!.push(doubtOf(context, holder));
        return;
      }
    });
  }
  return doubts;
};

const SAME_TERMS = `SELECT transaction_id AS id, reference FROM payments p WHERE reference IS NOT NULL
  AND coalesce(p.recipient, '') = w.recipient AND coalesce(p.amount, 0) = w.amount AND p.token IS NOT DISTINCT FROM w.token`;

/** Returns for each payment the ids of the transactions with its terms and a similar reference. */
async function matchesOf(queries: Queries, payments: readonly Terms[], limit: number): Promise<string[][]> {
  const wanted = [...Map.groupBy(payments, keyOf)].flatMap(([key, same]) => {
    const { token, recipient, amount, isPrivate, others } = same[0]!;
    const terms = { key, token, recipient, amount, given: same.map(({ reference }) => reference) };
    // The record of a private payment may lack its recipient or amount.
    const addresses = [recipient, ...others.slice(0, MAX_OTHER_ADDRESSES)].map((each) => ({ recipient: each }));
    const unrecorded = isPrivate
      ? [{ recipient: '' }, ...[...addresses, { recipient: '' }].map((to) => ({ ...to, amount: '0' }))]
      : [];
    return [
      ...addresses.map((to) => ({ ...terms, ...to, most: limit })),
      ...unrecorded.map((blank) => ({ ...terms, ...blank, most: 0 })),
    ];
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

/**
 * Returns for each private payment its payer's latest payments with a similar reference and unrecorded terms. No index
 * finds those whose digits a spreadsheet has changed, as in a date.
 */
async function recentUnrecorded(queries: Queries, payments: readonly Terms[]): Promise<Map<Terms, string[]>> {
  const found = new Map<Terms, string[]>();
  const privates = payments.filter(({ isPrivate, payer }) => isPrivate && payer !== undefined);
  const groups = Map.groupBy(privates, ({ payer, token }) => JSON.stringify([payer!.issuer, payer!.subject, token]));
  for (const own of groups.values()) {
    const { payer, token } = own[0]!;
    // Text that Postgres refuses would fail the requests of other users too.
    const user = [payer!.issuer, payer!.subject].map((text) => text.toWellFormed().replaceAll('\0', ''));
    const candidates = await queries.query<Candidate>(
      `SELECT id, reference FROM (SELECT id FROM transactions WHERE issuer = $1 AND subject = $2 ORDER BY created_at DESC LIMIT $3) AS t,
       LATERAL (SELECT * FROM payments WHERE transaction_id = t.id LIMIT 1) AS p
       WHERE token = $4 AND reference IS NOT NULL AND (recipient IS NULL OR amount IS NULL)`,
      [...user, MAX_PER_TERMS + own.length, token],
    );
    const index = new SimilarReferences<Candidate>();
    for (const candidate of candidates) index.add(candidate);
    for (const payment of own)
      found.set(
        payment,
        index.find(payment.reference).map(({ id }) => id),
      );
  }
  return found;
}

/** Reads unrecorded terms from the private payload. If no node can supply it, the holder may have the same terms. */
async function hasOtherTerms(context: Context, holder: Holder, { recipient, amount }: Terms): Promise<boolean> {
  const isOther = (earlier: string): boolean => !isSamePayee(context, recipient, earlier, momentOf(holder));
  if (holder.recipient !== undefined && holder.amount !== undefined) return isOther(holder.recipient);
  const { raw, privateSend } = (await signedBytes(context.store, [holder.id])).get(holder.id)!;
  if (raw === undefined || privateSend === undefined || context.state === undefined) return false;
  const reading = getPrivatePayload(context.state.of(privateSend.manager), privateDigest([raw]));
  const paid = tokenCall(await reading.catch(() => '0x'));
  if (paid === undefined) return false;
  return String(paid.amount) !== amount || isOther(paid.recipient);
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
