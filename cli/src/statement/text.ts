import type {
  StatementBalance,
  StatementEntry,
  StatementFormat,
  StatementHead,
  StatementSummary,
} from '@quorum-operator/common/contracts/statement.ts';
import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { notesOf, runningRows, type StatementRow } from '@quorum-operator/common/formats/statement-rows.ts';
import { withTimes, zonedTimes } from '@quorum-operator/common/formats/zoned-time.ts';
import { printable } from '../base/printable.ts';
import { count } from '../base/table.ts';

const SIGNS = { credit: '+', debit: '-', internal: '' };
const SOURCES = { chain: '', derived: ', derived', unproven: ', UNPROVEN' };

const line = (text: string): string => `${printable(text).trimEnd()}\n`;

interface Layout {
  amountOf(amount: string): string;
  timeOf(time: string): string;
  row(
    time: string,
    entry: string,
    amount?: string,
    balance?: string,
    counterparty?: string,
    reference?: string,
  ): string;
}

/** The widths are fixed, because rows are printed as they arrive. The payer's text is last, so it can shift no column. */
function layoutOf(head: StatementHead, timeZone: string): Layout {
  const timeOf = zonedTimes(timeZone);
  const length = timeZone === 'UTC' ? 20 : 25;
  return {
    amountOf: (amount) => formatAmount(BigInt(amount), head.token === undefined ? COIN : head),
    timeOf,
    row(time, entry, amount = '', balance = '', counterparty = '', reference = '') {
      const amounts = [amount, balance].map((text) => text.padStart(22));
      return line([time.padEnd(length), entry.padEnd(11), ...amounts, counterparty.padEnd(42), reference].join('  '));
    },
  };
}

function linesOf(entry: StatementRow, { amountOf, timeOf, row }: Layout): string {
  const {
    time,
    kind,
    direction,
    amount,
    balance,
    counterparty = '-',
    counterpartyName,
    unrecorded,
    hash,
    logIndex,
  } = entry;
  const name = unrecorded
    ? 'UNRECORDED'
    : kind === 'unexplained'
      ? 'UNEXPLAINED'
      : kind === 'transfer'
        ? direction
        : kind;
  const source = `${kind} in transaction ${hash}${logIndex === undefined ? '' : `, log ${logIndex}`}`;
  return [
    row(timeOf(time), name, SIGNS[direction] + amountOf(amount), amountOf(balance), counterparty, entry.reference),
    // Below the address. After it, a payer's reference could pass for a name.
    counterpartyName === undefined ? '' : row('', '', '', '', counterpartyName),
    ...[...(unrecorded ? [source] : []), ...notesOf(entry, timeOf)].map((note) => row('', note)),
  ].join('');
}

export function statementText(head: StatementHead, timeZone = 'UTC'): StatementFormat {
  const layout = layoutOf(head, timeZone);
  const { amountOf, timeOf, row } = layout;
  const balanceRow = (name: string, { time, balance, block, source }: StatementBalance): string =>
    row(timeOf(time), name, '', amountOf(balance), `(block ${block}${SOURCES[source]})`);
  const rowsTo = runningRows(head);
  const linesTo = (entry?: StatementEntry): string =>
    rowsTo(entry)
      .map((each) => linesOf(each, layout))
      .join('');
  const { since = 'the genesis', until = 'the next block' } = head.period ?? head;
  return {
    start: [
      line(`Account ${head.account} (${head.addresses.join(', ')}), token ${head.token ?? 'native'}`),
      line(withTimes(`Period from ${since} up to, but not including, ${until} (${timeZone})`, timeOf)),
      '\n',
      row('TIME', 'ENTRY', 'AMOUNT', 'BALANCE', 'COUNTERPARTY', 'REFERENCE'),
      balanceRow('opening', head.opening),
    ].join(''),
    entry: linesTo,
    end(summary) {
      const { closing, credits, debits, difference, hidden } = summary;
      const notes = [
        `Credits ${amountOf(credits)}, debits ${amountOf(debits)}, difference ${amountOf(difference)}.`,
        ...(hidden > 0 ? [`Hidden: ${count(hidden, 'zero-value transfer')}. See --zero.`] : []),
        ...(summary.reconciledUpTo ? [] : head.gaps).map(({ message }) => `Incomplete: ${withTimes(message, timeOf)}`),
        verdictOf(summary, timeZone),
      ];
      return `${linesTo()}${balanceRow('closing', closing)}\n${notes.map(line).join('')}`;
    },
  };
}

export function verdictOf({ reconciled, reconciledUpTo, unrecorded }: StatementSummary, timeZone = 'UTC'): string {
  const debits = unrecorded > 0 ? ` The signer has NO RECORD of ${count(unrecorded, 'debit')}.` : '';
  if (reconciledUpTo)
    return `Reconciled up to ${zonedTimes(timeZone)(reconciledUpTo)}. The period has not ended.${debits}`;
  return `${reconciled ? 'Reconciled' : 'NOT RECONCILED'} with the chain.${debits}`;
}
