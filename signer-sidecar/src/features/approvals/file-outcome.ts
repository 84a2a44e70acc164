/** Finds out what a file's approval request has paid. Views, events and the alert all get it here. */
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import type { FileOutcome, FileTotal, RowResult } from '@quorum-operator/common/contracts/payment-file.ts';
import type { OutcomeContext, ViewContext } from '../payments/context.ts';
import { type Counts, countOf, totalsOf, totalViews, UNRECORDED } from '../payments/file.ts';
import { transactionsByIds } from '../payments/history-rows.ts';
import { outcomesOf } from '../payments/outcomes.ts';
import type { ErasedApproval, FileApproval } from './approval.ts';
import { inReadingTurn, paymentsOfRequest, type RowPayment } from './file-rows.ts';

export type FileOutcomeContext = OutcomeContext & Pick<ViewContext, 'units'>;
type State = RowResult['state'];
type SignedRow = Omit<RowPayment, 'state'> & { readonly state: State };

const AT_ONCE = 1_000;
const STATES = {
  moved: 'paid',
  not_moved: 'unpaid',
  reverted: 'unpaid',
  unknown: 'unknown',
  unconfirmed: 'unknown',
} as const;

/** Only the loss of a block changes the outcome of an ended request without unconfirmed rows, so lists keep it briefly. */
const KEPT_MS = 60_000;
const kept = new BoundedMap<string, { outcome: FileOutcome; until: number }>(1_000);

/** @returns no outcome until paying begins */
export async function readFileOutcome(
  context: FileOutcomeContext,
  approval: FileApproval | ErasedApproval,
): Promise<{ outcome?: FileOutcome; signed: SignedRow[] }> {
  const { id, state, isPaying } = approval;
  const file = approval.kind === 'erased' ? approval.remains : approval.file;
  const signed = await signedRows(context, id);
  if (signed.length === 0 && !isPaying) return { signed };
  const { paid = [], sent = [], unknown = [] } = Object.groupBy(signed, (row) => row.state);
  const unpaid = countOf(file.totals) - paid.length - sent.length - unknown.length;
  const outcome = {
    progress: fileProgress({ paid: paid.length, sent: sent.length, unknown: unknown.length, unpaid }, isPaying),
    paid: await totalViews(context, countsOf(paid)),
    unconfirmed: await totalViews(context, countsOf([...sent, ...unknown])),
  };
  if (state === 'pending' || outcome.unconfirmed.length > 0) kept.delete(id);
  else kept.set(id, { outcome, until: performance.now() + KEPT_MS });
  return { outcome, signed };
}

function countsOf(rows: readonly SignedRow[]): Counts {
  if (rows.every((row): row is SignedRow & { amount: bigint } => row.amount !== undefined)) return totalsOf(rows);
  return [...Map.groupBy(rows, ({ token }) => token)].map(([token, own]) => ({ token, count: own.length }));
}

export const withoutAmounts = (totals: Counts): FileTotal[] =>
  totals.map(({ token, count }) => ({ token, count, amountText: UNRECORDED }));

export const outcomeWithoutAmounts = (outcome: FileOutcome | undefined): FileOutcome | undefined =>
  outcome && { ...outcome, paid: withoutAmounts(outcome.paid), unconfirmed: withoutAmounts(outcome.unconfirmed) };

/** Like `readFileOutcome`, without the rows. */
export async function fileOutcomeOf(
  context: FileOutcomeContext,
  approval: FileApproval | ErasedApproval,
): Promise<FileOutcome | undefined> {
  const known = kept.get(approval.id);
  if (known !== undefined && performance.now() < known.until) return known.outcome;
  return inReadingTurn(async () => (await readFileOutcome(context, approval)).outcome);
}

/** Says paid, partly paid or unpaid only with proof. */
export function fileProgress(
  { paid, sent, unknown, unpaid }: Record<State, number>,
  isPaying: boolean,
): FileOutcome['progress'] {
  if (sent + unknown + unpaid === 0) return 'paid';
  if (isPaying || (unpaid === 0 && sent > 0)) return 'paying';
  if (paid > 0 && unpaid > 0) return 'partly_paid';
  return sent + unknown > 0 ? 'unknown' : 'unpaid';
}

async function signedRows(context: OutcomeContext, id: string): Promise<SignedRow[]> {
  const rows = await paymentsOfRequest(context.store, id);
  const mined = rows.filter(({ state }) => state === 'mined').map(({ transactionId }) => transactionId);
  const states = new Map<string, State>();
  while (mined.length > 0) {
    const views = await transactionsByIds(context.store, mined.splice(0, AT_ONCE));
    for (const [each, { outcome }] of await outcomesOf(context, views)) states.set(each, STATES[outcome]);
  }
  return rows.map(({ state, ...row }) => ({
    ...row,
    state: state === 'mined' ? (states.get(row.transactionId) ?? 'unknown') : state,
  }));
}
