/** Encodes a function's or a constructor's arguments, which are JSON values or text as for `cast send`. */
import { FunctionFragment, type ParamType } from 'ethers';
import { type AbiValue, encodeValues, fitsInteger } from '../../adapters/geth/abi.ts';
import { invalidParams, RpcError } from '../../base/errors.ts';

/** Levels of arrays and tuples. A list that is written as text is read again at each level. */
const MAX_DEPTH = 16;
/** The largest call has 4,096 words. Each array and tuple counts as a value too. */
const MAX_VALUES = 10_000;
/** Twice the hex digits of the largest call. */
const MAX_TEXT_LENGTH = 512 * 1_024;

/** Resolves the names among the arguments. */
export interface Names {
  /** Returns the lower-case address for an address or a payee's name. Throws RpcError. */
  address(text: string): string;
  /** Returns the ID for a role's name. */
  role(name: string): string;
}

class WrongValue extends Error {
  action = 'Correct the argument. Positions count from 1.';
}

/** @throws RpcError that names `field` */
export function parseSignature(text: string, field: string): FunctionFragment {
  // `cast` accepts the return types in a second pair of parentheses.
  const inputs = text
    .trim()
    .replace(/^(\w+\(.*\))\s*\([^()]*\)$/s, (whole, start: string) => (isBalanced(start) ? start : whole));
  let fragment: FunctionFragment;
  try {
    fragment = FunctionFragment.from(inputs);
  } catch {
    throw invalidParams(`${field}: is not a valid signature`, {
      field,
      action: 'Give the name and the types, such as grantRole(bytes32,address).',
    });
  }
  if (fragment.inputs.every((type) => depthOf(type) <= MAX_DEPTH)) return fragment;
  throw invalidParams(`${field}: nests arrays and tuples more than ${MAX_DEPTH} levels deep`, {
    field,
    limit: MAX_DEPTH,
    action: 'Check the brackets, or encode the call yourself and send it with eth_sendTransaction.',
  });
}

function depthOf(type: ParamType): number {
  if (type.isArray()) return 1 + depthOf(type.arrayChildren);
  return type.isTuple() ? 1 + Math.max(0, ...type.components.map(depthOf)) : 0;
}

const isBalanced = (text: string): boolean => text.split('(').length === text.split(')').length;

const tooLarge = (limit: number, unit: string): RpcError =>
  invalidParams(`arguments: have more than ${limit.toLocaleString('en')} ${unit}`, {
    field: 'arguments',
    limit,
    action: 'Split the call. Its data can have at most 128 KiB.',
  });

/** A quotation mark opens a text only at the start of an element, because the second alternative takes all others. */
const LIST_TEXT = /\s*(?:"[^"]*"|'[^']*')|[^()[\],]+/y;

/** Splits `[a,b]` or `(a,b)` at its own commas. Quotation marks keep a comma or a bracket inside a string. */
function itemsOf(value: unknown, brackets: '[]' | '()'): string[] {
  const text = typeof value === 'string' ? value.trim() : '';
  if (text[0] !== brackets[0] || text.at(-1) !== brackets[1])
    throw new WrongValue(`must be a list such as ${brackets[0]}1,2${brackets[1]}`);
  const inner = text.slice(1, -1);
  const items: string[] = [];
  let [start, depth] = [0, 0];
  for (let at = 0; at < inner.length && depth >= 0; at += 1) {
    const character = inner[at];
    if (character === '(' || character === '[') depth += 1;
    else if (character === ')' || character === ']') depth -= 1;
    else if (character !== ',') {
      LIST_TEXT.lastIndex = at;
      LIST_TEXT.test(inner);
      at = LIST_TEXT.lastIndex - 1;
    } else if (depth === 0) {
      if (items.push(inner.slice(start, at).trim()) > MAX_VALUES) throw tooLarge(MAX_VALUES, 'values');
      start = at + 1;
    }
  }
  if (depth !== 0) throw new WrongValue('has unbalanced brackets. Put text with a bracket in quotation marks');
  return inner.trim() === '' ? [] : [...items, inner.slice(start).trim()];
}

/** Reads an element of a list that was written as text. Refuses what `cast send` and JSON would read differently. */
function unquoted(item: string): string {
  if (/^"[^"]*\\/.test(item))
    throw new WrongValue('has a backslash in double quotes, which could be an escape. Use single quotes to keep it');
  if (/^("[^"]*"|'[^']*')$/.test(item)) return item.slice(1, -1);
  if (item === '') throw new WrongValue('is missing. Remove the extra comma, or write "" for empty text');
  if (/["“”„«»]|^['‘’‚]|['‘’]$/.test(item))
    throw new WrongValue(`has an unclosed or curly quotation mark. Enclose the whole text in " or '`);
  if (/^\[|,/.test(item)) throw new WrongValue('is a list. Put text with a bracket or a comma in quotation marks');
  return item;
}

function integerOf(value: unknown, type: string): bigint {
  const text = Number.isSafeInteger(value) || typeof value === 'string' ? String(value) : '';
  const [, digits, exponent = '0'] = /^(-?\d{1,78}|0x[0-9a-fA-F]{1,64}$)(?:e(\d{1,2}))?$/.exec(text) ?? [];
  if (digits === undefined) throw new WrongValue('must be a whole number as text, such as "1000", "1e18" or "0xff"');
  const number = BigInt(digits) * 10n ** BigInt(exponent);
  if (!fitsInteger(type, number)) throw new WrongValue('is out of range');
  return number;
}

function addressOf(text: string, names: Names): string {
  try {
    return names.address(text);
  } catch (error) {
    if (!(error instanceof RpcError) || error.data.reason !== 'invalid_params') throw error;
    const wrong = new WrongValue('must be an address with a valid checksum, or the name of a payee');
    throw Object.assign(wrong, { action: error.data.action });
  }
}

function elementaryOf({ type }: ParamType, value: unknown, names: Names): AbiValue {
  if (/^u?int/.test(type)) return integerOf(value, type);
  if (type === 'bool') {
    if (!/^(true|false)$/.test(typeof value === 'object' ? '' : String(value)))
      throw new WrongValue('must be true or false');
    return String(value) === 'true';
  }
  if (typeof value !== 'string' || !value.isWellFormed()) throw new WrongValue('must be text');
  if (type === 'string') return value;
  if (type === 'address') return addressOf(value, names);
  if (type === 'bytes32' && /^[A-Z][A-Z\d_]{0,122}_ROLE$/.test(value)) return names.role(value);
  const size = type.slice('bytes'.length);
  if (new RegExp(`^0x([0-9a-fA-F]{2})${size ? `{${size}}` : '*'}$`).test(value)) return value;
  throw new WrongValue(`must be 0x and ${size ? 2 * Number(size) : 'an even number of'} hex digits`);
}

/** What one call's arguments have used of their limits. */
interface Reading {
  readonly names: Names;
  values: number;
  characters: number;
}

/** @param isListed whether the value is an element of a list that was written as text */
function parseValue(type: ParamType, value: unknown, position: string, reading: Reading, isListed = false): AbiValue {
  reading.values += 1;
  if (reading.values > MAX_VALUES) throw tooLarge(MAX_VALUES, 'values');
  if (typeof value === 'string' && !isListed) reading.characters += value.length;
  if (reading.characters > MAX_TEXT_LENGTH) throw tooLarge(MAX_TEXT_LENGTH, 'characters');
  try {
    if (!type.isArray() && !type.isTuple())
      return elementaryOf(type, isListed ? unquoted(value as string) : value, reading.names);
    const items: unknown[] = Array.isArray(value) ? value : itemsOf(value, type.isArray() ? '[]' : '()');
    const length = type.isArray() ? type.arrayLength : type.components.length;
    if (length >= 0 && items.length !== length)
      throw new WrongValue(`must have ${length} elements, and has ${items.length}`);
    return items.map((item, at) =>
      parseValue(type.arrayChildren ?? type.components![at]!, item, `${position}[${at}]`, reading, items !== value),
    );
  } catch (error) {
    if (!(error instanceof WrongValue)) throw error;
    throw invalidParams(`arguments: argument ${position} (${type.format()}) ${error.message}`, {
      field: 'arguments',
      argument: position,
      argumentType: type.format(),
      action: error.action,
    });
  }
}

/** Returns hex without 0x. Throws RpcError that names the position and the type of a wrong argument. */
export function encodeArguments({ inputs }: FunctionFragment, given: readonly unknown[], names: Names): string {
  if (given.length !== inputs.length) {
    const types = inputs.map((type) => type.format()).join(', ') || 'none';
    throw invalidParams(`arguments: expected ${inputs.length} (${types}), but got ${given.length}`, {
      field: 'arguments',
      action: 'Give one value for each type.',
    });
  }
  const reading = { names, values: 0, characters: 0 };
  const values = inputs.map((type, at) => parseValue(type, given[at], String(at + 1), reading));
  return encodeValues(inputs, values);
}
