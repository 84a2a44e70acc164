import { parseJson } from '@quorum-operator/common/base/json.ts';
import { printable } from '../base/printable.ts';

export interface Line {
  /** RFC 3339. The line's own timestamp, or else the container runtime's. */
  readonly time: string;
  readonly level: Level;
  readonly message: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

export const LEVELS = ['trace', 'debug', 'info', 'warn', 'error'] as const;
export type Level = (typeof LEVELS)[number];

const NUMERIC_LEVELS: readonly [number, Level][] = [
  [50, 'error'],
  [40, 'warn'],
  [30, 'info'],
  [20, 'debug'],
  [0, 'trace'],
];
const NAMED_LEVELS: Record<string, Level> = {
  trce: 'trace',
  trace: 'trace',
  dbug: 'debug',
  debug: 'debug',
  info: 'info',
  warn: 'warn',
  warning: 'warn',
  eror: 'error',
  error: 'error',
  fatal: 'error',
  crit: 'error',
};

/** Field names used by pino (operator and sidecar), GoQuorum, Tessera's logback and Postgres. */
const TIMES = ['time', 't', 'timestamp', '@timestamp', 'ts'];
const LEVEL_NAMES = ['level', 'lvl', 'error_severity', 'severity'];
const MESSAGES = ['msg', 'message'];
/** Fields that add nothing when the pod and container are printed with the line. */
const OMITTED_FIELDS = new Set(['pid', 'hostname', 'v', 'chain']);

/** @param text a line from the log API with `timestamps=true`: the timestamp, a space, then the content */
export function parseLine(text: string): Line {
  const { runtimeTime, content } = splitTimestamp(text);
  const value = object(content);
  if (value === undefined) return { time: runtimeTime, level: 'info', message: content, fields: {} };
  const [time, level, message] = [TIMES, LEVEL_NAMES, MESSAGES].map((names) => names.find((name) => name in value));
  const known = new Set([time, level, message]);
  const fields = Object.fromEntries(
    Object.entries(value).filter(([name]) => !known.has(name) && !OMITTED_FIELDS.has(name)),
  );
  return {
    time: timeOf(time && value[time]) ?? runtimeTime,
    level: levelOf(level && value[level]),
    message: message === undefined ? '' : String(value[message]),
    fields,
  };
}

export function splitTimestamp(text: string): { readonly runtimeTime: string; readonly content: string } {
  const cut = text.indexOf(' ');
  const runtimeTime = cut > 0 && /^\d{4}-\d\d-\d\dT/.test(text) ? text.slice(0, cut) : '';
  return { runtimeTime, content: runtimeTime === '' ? text : text.slice(cut + 1) };
}

function object(text: string): Record<string, unknown> | undefined {
  return text.startsWith('{') ? (parseJson(text) as Record<string, unknown> | undefined) : undefined;
}

function timeOf(value: unknown): string | undefined {
  const time = typeof value === 'number' ? new Date(value) : typeof value === 'string' ? new Date(value) : undefined;
  return time === undefined || Number.isNaN(time.getTime()) ? undefined : time.toISOString();
}

function levelOf(value: unknown): Level {
  if (typeof value === 'number') return NUMERIC_LEVELS.find(([least]) => value >= least)?.[1] ?? 'trace';
  return NAMED_LEVELS[String(value ?? '').toLowerCase()] ?? 'info';
}

export function renderLine(source: string, { time, level, message, fields }: Line): string {
  const rest = Object.entries(fields).map(([name, value]) => {
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    return `${name}=${/[\s"=]/.test(text) ? JSON.stringify(text) : text}`;
  });
  return escaped(
    [time, source, level.toUpperCase().padEnd(5), message, ...rest].filter((part) => part !== '').join(' '),
  );
}

/** Keeps tabs, which indent stack traces. */
function escaped(text: string): string {
  const controls = text.replace(/[^\P{Cc}\t]/gu, (c) => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return controls.split('\t').map(printable).join('\t');
}
