/** The rows of a payment file, their totals, and how both are shown. */
import { hash } from 'node:crypto';
import type { FileTotal, RowResult } from '@quorum-operator/common/contracts/payment-file.ts';
import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { FileSummary } from '@quorum-operator/common/formats/audit/entry.ts';
import { mistakenRecipient } from '@quorum-operator/common/policies/recipients.ts';
import { payeeFields } from '../payees/past.ts';
import type { Moment } from '../payees/timeline.ts';
import type { ViewContext } from './context.ts';
import type { Transfer } from './transfer.ts';

export interface FileRow extends Transfer {
  readonly line: number;
  readonly reference: string;
}

export type Totals = FileSummary['totals'];

/** Totals that lack their amounts if the file is private. */
export type Counts = readonly (Omit<Totals[number], 'amount'> & { readonly amount?: string | undefined })[];

/** Stands for the text of a private amount that is not stored. */
export const UNRECORDED = 'an unrecorded amount';

export const sumOf = (rows: readonly { amount: bigint }[]): bigint =>
  rows.reduce((sum, { amount }) => sum + amount, 0n);

export function totalsOf(rows: readonly Pick<FileRow, 'token' | 'amount'>[]): Totals {
  const byToken = [...Map.groupBy(rows, ({ token }) => token)];
  return byToken.map(([token, own]) => ({ token, count: own.length, amount: String(sumOf(own)) }));
}

export const countOf = (totals: Counts): number => totals.reduce((sum, { count }) => sum + count, 0);

export const termsOf = ({ token, recipient, amount, reference }: FileRow): string =>
  JSON.stringify([token, recipient, String(amount), reference]);

export const digestOf = (rows: readonly FileRow[]): string => hash('sha256', `[${rows.map(termsOf).join()}]`);

/** Returns rows of one token as a single transfer, which the policies judge by the file's totals. */
export function asTransfer(rows: readonly FileRow[], totals: Totals): Transfer {
  const first = rows[0]!;
  const total = BigInt(totals.find(({ token }) => token === first.token)!.amount);
  return { ...first, amount: sumOf(rows), share: { total, rows: rows.length } };
}

/** Groups the rows that have one token, and recipients that every policy treats alike. */
export function policyGroups({ policies }: ViewContext, rows: readonly FileRow[]): FileRow[][] {
  const declared = policies?.engine.snapshot()?.policies ?? [];
  const groups = Map.groupBy(rows, ({ account, token, recipient }) => {
    const lists = declared.map((policy) => (token ? policy.tokens?.get(token)?.recipients : policy.receivers));
    const mistake = mistakenRecipient({ account: account.address, token, recipient });
    return [token, mistake, lists.map((list) => list?.has(recipient))].join();
  });
  return [...groups.values()];
}

export function totalViews({ units }: Pick<ViewContext, 'units'>, totals: Counts): Promise<FileTotal[]> {
  return Promise.all(
    totals.map(async (total) => ({
      ...total,
      amountText: total.amount ? formatAmount(BigInt(total.amount), await units.read(total.token)) : UNRECORDED,
    })),
  );
}

/**
 * Call `totalViews` first, which reads the tokens' units.
 * @param moment absent for a row that is still to be decided
 */
export function rowView(
  context: ViewContext,
  { line, recipient, token, amount, reference }: FileRow,
  moment?: Moment,
): Omit<RowResult, 'state'> {
  const amountText = formatAmount(amount, context.units.known(token));
  return {
    line,
    recipient,
    ...payeeFields(context, recipient, moment),
    token,
    amount: String(amount),
    amountText,
    reference,
  };
}

/** Rewords the error of one transfer for a file, of which other rows may be signed. */
export const forFile = (message: string): string => message.replace('; nothing was signed', '');
