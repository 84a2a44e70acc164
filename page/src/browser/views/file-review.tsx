/** The contents of a payment file, which look the same to its payer and its approvers. */
import type { ComponentChildren, VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import type { Schemas } from '../api/types.ts';
import { Input } from '../ui/form.tsx';
import { Badge, Facts, Notice } from '../ui/layout.tsx';
import { useFilters } from '../ui/navigation.ts';
import { type Columns, Table } from '../ui/table.tsx';
import { amountOf, counted, Figure, Text } from '../ui/text.tsx';
import { sentences } from '../ui/wording.ts';
import { FileProblems, type PaymentFile } from './file-parts.tsx';
import { inUnitOf, type PayeeTotal, payeeTotals, type Row } from './file-totals.ts';
import { ACCEPTED_DOUBT, Payee, Token } from './terms.tsx';

interface Props {
  readonly name?: string;
  readonly totals: PaymentFile['totals'];
  readonly rows?: readonly Row[];
  readonly warnings?: Schemas['FileProblem'][];
  readonly more: Record<string, ComponentChildren>;
  /** False if the rows have no state, or it may have changed since. */
  readonly withState: boolean;
}

export function FileReview({ name, totals, rows = [], warnings = [], more, withState }: Props): VNode {
  const byLine = new Map<number | undefined, string[]>(rows.map(({ line }) => [line, []]));
  for (const { line, message, accepted } of warnings)
    byLine.get(line)?.push(sentences(accepted ? ACCEPTED_DOUBT : undefined, message));
  const warned = rows.filter(({ line }) => byLine.get(line)!.length > 0);
  const payees = useMemo(() => payeeTotals(rows), [rows]);
  const terms: Columns<PayeeTotal | Row> = {
    Payee: (row) => <Payee {...row} />,
    ...(totals.length > 1 && { Token: ({ token }) => <Token of={token} /> }),
  };
  const columns = rowColumns(terms, withState);
  const Warning = ({ line }: Row): VNode[] => byLine.get(line)!.map((message) => <p key={message}>{message}</p>);
  return (
    <>
      {warned.length > 0 && <Notice tone="warn" title={`Check ${counted(warned.length, 'row')} with warnings below`} />}
      <FileProblems kind="warning" of={warnings.filter(({ line }) => !byLine.has(line))} />
      <FileTotals totals={totals} more={{ File: name && <Text of={name} />, ...more }} />
      {warned.length > 0 && (
        <>
          <h2>Rows with warnings</h2>
          <Table
            what="rows with warnings"
            columns={{ ...rowColumns(terms, false), Warning }}
            rows={warned}
            perPage={10}
          />
        </>
      )}
      {payees.length > 0 && (
        <>
          <h2>Totals per payee</h2>
          <Table
            what="payees"
            columns={{ ...terms, Rows: ({ count }: PayeeTotal) => count, Amount: amountOf }}
            rows={payees}
            perPage={10}
          />
        </>
      )}
      <h2>All rows</h2>
      <AllRows columns={columns} rows={rows} />
    </>
  );
}

const ROWS_PER_PAGE = 20;

function AllRows({ columns, rows }: { columns: Columns<Row>; rows: readonly Row[] }): VNode {
  const [{ find = '' }, setFilters] = useFilters();
  const wanted = find.trim().toLowerCase();
  const found = rows.filter(
    ({ line, reference, recipient, recipientName, formerPayee }) =>
      String(line) === wanted ||
      [reference, recipient, recipientName ?? formerPayee?.name].some((text) => text?.toLowerCase().includes(wanted)),
  );
  return (
    <>
      {rows.length > ROWS_PER_PAGE && (
        <Input
          label="Find a line, payee or reference"
          name="find"
          type="search"
          defaultValue={find}
          onInput={({ currentTarget }) => setFilters({ find: currentTarget.value })}
        />
      )}
      <Table
        key={find}
        what={wanted ? 'matching rows' : 'rows'}
        columns={columns}
        rows={found}
        perPage={ROWS_PER_PAGE}
      />
    </>
  );
}

function FileTotals({
  totals,
  more,
}: {
  totals: PaymentFile['totals'];
  more: Record<string, ComponentChildren>;
}): VNode {
  return (
    <section class="card stack">
      {totals.map((total) => (
        <div key={total.token}>
          <Figure of={amountOf(total)} />
          <small>
            {counted(total.count, 'payment')} in{' '}
            {total.token ? (
              <>
                token <code>{total.token}</code>
              </>
            ) : (
              "the network's coin"
            )}
          </small>
        </div>
      ))}
      <Facts of={more} />
    </section>
  );
}

const STATES = {
  unpaid: ['plain', 'Unpaid'],
  sent: ['note', 'In progress'],
  paid: ['good', 'Paid'],
  unknown: ['warn', 'Outcome unknown'],
} as const;

function rowColumns(terms: Columns<Row>, withState: boolean): Columns<Row> {
  return {
    Line: ({ line }) => line,
    Reference: ({ reference, transactionId }) =>
      transactionId ? (
        <a href={`#/payments/${transactionId}`}>
          <Text of={reference} />
        </a>
      ) : (
        <Text of={reference} />
      ),
    ...terms,
    Amount: (row) => (
      <>
        {amountOf(row)}
        {row.received && <small>Received {amountOf(inUnitOf(row, BigInt(row.received)))}</small>}
      </>
    ),
    ...(withState && { Status: ({ state = 'unknown' }) => <Badge tone={STATES[state][0]}>{STATES[state][1]}</Badge> }),
  };
}
