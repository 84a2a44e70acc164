/**
 * What must be known of JSON before it is parsed: how deep it is, before it costs anybody a stack; that no key stands twice, of which
 * another reader may take the other one; that no number changes its value when it is read.
 */
import { parseError, type RpcError } from './errors.ts';

const MAX_DEPTH = 64;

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
 * One pass over a text that may be JSON; what is none is left to JSON.parse.
 * @throws RpcError
 */
export function checkJson(text: string): void {
  /** Keys of the objects that are open, null for arrays. */
  const open: (Set<string> | null)[] = [];
  let keyNext = false;
  for (let at = 0; at < text.length; at += 1) {
    const character = text.charCodeAt(at);
    if (character === QUOTE) {
      const end = endOfString(text, at);
      const keys = open.at(-1);
      if (keyNext && keys) addKey(keys, text, at, end);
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
    } else if (character === MINUS || (character >= ZERO && character <= NINE)) at = endOfNumber(text, at);
  }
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

function addKey(keys: Set<string>, text: string, start: number, end: number): void {
  let key = text.slice(start + 1, end);
  if (key.includes('\\')) {
    try {
      key = JSON.parse(text.slice(start, end + 1)) as string;
    } catch {
      return; // no JSON: found when it is parsed
    }
  }
  if (keys.has(key)) throw parseError('a key stands twice in one object');
  keys.add(key);
}

const number = /-?[0-9]+(\.[0-9]+)?([eE][-+]?[0-9]+)?/y;

/** Index of the number's last character. */
function endOfNumber(text: string, start: number): number {
  number.lastIndex = start;
  const [found] = number.exec(text) ?? [''];
  const value = Number(found);
  const whole = /^-?[0-9]+$/.test(found);
  if (!Number.isFinite(value) || (whole && !Number.isSafeInteger(value))) throw inexact();
  return start + Math.max(found.length, 1) - 1;
}

function inexact(): RpcError {
  return parseError('a number is larger than JSON holds exactly (2^53); quantities are text: 0x and hex');
}
