/**
 * Checks JSON before it is parsed: for nesting that could overflow a stack, for duplicate keys that parsers resolve
 * differently, and for numbers that would lose precision.
 */
import { parseError, type RpcError } from './errors.ts';

const MAX_DEPTH = 64;
/** A key costs several times as much as another value. The largest payment file has 40,000. */
const MAX_KEYS = 50_000;

const code = (character: string) => character.charCodeAt(0);
const QUOTE = code('"');
const BACKSLASH = code('\\');
const COMMA = code(',');
const COLON = code(':');
const MINUS = code('-');
const ZERO = code('0');
const NINE = code('9');
const [BRACE, BRACE_END, BRACKET, BRACKET_END] = ['{', '}', '[', ']'].map(code);

/**
 * Checks the text in one pass. Syntax errors are left to JSON.parse.
 * @param onLargeId called with the position of a JSON-RPC id beyond 2^53. Without it, such an id is refused like any
 * other.
 * @throws RpcError
 */
export function checkJson(text: string, onLargeId?: (start: number, end: number) => void): void {
  /** The keys of each open object, or null for an array. */
  const open: (Set<string> | null)[] = [];
  let keyCount = 0;
  let keyNext = false;
  let key: string | undefined;
  for (let at = 0; at < text.length; at += 1) {
    const character = text.charCodeAt(at);
    if (character === QUOTE) {
      const end = endOfString(text, at);
      const keys = open.at(-1);
      if (keyNext && keys) {
        key = addKey(keys, text, at, end);
        keyCount += 1;
        if (keyCount > MAX_KEYS) throw parseError(`more than ${MAX_KEYS} keys`);
      }
      at = end;
    } else if (character === COMMA) keyNext = open.at(-1) instanceof Set;
    else if (character === COLON) keyNext = false;
    else if (character === BRACE || character === BRACKET) {
      if (open.length === MAX_DEPTH) throw parseError(`nested deeper than ${MAX_DEPTH} levels`);
      keyNext = character === BRACE;
      open.push(keyNext ? new Set() : null);
    } else if (character === BRACE_END || character === BRACKET_END) {
      open.pop();
      keyNext = false;
    } else if (character === MINUS || (character >= ZERO && character <= NINE)) {
      const found = numberAt(text, at);
      if (onLargeId && key === 'id' && !keyNext && isCall(open) && isLargeId(found)) onLargeId(at, at + found.length);
      else if (!isExact(found)) throw inexact();
      at += Math.max(found.length, 1) - 1;
    }
  }
}

/** Whether the innermost open value is the body itself or a member of a batch. */
function isCall(open: (Set<string> | null)[]): boolean {
  return open.at(-1) instanceof Set && (open.length === 1 || (open.length === 2 && open[0] === null));
}

/** Index of the closing quote, or of the end of the text. */
function endOfString(text: string, start: number): number {
  for (let at = start + 1; ; at += 1) {
    at = text.indexOf('"', at);
    if (at === -1) return text.length;
    let before = at - 1;
    while (text.charCodeAt(before) === BACKSLASH) before -= 1;
    if ((at - before) % 2 === 1) return at;
  }
}

function addKey(keys: Set<string>, text: string, start: number, end: number): string | undefined {
  let key = text.slice(start + 1, end);
  if (key.includes('\\')) {
    try {
      key = JSON.parse(text.slice(start, end + 1)) as string;
    } catch {
      return undefined; // invalid JSON, which JSON.parse will report
    }
  }
  if (keys.has(key)) throw parseError('an object has a duplicate key');
  keys.add(key);
  return key;
}

const number = /-?[0-9]+(\.[0-9]+)?([eE][-+]?[0-9]+)?/y;

function numberAt(text: string, start: number): string {
  number.lastIndex = start;
  return number.exec(text)?.[0] ?? '';
}

/** Quoted and marked, an id of this length still fits the limit for string ids. */
const MAX_ID_DIGITS = 200;

function isLargeId(found: string): boolean {
  return Math.abs(Number(found)) > Number.MAX_SAFE_INTEGER && found.length <= MAX_ID_DIGITS && !/^-?0[0-9]/.test(found);
}

function isExact(found: string): boolean {
  const value = Number(found);
  const whole = /^-?[0-9]+$/.test(found);
  return Number.isFinite(value) && (!whole || Number.isSafeInteger(value));
}

function inexact(): RpcError {
  return parseError(
    'a number is too large to be represented exactly (2^53); send quantities as 0x-prefixed hex strings',
  );
}
