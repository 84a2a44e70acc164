import { csvCell } from '@quorum-operator/common/formats/csv.ts';
import { printable, printableJson } from '../base/printable.ts';
import { table } from '../base/table.ts';

export const listOutputOption = {
  '-o, --output <FORMAT>': { help: 'Output format', choices: ['text', 'json', 'csv'] },
} as const;

export type Columns<Item> = Readonly<Record<string, (item: Item) => string | number | boolean | undefined>>;

export interface Listing<Item> {
  /** The list's field in the JSON output, such as `payments`. */
  readonly name: string;
  /** The CSV columns, by header. Scripts read them by position, so new columns go last. */
  readonly columns: Columns<Item>;
  /** Replacements for `columns` in the text format. */
  readonly text?: Columns<Item>;
  /** The columns that the table shows. */
  readonly brief: readonly string[];
  /** Further columns, which the table shows if a row has a value. */
  readonly occasional?: readonly string[];
}

export function cellsOf<Item>(columns: Columns<Item>, item: Item, names: readonly string[]): string[] {
  return names.map((name) => printable(String(columns[name]!(item) ?? '')));
}

export function renderList<Item>(
  listing: Listing<Item>,
  items: readonly Item[],
  format: 'text' | 'json' | 'csv',
): string {
  const { name, columns, text, brief, occasional = [] } = listing;
  if (format === 'json') return printableJson({ [name]: items });
  if (format === 'csv') {
    const names = Object.keys(columns);
    const rows = [names, ...items.map((item) => cellsOf(columns, item, names))];
    return rows.map((row) => `${row.map(csvCell).join(',')}\n`).join('');
  }
  if (items.length === 0) return `No ${name} found.\n`;
  const readable = { ...columns, ...text };
  const shown = [...brief, ...occasional.filter((column) => items.some(readable[column]!))];
  const rows = items.map((item) => cellsOf(readable, item, shown).map((cell) => cell || '-'));
  return table([shown.map((column) => column.toUpperCase().replaceAll('_', ' ')), ...rows]);
}
