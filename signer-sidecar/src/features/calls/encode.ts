/** Encodes a function's or a constructor's arguments, which are JSON values or text as for `cast send`. */
import { AbiCoder, FunctionFragment, type ParamType } from 'ethers';
import { invalidParams, RpcError } from '../../base/errors.ts';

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
  try {
    return FunctionFragment.from(inputs);
  } catch {
    throw invalidParams(`${field}: is not a valid signature`, {
      field,
      action: 'Give the name and the types, such as grantRole(bytes32,address).',
    });
  }
}

const isBalanced = (text: string): boolean => text.split('(').length === text.split(')').length;

/** A quotation mark opens a text only at the start of an element, because the second alternative takes all others. */
const LIST_TOKEN = /\s*(?:"[^"]*"|'[^']*')|[^()[\],]+|./gs;

/** Splits `[a,b]` or `(a,b)` at its own commas. Quotation marks keep a comma or a bracket inside a string. */
function itemsOf(value: unknown, brackets: '[]' | '()'): string[] {
  const text = typeof value === 'string' ? value.trim() : '';
  if (text[0] !== brackets[0] || text.at(-1) !== brackets[1])
    throw new WrongValue(`must be a list such as ${brackets[0]}1,2${brackets[1]}`);
  const items = [''];
  let depth = 0;
  for (const [token] of text.slice(1, -1).matchAll(LIST_TOKEN)) {
    depth += Number(token === '(' || token === '[') - Number(token === ')' || token === ']');
    if (depth < 0) break;
    if (token === ',' && depth === 0) items.push('');
    else items[items.length - 1] += token;
  }
  if (depth !== 0) throw new WrongValue('has unbalanced brackets. Put text with a bracket in quotation marks');
  return items.length === 1 && items[0]!.trim() === '' ? [] : items.map((item) => item.trim());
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
  const bits = Number(/\d+/.exec(type)![0]);
  if (number !== (type.startsWith('u') ? BigInt.asUintN : BigInt.asIntN)(bits, number))
    throw new WrongValue('is out of range');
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

/** The coder would take any text as true, and a number as bytes, so each type is checked here. */
function elementaryOf({ type }: ParamType, value: unknown, names: Names): unknown {
  if (/^u?int/.test(type)) return integerOf(value, type);
  if (type === 'bool') {
    if (!/^(true|false)$/.test(typeof value === 'object' ? '' : String(value)))
      throw new WrongValue('must be true or false');
    return String(value) === 'true';
  }
  if (typeof value !== 'string' || !value.isWellFormed()) throw new WrongValue('must be text');
  if (type === 'string') return value;
  if (type === 'address') return addressOf(value, names);
  if (type === 'bytes32' && /^[A-Z][A-Z\d_]*_ROLE$/.test(value)) return names.role(value);
  const size = type.slice('bytes'.length);
  if (new RegExp(`^0x([0-9a-fA-F]{2})${size ? `{${size}}` : '*'}$`).test(value)) return value;
  throw new WrongValue(`must be 0x and ${size ? 2 * Number(size) : 'an even number of'} hex digits`);
}

/** @param isListed whether the value is an element of a list that was written as text */
function parseValue(type: ParamType, value: unknown, position: string, names: Names, isListed = false): unknown {
  try {
    if (!type.isArray() && !type.isTuple())
      return elementaryOf(type, isListed ? unquoted(value as string) : value, names);
    const items: unknown[] = Array.isArray(value) ? value : itemsOf(value, type.isArray() ? '[]' : '()');
    const length = type.isArray() ? type.arrayLength : type.components.length;
    if (length >= 0 && items.length !== length)
      throw new WrongValue(`must have ${length} elements, and has ${items.length}`);
    return items.map((item, at) =>
      parseValue(type.arrayChildren ?? type.components![at]!, item, `${position}[${at}]`, names, items !== value),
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
  const values = inputs.map((type, at) => parseValue(type, given[at], String(at + 1), names));
  return AbiCoder.defaultAbiCoder().encode(inputs, values).slice(2);
}
