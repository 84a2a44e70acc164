/** Decodes calldata by signatures that the signer trusts. A requester's own description is never used. */
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import type { CallArgument } from '@quorum-operator/common/contracts/call.ts';
import { keccak256 } from '@quorum-operator/common/ethereum/keccak.ts';
import { FunctionFragment, type ParamType, ZeroHash } from 'ethers';
import type { TransactionIntent } from '../../base/intent.ts';
import { decodeExactly } from './abi.ts';
import { type Effect, KNOWN_FUNCTIONS } from './known-functions.ts';

/** Functions whose nested calls go to the same contract. */
const CALLS_ITSELF = new Set(['multicall', 'upgradeToAndCall']);
/** Limits the work for one call, whose nested data is decoded again at each level. Small calls can nest 70 deep. */
const MAX_DECODED_BYTES = 512 * 1_024;
const MAX_VALUES = 1_000;

/** The ID of a role in AccessControl. */
export const roleId = (name: string): string =>
  name === 'DEFAULT_ADMIN_ROLE' ? ZeroHash : `0x${Buffer.from(keccak256(Buffer.from(name))).toString('hex')}`;

const COMMON_ROLES = ['DEFAULT_ADMIN', 'MINTER', 'BURNER', 'PAUSER', 'UPGRADER'].map((name) => `${name}_ROLE`);

/** Returns names by role ID. A name can come from the requester, because its hash proves it. */
export const rolesById = (typed: readonly string[] = []): ReadonlyMap<string, string> =>
  new Map([...COMMON_ROLES, ...typed].map((name) => [roleId(name), name]));

/** The outer call, or a call in an argument. */
export interface Step {
  readonly name: string;
  /** Absent for a function that the signer knows only from a policy. */
  readonly effect: Effect | undefined;
  /** The arguments of a known function by name, in lower case. An array's elements are joined with commas. */
  readonly arguments: Readonly<Record<string, string>>;
  /** Whether the account itself makes this call to the outermost contract. Otherwise its contract is unknown. */
  readonly isOwn: boolean;
}

export interface DecodedValue extends Omit<CallArgument, 'text'> {
  /** Set for an argument of a known function. */
  readonly of?: { readonly step: Step; readonly parameter: string } | undefined;
}

export interface DecodedCall {
  /** The outer function's signature. Absent for a creation, and if the data does not decode. */
  signature?: string;
  readonly values: DecodedValue[];
  /** In the order of execution. Includes the calls whose values exceed the limit. */
  readonly steps: Step[];
  /** The names of the values that hold bytes which did not decode. The whole calldata has an empty name. */
  readonly undecoded: string[];
}

/** @param signatures those of the policies, by selector */
export function fragmentOf(data: string, signatures: ReadonlyMap<string, string>): FunctionFragment | undefined {
  const selector = data.slice(0, 10);
  const declared = signatures.get(selector);
  const known = KNOWN_FUNCTIONS.get(selector);
  if (known !== undefined || declared === undefined) return known?.fragment;
  try {
    return FunctionFragment.from(declared);
  } catch {
    return undefined;
  }
}

class Decoder {
  readonly result: DecodedCall = { values: [], steps: [], undecoded: [] };
  readonly #signatures: ReadonlyMap<string, string>;
  #bytesLeft = MAX_DECODED_BYTES;

  constructor(signatures: ReadonlyMap<string, string>) {
    this.#signatures = signatures;
  }

  /** @param path empty for the outer call */
  call(data: string, path: string, isOwn: boolean): void {
    const { result } = this;
    this.#bytesLeft -= data.length / 2;
    const fragment = this.#bytesLeft >= 0 ? fragmentOf(data, this.#signatures) : undefined;
    const values = fragment && decodeExactly(fragment.inputs, data.slice(10));
    if (fragment === undefined || values === undefined) {
      if (path !== '') this.#show({ name: path, type: 'bytes', value: data });
      result.undecoded.push(path);
      return;
    }
    if (path === '') result.signature = fragment.format();
    else this.#show({ name: path, type: 'call', value: fragment.format() });
    const effect = KNOWN_FUNCTIONS.get(data.slice(0, 10))?.effect;
    const named = effect ? fragment.inputs.map(({ name }, at) => [name, String(values[at]).toLowerCase()]) : [];
    const step = { name: fragment.name, effect, arguments: Object.fromEntries(named), isOwn };
    result.steps.push(step);
    this.list(fragment.inputs, values, path, effect && step);
  }

  /** @param step the call that has these arguments, if its function is known */
  list(types: readonly ParamType[], values: unknown[], path: string, step?: Step): void {
    const callsItself = step?.isOwn === true && CALLS_ITSELF.has(step.name);
    const add = (type: ParamType, value: unknown, name: string): void => {
      if (type.isTuple()) this.list(type.components, value as unknown[], name);
      else if (type.isArray() && (value as unknown[]).length > 0)
        for (const [at, item] of (value as unknown[]).entries()) add(type.arrayChildren, item, `${name}[${at}]`);
      else if (type.type === 'bytes' && value !== '0x') this.call(value as string, name, callsItself);
      else {
        const text = type.isArray() ? '[]' : String(value);
        this.#show({ name, type: type.format(), value: text, of: step && { step, parameter: type.name } });
      }
    };
    for (const [at, type] of types.entries()) add(type, values[at], `${path && `${path}.`}${type.name || at + 1}`);
  }

  #show(value: DecodedValue): void {
    const { values, undecoded } = this.result;
    if (values.length < MAX_VALUES) values.push(value);
    else if (values.length === MAX_VALUES) {
      undecoded.push(value.name);
      values.push({ name: '…', type: '', value: 'The remaining values are only in the data.' });
    }
  }
}

/** The latest results for long data. The view, the doubts and the audit entry of one request all need them. */
const recent = new BoundedMap<string, { signatures: ReadonlyMap<string, string>; result: DecodedCall }>(16);
const MIN_CACHED_LENGTH = 8_192;

/** @param data lower-case hex with 0x */
export function decodeCall(data: string, signatures: ReadonlyMap<string, string>): DecodedCall {
  const known = recent.get(data);
  if (known?.signatures === signatures) return known.result;
  const decoder = new Decoder(signatures);
  decoder.call(data, '', true);
  if (data.length >= MIN_CACHED_LENGTH) recent.set(data, { signatures, result: decoder.result });
  return decoder.result;
}

/** Where the code ends in a creation's data, and the types of the values after it. Both come from the requester. */
export type Constructor = NonNullable<TransactionIntent['creation']>;

export const codeOf = (data: string, { codeBytes }: Constructor): string => data.slice(0, 2 + 2 * codeBytes);

export function decodeConstructor(
  data: string,
  given: Constructor,
  signatures: ReadonlyMap<string, string>,
): DecodedCall {
  const decoder = new Decoder(signatures);
  const { inputs } = FunctionFragment.from(`create(${given.types.join()})`);
  const values = decodeExactly(inputs, data.slice(codeOf(data, given).length));
  if (values === undefined) decoder.result.undecoded.push('');
  else decoder.list(inputs, values, '');
  return decoder.result;
}
