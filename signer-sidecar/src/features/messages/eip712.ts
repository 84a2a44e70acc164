/**
 * Computes EIP-712 digests. ethers' encoder is unsuitable: it walks every path through the types, which is exponential
 * even for two kilobytes of input, and it refuses unused types.
 */

import { keccak256 } from '@quorum-operator/common/ethereum/keccak.ts';
import { isMistypedAddress, WRONG_CHECKSUM } from '../../base/checksum.ts';
import { invalidParams } from '../../base/errors.ts';

/** These limits bound one signature's cost to tens of milliseconds. Real messages are far smaller. */
const MAX_TYPES = 64;
const MAX_TYPE_TEXT = 16 * 1024;
const MAX_VALUES = 10_000;

interface TypedField {
  name: string;
  type: string;
}

export interface TypedData {
  types: Readonly<Record<string, readonly TypedField[]>>;
  primaryType: string;
  domain: Readonly<Record<string, unknown>>;
  message?: Readonly<Record<string, unknown>> | undefined;
}

export const wrongTypedData = (why: string) =>
  invalidParams(`eth_signTypedData_v4: ${why}`, { action: 'Send [address, {types, primaryType, domain, message}].' });

const quoted = (text: string) => JSON.stringify(text.slice(0, 80));

/** The allowed domain fields, in signing order. */
const domainTypes = new Map([
  ['name', 'string'],
  ['version', 'string'],
  ['chainId', 'uint256'],
  ['verifyingContract', 'address'],
  ['salt', 'bytes32'],
]);

/**
 * Returns the domain fields to sign: those declared in `types.EIP712Domain`, or else those present in the domain.
 * @throws RpcError for a field that EIP-712 does not define
 */
export function signedDomainFields({ types, domain }: Pick<TypedData, 'types' | 'domain'>): readonly TypedField[] {
  const foreign = (field: string) => wrongTypedData(`${quoted(field)} is not an EIP-712 domain field`);
  if (Object.hasOwn(types, 'EIP712Domain')) {
    const declared = types.EIP712Domain!;
    const odd = declared.find(({ name, type }) => domainTypes.get(name) !== type);
    if (odd !== undefined) throw foreign(`${odd.type} ${odd.name}`);
    return declared;
  }
  const present = Object.keys(domain).filter((name) => domain[name] !== null && domain[name] !== undefined);
  const odd = present.find((name) => !domainTypes.has(name));
  if (odd !== undefined) throw foreign(odd);
  return [...domainTypes].filter(([name]) => present.includes(name)).map(([name, type]) => ({ name, type }));
}

/** Throws RpcError for invalid input. */
export function typedDataDigest(typed: TypedData): Uint8Array {
  const { EIP712Domain: _, ...types } = typed.types;
  const domain = new Encoder({ EIP712Domain: signedDomainFields(typed) }).struct('EIP712Domain');
  const parts = [Buffer.from([0x19, 0x01]), domain(typed.domain, 'domain')];
  // eth-sig-util and viem sign the domain alone if it is the primary type.
  if (typed.primaryType !== 'EIP712Domain')
    parts.push(new Encoder(types).struct(typed.primaryType)(typed.message, 'message'));
  return keccak256(Buffer.concat(parts));
}

/** Encodes a value as its 32-byte word in a struct. `field` names it in errors. */
type Encode = (value: unknown, field: string) => Uint8Array;

interface Struct {
  definition: string;
  /** Names of all nested structs, at any depth. */
  contains: ReadonlySet<string>;
  encode: Encode;
}

/** Compiles each type once, however many paths lead to it. */
class Encoder {
  readonly #types: TypedData['types'];
  readonly #structs = new Map<string, Struct>();
  #text = 0;
  #values = 0;

  constructor(types: TypedData['types']) {
    this.#types = types;
  }

  struct(name: string, within: readonly string[] = []): Encode {
    if (within.includes(name)) throw wrongTypedData(`the type ${quoted(name)} contains itself`);
    const known = this.#structs.get(name);
    if (known !== undefined) return known.encode;
    if (!Object.hasOwn(this.#types, name)) throw wrongTypedData(`type ${quoted(name)} is not defined`);
    const fields = this.#types[name]!.map((field) => ({ name: field.name, type: this.#withWidth(field.type) }));
    if (new Set(fields.map((field) => field.name)).size < fields.length) {
      throw wrongTypedData(`the type ${quoted(name)} has duplicate field names`);
    }
    const definition = `${name}(${fields.map((field) => `${field.type} ${field.name}`).join(',')})`;
    this.#text += definition.length;
    if (this.#text > MAX_TYPE_TEXT || this.#structs.size + within.length >= MAX_TYPES) {
      throw wrongTypedData(
        `more than ${MAX_TYPES} types, or more than ${MAX_TYPE_TEXT} characters of type definitions`,
      );
    }
    const contains = new Set<string>();
    const inside = [...within, name];
    const members = fields.map((field) => ({ name: field.name, encode: this.#field(field.type, inside, contains) }));
    const encode = this.#members(this.#typeHash(definition, contains), members);
    this.#structs.set(name, { definition, contains, encode });
    return encode;
  }

  /** Expands `uint` and `int` to 256 bits, as clients expect, unless a struct has that name. */
  #withWidth(type: string): string {
    const [short] = /^u?int(?=\[|$)/.exec(type) ?? [];
    return short === undefined || Object.hasOwn(this.#types, short) ? type : `${short}256${type.slice(short.length)}`;
  }

  #typeHash(definition: string, contains: ReadonlySet<string>): Uint8Array {
    const others = [...contains].sort().map((name) => this.#structs.get(name)!.definition);
    return keccak256(Buffer.from([definition, ...others].join('')));
  }

  /** @param contains collects the names of nested structs */
  #field(type: string, within: readonly string[], contains: Set<string>): Encode {
    const [, base, lengths] = /^([^[\]]*)((?:\[\d*\])*)$/.exec(type) ?? [];
    if (base === undefined) throw wrongTypedData(`type ${quoted(type)} is not defined`);
    let encode = elementary(base);
    if (encode === undefined) {
      encode = this.struct(base, within);
      for (const name of [base, ...this.#structs.get(base)!.contains]) contains.add(name);
    } else encode = this.#counted(encode);
    for (const [, length] of lengths!.matchAll(/\[(\d*)\]/g)) encode = this.#array(encode, length!);
    return encode;
  }

  #counted(encode: Encode): Encode {
    return (value, field) => {
      this.#values += 1;
      if (this.#values > MAX_VALUES) throw wrongTypedData(`more than ${MAX_VALUES} values`);
      return encode(value, field);
    };
  }

  #array(encode: Encode, length: string): Encode {
    return this.#counted((value, field) => {
      if (!Array.isArray(value) || (length !== '' && value.length !== Number(length))) {
        throw wrongTypedData(`${quoted(field)} must be an array${length && ` of ${length}`}`);
      }
      return keccak256(Buffer.concat(value.map((element) => encode(element, field))));
    });
  }

  #members(typeHash: Uint8Array, members: readonly { name: string; encode: Encode }[]): Encode {
    return this.#counted((value, field) => {
      if (typeof value !== 'object' || value === null || Array.isArray(value)) {
        throw wrongTypedData(`${quoted(field)} must be an object`);
      }
      const words = members.map(({ name, encode }) => {
        if (!Object.hasOwn(value, name)) throw wrongTypedData(`${quoted(field)} is missing field ${quoted(name)}`);
        return encode((value as Record<string, unknown>)[name], name);
      });
      return keccak256(Buffer.concat([typeHash, ...words]));
    });
  }
}

function elementary(type: string): Encode | undefined {
  if (type === 'string') return text;
  if (type === 'bytes') return (value, field) => keccak256(bytes(value, field));
  if (type === 'bool') return bool;
  if (type === 'address') return address;
  const [, kind, digits] = /^(uint|int|bytes)([1-9]\d{0,2})$/.exec(type) ?? [];
  const size = Number(digits);
  if (kind === 'bytes' && size <= 32) return (value, field) => fixedBytes(value, field, size);
  if (kind === undefined || kind === 'bytes' || size % 8 !== 0 || size > 256) return undefined;
  const fit = kind === 'int' ? BigInt.asIntN : BigInt.asUintN;
  return (value, field) => {
    const number = wholeNumber(value);
    if (number === undefined || fit(size, number) !== number) throw wrongTypedData(`${quoted(field)} must be ${type}`);
    return word(BigInt.asUintN(256, number).toString(16));
  };
}

/** @param hex at most 64 digits, which are left-padded */
const word = (hex: string) => Buffer.from(hex.padStart(64, '0'), 'hex');

/** Parses a safe JSON integer, a decimal string, or hex with 0x. */
export function wholeNumber(value: unknown): bigint | undefined {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? BigInt(value) : undefined;
  if (typeof value !== 'string' || value.length > 80) return undefined;
  const [, minus, digits] = /^(-?)(0x[0-9a-f]+|[0-9]+)$/i.exec(value) ?? [];
  if (digits === undefined) return undefined;
  return minus === '' ? BigInt(digits) : -BigInt(digits);
}

function text(value: unknown, field: string): Uint8Array {
  // Lone surrogates would be silently replaced, so a different text would be signed.
  if (typeof value !== 'string' || !value.isWellFormed())
    throw wrongTypedData(`${quoted(field)} must be a well-formed Unicode string`);
  return keccak256(Buffer.from(value));
}

function bool(value: unknown, field: string): Uint8Array {
  if (typeof value !== 'boolean') throw wrongTypedData(`${quoted(field)} must be true or false`);
  return word(value ? '1' : '0');
}

function address(value: unknown, field: string): Uint8Array {
  if (typeof value !== 'string' || !/^0x[0-9a-fA-F]{40}$/.test(value)) {
    throw wrongTypedData(`${quoted(field)} must be an address: 0x and 40 hex digits`);
  }
  if (isMistypedAddress(value)) throw wrongTypedData(`${quoted(field)} has an ${WRONG_CHECKSUM}`);
  return word(value.slice(2));
}

function bytes(value: unknown, field: string): Buffer {
  if (typeof value === 'string' && value.startsWith('0x')) {
    // Decoding stops at the first non-hex character.
    const decoded = Buffer.from(value.slice(2), 'hex');
    if (decoded.length * 2 === value.length - 2) return decoded;
  }
  throw wrongTypedData(`${quoted(field)} must be bytes: 0x and an even number of hex digits`);
}

function fixedBytes(value: unknown, field: string, size: number): Uint8Array {
  const decoded = bytes(value, field);
  if (decoded.length !== size) throw wrongTypedData(`${quoted(field)} must be ${size} bytes`);
  return Buffer.concat([decoded], 32);
}
