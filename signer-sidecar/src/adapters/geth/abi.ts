/**
 * The contract ABI's strict encoding (https://docs.soliditylang.org/en/latest/abi-spec.html), tested against ethers.
 * The work is linear in the data. ethers copies the data at each level of nesting, and follows overlapping offsets
 * until 128 KiB have become 128 MiB.
 */
import { isUtf8 } from 'node:buffer';
import type { ParamType } from 'ethers';

/** An address or bytes is hex with 0x. An array or a tuple is a list. */
export type AbiValue = bigint | boolean | string | AbiValue[];

/** Hex digits. */
const WORD = 64;

function isDynamic(type: ParamType): boolean {
  if (type.isArray()) return type.arrayLength < 0 || isDynamic(type.arrayChildren);
  return type.isTuple() ? type.components.some(isDynamic) : type.type === 'bytes' || type.type === 'string';
}

export const fitsInteger = (type: string, value: bigint): boolean =>
  value === (type.startsWith('u') ? BigInt.asUintN(+type.slice(4), value) : BigInt.asIntN(+type.slice(3), value));

const word = (value: bigint | number): string => BigInt.asUintN(256, BigInt(value)).toString(16).padStart(WORD, '0');
const paddedLength = (digits: number): number => Math.ceil(digits / WORD) * WORD;

/** Returns hex without 0x. The caller must have checked each value against its type. */
export function encodeValues(types: readonly ParamType[], values: readonly AbiValue[]): string {
  const parts = types.map((type, at) => ({ digits: encodeValue(type, values[at]!), isTail: isDynamic(type) }));
  const headLength = parts.reduce((sum, { digits, isTail }) => sum + (isTail ? WORD : digits.length), 0);
  let [head, tail] = ['', ''];
  for (const { digits, isTail } of parts) {
    head += isTail ? word((headLength + tail.length) / 2) : digits;
    if (isTail) tail += digits;
  }
  return head + tail;
}

function encodeValue(type: ParamType, value: AbiValue): string {
  if (Array.isArray(value)) {
    const types = value.map((_, at) => type.arrayChildren ?? type.components![at]!);
    return (type.arrayLength === -1 ? word(value.length) : '') + encodeValues(types, value);
  }
  if (typeof value !== 'string') return word(BigInt(value));
  const digits = type.type === 'string' ? Buffer.from(value).toString('hex') : value.slice(2).toLowerCase();
  if (type.type === 'address') return digits.padStart(WORD, '0');
  return (isDynamic(type) ? word(digits.length / 2) : '') + digits.padEnd(paddedLength(digits.length), '0');
}

/** Not an Error, because a batch can have thousands of malformed calls, and a stack trace is slow. */
const MALFORMED = Symbol('malformed');

/** Reads each word once, in order. An offset must point to the next unread word. */
class Reader {
  readonly #digits: string;
  #at = 0;

  constructor(digits: string) {
    this.#digits = digits;
  }

  get left(): number {
    return this.#digits.length - this.#at;
  }

  list(count: number, typeAt: (at: number) => ParamType): AbiValue[] {
    if (count * WORD > this.left) throw MALFORMED;
    const start = this.#at;
    const types = Array.from({ length: count }, (_, at) => typeAt(at));
    const heads = types.map((type) => (isDynamic(type) ? this.#size() : this.#value(type)));
    return heads.map((head, at) => {
      if (typeof head !== 'number') return head;
      if (start + 2 * head !== this.#at) throw MALFORMED;
      return this.#value(types[at]!);
    });
  }

  #value(type: ParamType): AbiValue {
    // Solidity has no type without a size, of which no data would be needed for any number of values.
    if (type.arrayLength === 0 || type.components?.length === 0) throw MALFORMED;
    if (type.isTuple()) return this.list(type.components.length, (at) => type.components[at]!);
    if (type.isArray())
      return this.list(type.arrayLength < 0 ? this.#size() : type.arrayLength, () => type.arrayChildren);
    if (type.type.startsWith('bytes')) return `0x${this.#bytes(Number(type.type.slice(5)) || this.#size())}`;
    if (type.type === 'string') {
      const bytes = Buffer.from(this.#bytes(this.#size()), 'hex');
      if (!isUtf8(bytes)) throw MALFORMED;
      return bytes.toString();
    }
    const digits = this.#bytes(32);
    const number = type.type.startsWith('int') ? BigInt.asIntN(256, BigInt(`0x${digits}`)) : BigInt(`0x${digits}`);
    if (!fitsInteger(type.type === 'address' ? 'uint160' : type.type === 'bool' ? 'uint1' : type.type, number))
      throw MALFORMED;
    return type.type === 'address' ? `0x${digits.slice(-40)}` : type.type === 'bool' ? number === 1n : number;
  }

  /** Reads an offset or a length. One that is too large for a number also exceeds the data. */
  #size(): number {
    return Number.parseInt(this.#bytes(32), 16);
  }

  #bytes(count: number): string {
    const [start, length] = [this.#at, paddedLength(2 * count)];
    if (length > this.left || /[^0]/.test(this.#digits.slice(start + 2 * count, start + length))) throw MALFORMED;
    this.#at += length;
    return this.#digits.slice(start, start + 2 * count);
  }
}

/**
 * Returns undefined unless the values encode back to exactly `digits`, because a contract may read other bytes differently.
 * @param digits lower-case hex without 0x
 */
export function decodeExactly(types: readonly ParamType[], digits: string): AbiValue[] | undefined {
  const reader = new Reader(digits);
  try {
    const values = reader.list(types.length, (at) => types[at]!);
    return reader.left === 0 ? values : undefined;
  } catch (error) {
    if (error === MALFORMED) return undefined;
    throw error;
  }
}
