import type {
  StatementBalance,
  StatementFormat,
  StatementHead,
  StatementSummary,
} from '@quorum-operator/common/contracts/statement.ts';
import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { printable } from '../base/printable.ts';
import { count } from '../base/table.ts';

const SIGNS = { credit: '+', debit: '-', internal: '' };
const SOURCES = { chain: '', derived: ', derived', unproven: ', UNPROVEN' };

const line = (text: string): string => `${printable(text).trimEnd()}\n`;

/** The widths are fixed, because rows are printed as they arrive. The payer's text is last, so it can shift no column. */
function row(time: string, entry: string, amount: string, counterparty = '', reference = ''): string {
  const cells = [time.replace('.000Z', 'Z').padEnd(20), entry.padEnd(10), amount.padStart(22), counterparty.padEnd(42)];
  return line([...cells, reference].join('  '));
}

export function statementText(head: StatementHead): StatementFormat {
  const amountOf = (amount: string): string => formatAmount(BigInt(amount), head.token === undefined ? COIN : head);
  const balanceRow = (name: string, { time, balance, block, source }: StatementBalance): string =>
    row(time, name, amountOf(balance), `(block ${block}${SOURCES[source]})`);
  return {
    start: [
      line(`Account ${head.account} (${head.addresses.join(', ')}), token ${head.token ?? 'native'}`),
      '\n',
      row('TIME', 'ENTRY', 'AMOUNT', 'COUNTERPARTY', 'REFERENCE'),
      balanceRow('opening', head.opening),
    ].join(''),
    entry({ time, kind, direction, amount, counterparty = '-', counterpartyName, reference, unrecorded, hash }) {
      const name = unrecorded ? 'UNRECORDED' : kind === 'transfer' ? direction : kind;
      // Below the address. After it, a payer's reference could pass for a name.
      const payee = counterpartyName === undefined ? '' : row('', '', '', counterpartyName);
      const entry = row(time, name, SIGNS[direction] + amountOf(amount), counterparty, reference) + payee;
      return unrecorded ? entry + row('', `${kind} in transaction ${hash}`, '') : entry;
    },
    end(summary) {
      const { closing, credits, debits, difference, hidden } = summary;
      const notes = [
        `Credits ${amountOf(credits)}, debits ${amountOf(debits)}, difference ${amountOf(difference)}.`,
        ...(hidden > 0 ? [`Hidden: ${count(hidden, 'zero-value transfer')}. See --zero.`] : []),
        ...head.gaps.map(({ message }) => `Incomplete: ${message}`),
        verdictOf(summary),
      ];
      return `${balanceRow('closing', closing)}\n${notes.map(line).join('')}`;
    },
  };
}

export function verdictOf({ reconciled, unrecorded }: StatementSummary): string {
  const debits = unrecorded > 0 ? ` The signer has NO RECORD of ${count(unrecorded, 'debit')}.` : '';
  return `${reconciled ? 'Reconciled' : 'NOT RECONCILED'} with the chain.${debits}`;
}
