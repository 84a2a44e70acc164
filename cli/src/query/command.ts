import {
  LEDGER_QUERIES,
  type LedgerQueryName,
  type LedgerQueryResult,
  type MissingBlocks,
} from '@quorum-operator/common/contracts/ledger-queries.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { timeRange } from '../base/durations.ts';
import { outputOption } from '../base/options.ts';
import { printable, printableJson } from '../base/printable.ts';
import { table } from '../base/table.ts';
import { gatewayOptions, withGateway } from '../gateway/options.ts';
import { queryOf } from '../gateway/pages.ts';

export const query: Runnable = command({
  name: 'query',
  usage: ['QUERY [options]'],
  description: `Query an organization's ledger through a gateway of its signer. The JWT needs the scope ledger:read.

Permissions: access to the gateway (docs/gateway-access.md).`,
  examples: {
    'List the accounts that sent transactions in the last 24 hours':
      'accounts -n demo-alpha --token-file token.jwt --since 24h',
  },
  arguments: '<question...>',
  actions: {
    accounts: 'List senders with their public, private, privacy marker and failed transactions, and created contracts.',
    nodes: "List validators that proposed blocks, connected nodes, and the network's Tessera nodes.",
    rates: 'Show public and private transactions per minute for each account.',
    contracts: 'Count the public and private contracts that were created.',
    connections: "List connections to the organization's nodes, with peer, address, start time and end time.",
    consensus: 'Show blocks, seals, missed turns, round changes and seconds between blocks for each proposer.',
    'rescan FROM TO': 'Scan this block range again. Needs the scope ledger:admin.',
  },
  options: {
    '--since <TIME>':
      'Start of the time range, as an RFC 3339 time or an age such as 90s, 1h30m or 1w. Default: no limit',
    '--until <TIME>': 'End of the time range, exclusive, in the same form. Default: now',
    '--limit <N>': 'Maximum number of rows, up to 10000. Default: 1000',
    ...outputOption,
    '--signer <NAME>': 'Name of the HsmSigner. Default: the only one in the namespace',
    ...gatewayOptions,
  },
  async run(values, [name = '', ...rest]) {
    const rescan = name === 'rescan' ? blocksOf(rest) : undefined;
    if (rescan === undefined) checkQueryName(name, rest);
    const parameters = queryOf({ ...timeRange(values, new Date()), limit: values.limit });
    if (rescan !== undefined) {
      await withGateway(values, (gateway) => gateway.call('POST', '/v1/ledger/rescans', rescan));
      process.stdout.write(`Requested a rescan of blocks ${rescan.from} to ${rescan.to}.\n`);
      return 0;
    }
    const result = await withGateway(values, (gateway) =>
      gateway.call<LedgerQueryResult>('GET', `/v1/ledger/${name}?${parameters}`),
    );
    process.stdout.write(values.output === 'json' ? printableJson(result) : renderResult(result));
    return 0;
  },
});

function checkQueryName(name: string, rest: string[]): void {
  if (LEDGER_QUERIES.includes(name as LedgerQueryName) && rest.length === 0) return;
  throw new Error(
    `unknown query ${[name, ...rest].join(' ')}. Expected one of ${LEDGER_QUERIES.join(', ')}, or rescan FROM TO`,
  );
}

function blocksOf(rest: string[]): { from: number; to: number } {
  const [from, to] = rest.map(Number);
  if (rest.length === 2 && Number.isSafeInteger(from) && Number.isSafeInteger(to)) return { from: from!, to: to! };
  throw new Error('usage: kubectl quorum query rescan FROM TO, where FROM and TO are block numbers');
}

export function renderResult({
  question,
  organization,
  since,
  until,
  block,
  missing,
  rows,
  more,
}: LedgerQueryResult): string {
  const range = `${since ?? 'the beginning'} to ${until ?? 'now'}`;
  const title = `${question} of ${organization}, ${range}${block === null ? '' : `, observed up to block ${block}`}`;
  const head = [title, ...missing.map(describeMissing)].map(printable).join('\n');
  if (rows.length === 0) return `${head}\nNo results.\n`;
  const columns = Object.keys(rows[0]!);
  const cells = rows.map((row) => columns.map((column) => cellOf(row[column])));
  const titles = columns.map((column) => column.toUpperCase().replaceAll('_', ' '));
  const tail = more ? 'More rows are available. Raise --limit, or narrow the time range.\n' : '';
  return `${head}\n${table([titles, ...cells])}${tail}`;
}

function describeMissing({ from, to, after, before, pending }: MissingBlocks): string {
  const times = [after && `after ${after}`, before && `before ${before}`].filter(Boolean).join(', ');
  const cause = pending ? 'are not stored yet' : "are outside the ledger's retention period or before its start block";
  return `Not included: blocks ${from} to ${to}${times && ` (${times})`} ${cause}.`;
}

function cellOf(value: unknown): string {
  if (value === null || value === undefined) return '-';
  // Abbreviate node public keys. -o json prints them in full.
  if (typeof value === 'string' && /^[0-9a-f]{128}$/.test(value)) return `${value.slice(0, 16)}…`;
  return String(value);
}
