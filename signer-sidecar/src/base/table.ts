/** Finds the table in a file that a spreadsheet saved: its encoding, separator, header and records. */
import { isUtf8 } from 'node:buffer';
import { pipeline } from 'node:stream/promises';
import { decodeText } from '@quorum-operator/common/base/decode-text.ts';
import { MAX_FILE_BYTES, MAX_FILE_ROWS } from '@quorum-operator/common/contracts/payment-file.ts';
import { CsvError, type Options, Parser } from 'csv-parse';
import { parse } from 'csv-parse/sync';
import type { RpcError } from './errors.ts';
import { unreadable } from './file-problems.ts';
import { countNamed, type Header, listed, requiredText } from './header.ts';
import { mapPaced, paced } from './paced.ts';
import { Turns } from './turns.ts';

const MAX_TITLE_LINES = 50;
const MAX_LINE_LENGTH = 32_768;
/** Leaves room for totals rows. */
const MAX_RECORDS = MAX_FILE_ROWS + 1_000;
const MAX_CELLS = 1_000_000;
/** As in Excel. */
const MAX_COLUMNS = 16_384;
/** The parser can need a millisecond for 50 short rows. */
const CHUNK_BYTES = 4_096;
const SAVE_AS_CSV = 'Save the sheet as "CSV UTF-8".';
/** A letter of UTF-8 that was read as Windows-1252, such as "Ã¼" for "ü". */
export const MISREAD_UTF8: RegExp = /[ÂÃÅ][\u00a0-\u00bfŸ„œ‰‡]|â€/;

export interface TableRecord {
  readonly line: number;
  readonly cells: readonly string[];
}

export interface Table {
  readonly delimiter: string;
  readonly titles: readonly TableRecord[];
  readonly header: TableRecord;
  /** Without empty records. */
  readonly records: readonly TableRecord[];
}

export const tooManyRows = (): RpcError =>
  unreadable('too_many_rows', `the file has more than ${MAX_FILE_ROWS.toLocaleString('en')} rows`, 'Split the file.');

/** A line that may be the header, split at one of the separators. */
interface Candidate extends TableRecord {
  readonly delimiter: string;
  /** The line's offset in the text. */
  readonly start: number;
}

const tooLarge = (problem: string): RpcError =>
  unreadable('too_large', `the file ${problem}`, 'Remove other columns, or split the file.');

const readers = new Turns();

/**
 * Returns what `read` makes of the table. Files take turns, because a table can need ten times the memory of its file.
 * @throws RpcError file_refused
 */
export async function readTable<T>(bytes: Buffer, expected: Header, read: (table: Table) => Promise<T>): Promise<T> {
  const { reached, pass } = readers.next();
  await reached;
  return tableOf(bytes, expected).then(read).finally(pass);
}

/** Works on whole lines, 64 KiB at a time. `replace` would need 64 bytes for each of millions of matches. */
async function replaced(text: string, pattern: RegExp, by: string): Promise<string> {
  const parts = text.matchAll(/.{1,65536}[^\r\n]*\r{0,2}\n?/gs);
  return (await mapPaced(parts, ([part]) => part.split(pattern).join(by))).join('');
}

async function tableOf(bytes: Buffer, expected: Header): Promise<Table> {
  const text = await replaced(await paced(() => decode(bytes)), /\r{1,2}\n|\r/, '\n');
  const lines = text.split('\n', MAX_TITLE_LINES);
  const { line, delimiter, start } = await findHeader(text, lines, expected);
  const titles = await mapPaced(lines.slice(0, line - 1).entries(), ([above, title]) => ({
    line: above + 1,
    cells: firstRecord(title.slice(0, MAX_LINE_LENGTH), delimiter),
  }));
  const [header, ...records] = await recordsOf(text.slice(start), delimiter, line - 1);
  return { delimiter, titles, header: header!, records };
}

/** The header is the first line that names two columns. Synonyms count only if no line does so without them. */
async function findHeader(text: string, lines: readonly string[], expected: Header): Promise<Candidate> {
  const declared = /^"?sep=([^"\n])/i.exec(text)?.[1];
  let best: (Candidate & { count: number }) | undefined;
  let start = 0;
  for (const [at, { length }] of lines.entries()) {
    for (const delimiter of length === 0 ? [] : [...(declared ?? ''), ',', ';', '\t']) {
      const cells = await paced(() => firstRecord(text.slice(start, start + MAX_LINE_LENGTH), delimiter));
      const candidate = { line: at + 1, cells, delimiter, start };
      if (countNamed(expected, cells, false) >= 2) return candidate;
      const count = countNamed(expected, cells, true);
      if (cells.filter(Boolean).length > 1 && count > (best?.count ?? -1)) best = { ...candidate, count };
    }
    start += length + 1;
  }
  if (best !== undefined && best.count >= 2) return best;
  if (text.includes('\0'))
    throw unreadable('not_text', 'the file is binary, or UTF-16 without a byte order mark', SAVE_AS_CSV);
  const found = best === undefined ? '' : `. Line ${best.line} has ${listed(best.cells)}`;
  throw unreadable(
    'no_header',
    text.trim() === ''
      ? 'the file is empty'
      : `none of the first ${MAX_TITLE_LINES} lines names the required columns${found}`,
    `Name the columns ${requiredText(expected)}, separated by commas, semicolons or tabs.`,
  );
}

function decode(bytes: Buffer): string {
  if (bytes.length > MAX_FILE_BYTES) throw tooLarge(`is larger than ${MAX_FILE_BYTES / 2 ** 20} MiB`);
  // ZIP (xlsx, ods), xls, PDF and gzip.
  if (/^(504b0304|d0cf11e0|25504446|1f8b)/.test(bytes.toString('hex', 0, 4)))
    throw unreadable('not_text', 'the file is a workbook, an archive or a PDF, not text', SAVE_AS_CSV);
  // Excel's plain CSV is Windows-1252.
  return decodeText(bytes, isUtf8(bytes) ? 'utf-8' : 'windows-1252');
}

const optionsOf = (delimiter: string): Options => ({
  delimiter,
  record_delimiter: '\n',
  relax_column_count: true,
  relax_quotes: true,
  trim: true,
});

function firstRecord(text: string, delimiter: string): string[] {
  try {
    return parse(text, { ...optionsOf(delimiter), to: 1 })[0] ?? [];
  } catch {
    return [];
  }
}

async function* chunksOf(bytes: Buffer): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) yield await paced(() => bytes.subarray(at, at + CHUNK_BYTES));
}

async function recordsOf(text: string, delimiter: string, linesAbove: number): Promise<TableRecord[]> {
  const records: TableRecord[] = [];
  const collect = (cells: string[], { lines }: { lines: number }): null => {
    if (cells.length > MAX_COLUMNS) throw tooLarge(`has more than ${MAX_COLUMNS.toLocaleString('en')} columns`);
    const line = linesAbove + lines + 1 - cells.join('').split('\n').length;
    if (records.push({ line, cells: cells.map((cell) => cell.trim()) }) > MAX_RECORDS) throw tooManyRows();
    // A short row counts as wide as the header.
    if (records.length * records[0]!.cells.length > MAX_CELLS) throw tooLarge('has more than a million cells');
    return null;
  };
  // A sheet can end in a million empty rows, and the parser is slow to skip those that have separators.
  const emptied = await replaced(text, /^[,;\t ]+$|^""(?:[,;\t]""){0,1000}$/m, '');
  if (await paced(() => emptied.split(delimiter, MAX_CELLS + 1).length > MAX_CELLS))
    throw tooLarge('has more than a million cells');
  try {
    const parser = new Parser({ ...optionsOf(delimiter), skip_empty_lines: true, on_record: collect });
    await pipeline(chunksOf(Buffer.from(emptied)), parser);
    return records.filter(({ cells }) => cells.some(Boolean));
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    const line =
      error.code === 'CSV_QUOTE_NOT_CLOSED'
        ? (records.at(-1)?.line ?? linesAbove) + 1
        : linesAbove + Number(error.lines);
    throw unreadable(
      'malformed',
      'a quoted cell does not end with its quotation mark',
      `Remove the quotation marks. ${SAVE_AS_CSV}`,
      line,
    );
  }
}
