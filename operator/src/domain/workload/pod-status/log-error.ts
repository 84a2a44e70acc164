import { parseJson } from '@quorum-operator/common/base/json.ts';

/** For containers that do not write a termination message: the kubelet then uses the end of the log (80 lines, 2048 bytes). */
export const REPORT_ERRORS = { terminationMessagePolicy: 'FallbackToLogsOnError' } as const;

const MAX_LENGTH = 400;

/** The time, process and level that geth, Postgres and Tessera print before a message. */
const PREFIX =
  /^(?:(?<geth>[A-Z]{4,5}) ?\[[^\]]*\] |\d{4}-\d\d-\d\d[ T][\d:.,]+ ?(?:[A-Z]{1,4}(?= \[))? (?:\[[^\]]*\] )?)/;
const FATAL = /^(Fatal:|FATAL|PANIC|panic:|fatal error:|\w*(Error|Exception)( \[\w+\])?:|Caused by:)/;
/** Postgres reports these per connection, also during a normal start or shutdown. */
const CONNECTION_REFUSED = /the database system is|terminating connection/;
/** Stack traces and register dumps of Go, Node.js and Java. */
const TRACE = /^(\s|$|goroutine \d|created by |[\w./*()[\]-]+\(.*\)$|\w+\s+0x[0-9a-f]+$|Node\.js v\d)/;

interface Line {
  readonly text: string;
  /** `plain` is text that bypassed the logger, as a program prints just before it exits. */
  readonly level: 'fatal' | 'error' | 'plain' | 'other';
}

/** Returns the last fatal line, or else the plain text that ends the log, or else the last logged error. */
export function errorIn(log: string): string | undefined {
  const lines = log.replace(PEM, REDACTED).trimEnd().split(/\r?\n/).map(parse);
  const ending = lines.slice(lines.findLastIndex(({ level }) => level !== 'plain') + 1).map(({ text }) => text);
  const last = (expected: Line['level']) => lines.findLast(({ level }) => level === expected)?.text;
  const error = last('fatal') ?? (ending.join(' ') || last('error'));
  return error === undefined ? undefined : quotable(error);
}

function parse(line: string): Line {
  if (line.startsWith('{')) return parseRecord(line);
  const prefix = PREFIX.exec(line);
  const text = line.slice(prefix?.[0].length ?? 0);
  const level = prefix?.groups?.geth;
  if (level === 'CRIT' || (FATAL.test(text) && !CONNECTION_REFUSED.test(text))) return { text, level: 'fatal' };
  if (level === 'ERROR' || text.startsWith('ERROR')) return { text, level: 'error' };
  // The kubelet may cut the first line anywhere, which leaves the end of a JSON record.
  return { text, level: prefix || TRACE.test(line) || line.endsWith('}') ? 'other' : 'plain' };
}

/** Keeps only the message and the error of a JSON record from geth or the sidecar. */
function parseRecord(line: string): Line {
  const { lvl, level = lvl, msg, err } = Object(parseJson(line));
  const text = [msg, err?.message ?? err].filter((part) => typeof part === 'string').join(': ');
  if (['crit', 'fatal', 60].includes(level)) return { text, level: 'fatal' };
  return { text, level: ['eror', 'error', 50].includes(level) ? 'error' : 'other' };
}

const REDACTED = '[redacted]';
const PEM = /-----BEGIN [\s\S]*?(-----END [^-]*-----|$)/g;
const SECRETS: readonly RegExp[] = [
  PEM,
  /(?<=:\/\/)[^\s/]*(?=@)/g,
  /(?<=(?:password|passwd|passphrase|pwd|pin|secret|token|key|credentials?)\\?["']?=)(?:"[^"]*"|'[^']*'|[^\s&;,]+)/gi,
  /(?<=(?:password|passphrase|pwd|\bpin|secret|token|key)\\?": ?\\?")[^"\\]+/gi,
  /(?<=\b(?:password|passphrase|pin): |\bBearer |Authorization: Basic )\S+/gi,
  /\b(?:eyJ[\w-]+\.[\w.-]+|AGE-SECRET-KEY-[\w-]+|hv[sb]\.[\w-]+)/g,
  // A hash is indistinguishable from a private key, so both are redacted. Addresses (0x and 40 digits) are kept.
  /\b(?!0x[0-9a-f]{40}\b)(?:0x)?[0-9a-f]{32,}\b/gi,
  /(?<![\w+/-])(?!0x)(?=[\w+/-]*[a-z])(?=[\w+/-]*[A-Z])(?=[\w+/-]*\d)[\w+/-]{32,}={0,2}/g,
];

/** Reduces text to one line of limited length, and redacts anything that looks like a credential or key. */
export function quotable(text: string): string {
  const line = SECRETS.reduce((rest, secret) => rest.replace(secret, REDACTED), text)
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim();
  return line.length > MAX_LENGTH ? `${line.slice(0, MAX_LENGTH - 1)}…` : line;
}
