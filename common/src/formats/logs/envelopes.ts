/**
 * Finds hash-chained lines in what kubectl, container runtimes, collectors and log stores wrap around them. No field name
 * is assumed, because most collectors let their users choose it.
 */
import { isDeepStrictEqual } from 'node:util';
import { parseJson } from '../../base/json.ts';
import type { LogCheckpoint } from './chain.ts';

type Fields = Record<string, unknown>;

export interface ChainedLine {
  /** The line as its gateway wrote it, unless `rebuilt`. */
  readonly text: string;
  readonly fields: Fields & {
    readonly chain: { readonly writer: string; readonly sequence: number; readonly previous: string };
    readonly logCheckpoint?: LogCheckpoint;
  };
  /** Whether a collector kept only the parsed fields, so that `text` is right only if it also kept their order. */
  readonly rebuilt: boolean;
  /** The JSON object that held the line in one of its fields. */
  readonly record?: Fields | undefined;
}

const CHAIN_AT_END = /"chain":\{"writer":"[^"]*","sequence":\d+,"previous":"[^"]*"\}\}$/;
const CHAIN_ANYWHERE = /chain\\*"+: ?\{\\*"+(?:writer|previous|sequence)/;
const JSON_STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/g;
const CSV_CELL = /"[^"]*(?:""[^"]*)*"/g;
const MAX_DEPTH = 32;

/** Whether the text seems to hold a chained line, in any quoting. */
export function mentionsChain(text: string): boolean {
  return text.includes('chain') && CHAIN_ANYWHERE.test(text);
}

/**
 * Splits an OTLP request into its records, and any other text at carriage returns. The collector's file exporter writes one
 * request per line. If the collector was killed mid-write, the next request follows on the same line and repeats all of
 * its content.
 */
export function recordsOf(text: string): string[] {
  if (!text.startsWith('{"resourceLogs":')) return text.split('\r');
  const requests = text.split(/(?=\{"resourceLogs":)/).map((request) => (parse(request) ?? {}) as OtlpLogs);
  const scopes = requests.flatMap(({ resourceLogs = [] }) => resourceLogs.flatMap(({ scopeLogs = [] }) => scopeLogs));
  return scopes.flatMap(({ logRecords = [] }) => logRecords.map(({ body }) => body?.stringValue ?? ''));
}

interface OtlpLogs {
  resourceLogs?: { scopeLogs?: { logRecords?: { body?: { stringValue?: string } }[] }[] }[];
}

/** Returns the chained lines in one line of a file. A query result can hold many. */
export function chainedLinesIn(input: string, depth = 0): ChainedLine[] {
  if (depth > MAX_DEPTH || !mentionsChain(input)) return [];
  const text = input.trim();
  // What precedes the JSON is a timestamp, a pod name, a tag or Loki's labels.
  const json = text.slice(Math.max(text.indexOf('{"'), 0), text.lastIndexOf('}') + 1);
  const value = (text.startsWith('[') ? parse(text) : undefined) ?? parse(json);
  if (value === undefined) return quotedIn(text).flatMap((each) => linesInString(each, depth));
  if (isChained(value) && CHAIN_AT_END.test(text) && !holdsOwnLine(value, depth))
    return [{ text: json, fields: value, rebuilt: false }];
  const found = linesInValue(value, depth);
  // A line that only differs in its spacing, or has a suffix, has been changed.
  if (found[0]?.fields === value && !('kubernetes' in value))
    return [{ ...found[0]!, text: text.slice(text.indexOf('{')), rebuilt: true }];
  return found;
}

/** Whether a collector merged the parsed fields into a record that still has the original line. */
function holdsOwnLine(value: ChainedLine['fields'], depth: number): boolean {
  return Object.values(value).some(
    (item) => typeof item === 'string' && linesInString(item, depth).some(({ fields }) => isSameLine(fields, value)),
  );
}

function linesInString(text: string, depth: number): ChainedLine[] {
  return mentionsChain(text) ? text.split('\n').flatMap((line) => chainedLinesIn(line, depth + 1)) : [];
}

function linesInValue(value: unknown, depth: number): ChainedLine[] {
  if (typeof value === 'string') return linesInString(value, depth);
  if (!isObject(value) || depth > MAX_DEPTH) return [];
  const inner = Object.values(value).flatMap((item) =>
    linesInValue(item, depth + 1).map((line) => (typeof item === 'string' ? { record: value, ...line } : line)),
  );
  if (Array.isArray(value)) return inner;
  const originals = inner.filter(({ rebuilt }) => !rebuilt);
  if (originals.length > 0) return originals;
  return isChained(value) ? [{ text: rebuild(value), fields: value, rebuilt: true }] : inner;
}

/** A line begins with `level` or `time`, and ends with `chain`. Fluent Bit puts its own fields before and after them. */
function rebuild(fields: Fields): string {
  const names = Object.keys(fields);
  const first = names.findIndex((name) => name === 'level' || name === 'time');
  const own = 'kubernetes' in fields ? names.slice(Math.max(first, 0), names.indexOf('chain') + 1) : names;
  return JSON.stringify(Object.fromEntries(own.map((name) => [name, fields[name]])));
}

/** Returns the quoted values of a CSV row, of logfmt, or of one line of indented JSON. */
function quotedIn(text: string): string[] {
  if (text.includes('""chain""'))
    return (text.match(CSV_CELL) ?? []).map((cell) => cell.slice(1, -1).replaceAll('""', '"'));
  return (text.match(JSON_STRING) ?? []).flatMap((literal) => (parse(`[${literal}]`) as unknown as string[]) ?? []);
}

/** Fields that collectors overwrite when they merge a line's fields into their record. */
const COLLECTOR_FIELDS = new Set(['time', 'level', 'log', 'message', 'stream', 'source', 'host', 'file', 'kubernetes']);

/** Whether the record also holds the line's parsed fields, which people read instead, with other values. */
export function hasDifferingCopy({ record, fields }: ChainedLine): boolean {
  const copies = [record, ...Object.values(record ?? {})].filter(isChained).filter((copy) => isSameLine(copy, fields));
  return copies.some((copy) =>
    Object.entries(fields).some(
      ([name, value]) => name in copy && !COLLECTOR_FIELDS.has(name) && !isDeepStrictEqual(copy[name], value),
    ),
  );
}

function isSameLine({ chain: one }: ChainedLine['fields'], { chain: other }: ChainedLine['fields']): boolean {
  return one.writer === other.writer && one.sequence === other.sequence;
}

export function parse(text: string): Fields | undefined {
  const value = parseJson(text);
  return isObject(value) ? value : undefined;
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null;
}

function isChained(value: unknown): value is ChainedLine['fields'] {
  if (!isObject(value) || !isObject(value.chain)) return false;
  const { writer, sequence, previous } = value.chain;
  return typeof writer === 'string' && Number.isSafeInteger(sequence) && typeof previous === 'string';
}
