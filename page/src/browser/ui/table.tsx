import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { Button } from './form.tsx';
import { useLoad } from './hooks.ts';
import { Loaded } from './layout.tsx';

const ROWS_SHOWN = 200;

export type Columns<Row> = Readonly<Record<string, (row: Row) => ComponentChildren>>;

interface TableProps<Row> {
  /** What the rows are, in the plural. */
  readonly what: string;
  readonly columns: Columns<Row>;
}

/** On a phone, each row is a block with labels. */
export function Table<Row>({ what, columns, rows }: TableProps<Row> & { rows: readonly Row[] }): VNode {
  const [shown, setShown] = useState(ROWS_SHOWN);
  if (rows.length === 0) return <p class="card empty">There are no {what}.</p>;
  const names = Object.keys(columns);
  return (
    <div class="card table">
      <table aria-label={what}>
        <thead>
          <tr>
            {names.map((name) => (
              <th key={name} scope="col" data-column={name}>
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, shown).map((row, index) => (
            <tr key={index}>
              {names.map((name) => (
                <td key={name} data-column={name}>
                  <div>{columns[name]!(row)}</div>
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > shown && (
        <p class="empty">
          Showing {shown} of {rows.length} {what}.{' '}
          <Button kind="link" onClick={() => setShown(shown * 5)}>
            Show more
          </Button>
        </p>
      )}
    </div>
  );
}

interface PagedProps<Row> extends TableProps<Row> {
  read(before: string | undefined): Promise<{ rows: Row[]; next?: string }>;
}

/** A list that the gateway returns in pages, newest first. */
export function PagedTable<Row>(props: PagedProps<Row>): VNode {
  const [cursors, setCursors] = useState<string[]>([]);
  return <Page key={cursors.length} {...props} cursors={cursors} onTurn={setCursors} />;
}

function Page<Row>({
  read,
  cursors,
  onTurn,
  ...table
}: PagedProps<Row> & { cursors: string[]; onTurn(cursors: string[]): void }): VNode {
  const page = useLoad(
    () => read(cursors.at(-1)),
    () => 15,
  );
  return (
    <Loaded from={page} what={table.what}>
      {({ rows, next }) => (
        <>
          <Table {...table} rows={rows} />
          <div class="actions">
            {cursors.length > 0 && <Button onClick={() => onTurn(cursors.slice(0, -1))}>Newer</Button>}
            {next && <Button onClick={() => onTurn([...cursors, next])}>Older</Button>}
          </div>
        </>
      )}
    </Loaded>
  );
}
