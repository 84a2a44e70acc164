import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Button, Select } from './form.tsx';
import { useLoad } from './hooks.ts';
import { Loaded } from './layout.tsx';
import { usePosition } from './navigation.ts';

export type Columns<Row> = Readonly<Record<string, (row: Row) => ComponentChildren>>;

interface TableProps<Row> {
  /** What the rows are, in the plural. */
  readonly what: string;
  readonly columns: Columns<Row>;
}

interface RowsProps<Row> extends TableProps<Row> {
  readonly rows: readonly Row[];
  readonly perPage?: number;
  /** A new object turns to the row with this index, and gives it the focus. */
  readonly target?: { readonly index: number };
}

/** On a phone, each row is a block with labels. */
export function Table<Row>({ what, columns, rows, perPage = 100, target }: RowsProps<Row>): VNode {
  const [wanted, setWanted] = usePosition(what);
  const card = useRef<HTMLDivElement>(null);
  const starts = Array.from({ length: Math.ceil(rows.length / perPage) }, (_, page) => page * perPage);
  const start = starts.findLast((at) => at <= Number(wanted)) ?? 0;
  const turn = (to: number): void => {
    setWanted(String(to || ''));
    card.current?.scrollIntoView();
  };
  useLayoutEffect(() => {
    if (target === undefined) return;
    setWanted(String(target.index || ''));
    requestAnimationFrame(() => card.current?.querySelector<HTMLElement>('tr[tabindex]')?.focus());
  }, [target]);
  if (rows.length === 0) return <p class="card empty">There are no {what}.</p>;
  const names = Object.keys(columns);
  return (
    <div class="card table" ref={card}>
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
          {rows.slice(start, start + perPage).map((row, index) => (
            <tr key={index} tabIndex={start + index === target?.index ? -1 : undefined}>
              {names.map((name) => (
                <td key={name} data-column={name}>
                  <div>{columns[name]!(row)}</div>
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {starts.length > 1 && (
        <div class="pager">
          <Select
            label={`Page of the ${what}`}
            value={String(start)}
            onChange={(value) => turn(Number(value))}
            options={starts.map((at) => [
              String(at),
              `${at + 1} to ${Math.min(at + perPage, rows.length)} of ${rows.length}`,
            ])}
          />
          {start + perPage < rows.length && <Button onClick={() => turn(start + perPage)}>Next</Button>}
        </div>
      )}
    </div>
  );
}

interface PagedProps<Row> extends TableProps<Row> {
  read(before: string | undefined): Promise<{ rows: Row[]; next?: string }>;
}

/** A list that the gateway returns in pages, newest first. */
export function PagedTable<Row>(props: PagedProps<Row>): VNode {
  const [position, setPosition] = usePosition(`older ${props.what}`);
  const cursors = position.split(' ').filter(Boolean);
  return <Page key={position} {...props} cursors={cursors} onTurn={(next) => setPosition(next.join(' '))} />;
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
