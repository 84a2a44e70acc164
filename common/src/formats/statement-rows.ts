/** The rules that all views of a statement share. */
import type { StatementDifference, StatementEntry, StatementHead } from '../contracts/statement.ts';
import { personText } from './person.ts';

/** Returns the effect on the balance, in base units. */
export function changeOf({ direction, amount }: Pick<StatementEntry, 'direction' | 'amount'>): bigint {
  return { credit: 1n, debit: -1n, internal: 0n }[direction] * BigInt(amount);
}

export type StatementRow = Partial<Omit<StatementEntry, 'kind'> & Omit<StatementDifference, 'direction'>> &
  Pick<StatementEntry, 'time' | 'block' | 'direction' | 'amount'> & {
    readonly kind: StatementEntry['kind'] | 'unexplained';
    readonly balance: string;
  };

/**
 * Returns a function that takes each entry in order, and then undefined. It returns the differences that precede the
 * entry, and the entry, each with the running balance.
 */
export function runningRows(
  head: Pick<StatementHead, 'opening' | 'differences'>,
): (entry?: StatementEntry) => StatementRow[] {
  const differences = [...(head.differences ?? [])];
  let balance = BigInt(head.opening.balance);
  const book = (row: Omit<StatementRow, 'balance'>): StatementRow => {
    balance += changeOf(row);
    return { balance: String(balance), ...row };
  };
  return (entry) => {
    const rows: StatementRow[] = [];
    while (differences[0] && differences[0].block < (entry?.block ?? Infinity))
      rows.push(book({ ...differences.shift()!, kind: 'unexplained' }));
    if (entry) rows.push(book(entry));
    return rows;
  };
}

/** Returns the sentences that explain a row. They can contain an administrator's text. */
export function notesOf(
  { kind, count, firstBlock, lastBlock, authorization, acknowledgement }: StatementRow,
  timeText: (time: string) => string,
): string[] {
  const notes: string[] = [];
  if (kind === 'unexplained') {
    const blocks = firstBlock === lastBlock ? `block ${lastBlock}` : `blocks ${firstBlock} to ${lastBlock}`;
    notes.push(`The balance changed without a transfer, in ${blocks}.`);
  }
  if (count) notes.push(`The sum of ${count} transfers.`);
  if (authorization) notes.push(`Covered by the signer's ${authorization.kind} for ${authorization.spender}.`);
  if (acknowledgement) {
    const { by, at, reason } = acknowledgement;
    notes.push(`Acknowledged by ${personText(by)} at ${timeText(at)}: ${reason}`);
  }
  return notes;
}
