/** Finds the columns of a spreadsheet by the names in its header. */
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { quoted } from './file-problems.ts';

/** No column has a longer name, and normalizing a long cell can take quadratic time. */
const MAX_NAME_LENGTH = 100;

export const plainName = (header: string): string =>
  header
    .slice(0, MAX_NAME_LENGTH)
    .normalize('NFKC')
    .toLowerCase()
    .replace(/[\s_:*#\p{Cf}-]/gu, '');

/** The patterns match a `plainName`. A cell that matches an earlier pattern wins, and the later cell is ignored. */
interface ColumnNames {
  readonly names: readonly RegExp[];
  /** What other programs call the column. A title line can have these words too. */
  readonly synonyms?: readonly RegExp[];
  readonly isOptional?: boolean;
}

export type Header<Column extends string = string> = Readonly<Record<Column, ColumnNames>>;

const entriesOf = <Column extends string>(header: Header<Column>): [Column, ColumnNames][] =>
  Object.entries(header) as [Column, ColumnNames][];

const patternsOf = ({ names, synonyms = [] }: ColumnNames): RegExp[] => [...names, ...synonyms];

export function isNameOf(column: ColumnNames, cell: string): boolean {
  const name = plainName(cell);
  return patternsOf(column).some((pattern) => pattern.test(name));
}

/** Each of 50 lines is tried with four separators. */
const MAX_SEARCHED = 1_000;

/** Counts the columns that a line names. */
export function countNamed(header: Header, cells: readonly string[], withSynonyms: boolean): number {
  const columns = Object.values(header).map((column) => (withSynonyms ? column : { names: column.names }));
  const names = [...new Set(cells)].slice(0, MAX_SEARCHED).map(plainName);
  return columns.filter((column) => patternsOf(column).some((pattern) => names.some((name) => pattern.test(name))))
    .length;
}

export const requiredText = (header: Header): string =>
  new Intl.ListFormat('en-GB').format(entriesOf(header).flatMap(([name, { isOptional }]) => (isOptional ? [] : name)));

const MAX_LISTED = 8;

export function listed(cells: readonly string[]): string {
  const filled = cells.filter(Boolean);
  return [...filled.slice(0, MAX_LISTED).map(quoted), ...(filled.length > MAX_LISTED ? ['…'] : [])].join(', ');
}

/** Returns the column of each cell, and an error for each column that is missing or named twice. */
export function readHeader<Column extends string>(
  header: Header<Column>,
  { line, cells }: { line: number; cells: readonly string[] },
): { columns: (Column | undefined)[]; errors: FileProblem[] } {
  const plain = cells.map(plainName);
  const columns: (Column | undefined)[] = cells.map(() => undefined);
  const errors: FileProblem[] = [];
  for (const [column, names] of entriesOf(header)) {
    const best = patternsOf(names).find((pattern) => plain.some((name) => pattern.test(name)));
    const found = plain.flatMap((name, at) => (best?.test(name) ? at : []));
    if (found.length === 1) columns[found[0]!] = column;
    if (found.length === 1 || (found.length === 0 && names.isOptional)) continue;
    const message =
      found.length === 0
        ? `the header has no column for the ${column}, only ${listed(cells)}`
        : `the header has ${found.length} columns for the ${column}: ${listed(found.map((at) => cells[at]!))}`;
    errors.push({ line, column, reason: 'invalid_header', message, action: `Name exactly one column ${column}.` });
  }
  return { columns, errors };
}
