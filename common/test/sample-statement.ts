import type { StatementEntry, StatementFormat, StatementHead, StatementSummary } from '../src/contracts/statement.ts';

const time = '2026-01-05T10:00:00.000Z';

export const head: StatementHead = {
  ...{ account: 'default', addresses: ['0xaa'], token: '0xcc', decimals: 2, symbol: 'EURT' },
  ...{ complete: true, gaps: [], opening: { block: 1, time, balance: '1000', source: 'derived' } },
};

export const credit: StatementEntry = {
  ...{ time, block: 2, hash: '0x01', logIndex: 0, kind: 'transfer', direction: 'credit' },
  ...{ address: '0xaa', counterparty: '0xbb', amount: '5', reference: 'invoice-1' },
};

export const summary: StatementSummary = {
  ...{ credits: '5', debits: '0', closing: { block: 3, time, balance: '1005', source: 'chain' } },
  ...{ difference: '0', reconciled: true, unrecorded: 0, hidden: 0 },
};

export function rendered(format: StatementFormat, entries = [credit], end: Partial<StatementSummary> = {}): string {
  return format.start + entries.map(format.entry).join('') + format.end({ ...summary, ...end });
}
