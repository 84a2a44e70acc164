/** Decodes calldata by signatures that the signer trusts. A requester's own description is never used. */
import type { CallArgument } from '@quorum-operator/common/contracts/call.ts';
import { AbiCoder, FunctionFragment, id, type ParamType, ZeroHash } from 'ethers';
import type { TransactionIntent } from '../../base/intent.ts';

/** The functions of ERC-20, AccessControl, Ownable, Pausable and the common proxies. `amount` is in the token's unit. */
const COMMON = new Map(
  [
    ...['transfer(address to, uint256 amount)', 'transferFrom(address from, address to, uint256 amount)'],
    ...['approve(address spender, uint256 amount)', 'setApprovalForAll(address spender, bool approved)'],
    ...['increaseAllowance(address spender, uint256 amount)', 'decreaseAllowance(address spender, uint256 amount)'],
    'permit(address owner, address spender, uint256 amount, uint256 deadline, uint8 v, bytes32 r, bytes32 s)',
    ...['mint(address to, uint256 amount)', 'burn(uint256 amount)', 'burnFrom(address from, uint256 amount)'],
    ...['pause()', 'unpause()', 'multicall(bytes[] data)'],
    ...['grantRole', 'revokeRole', 'renounceRole'].map((name) => `${name}(bytes32 role, address account)`),
    ...['beginDefaultAdminTransfer(address newAdmin)', 'acceptDefaultAdminTransfer()'],
    ...['transferOwnership(address newOwner)', 'acceptOwnership()', 'renounceOwnership()'],
    ...['upgradeTo(address implementation)', 'upgradeToAndCall(address implementation, bytes data)'],
    ...['changeAdmin(address newAdmin)', 'changeProxyAdmin(address proxy, address newAdmin)'],
    ...[
      'upgrade(address proxy, address implementation)',
      'upgradeAndCall(address proxy, address implementation, bytes data)',
    ],
  ].map((signature) => {
    const fragment = FunctionFragment.from(signature);
    return [fragment.selector, fragment];
  }),
);

/** Functions whose nested calls go to the same contract. */
const CALLS_ITSELF = new Set(['multicall', 'upgradeToAndCall']);
const MAX_DEPTH = 4;
const MAX_VALUES = 1_000;

/** The ID of a role in AccessControl. */
export const roleId = (name: string): string => (name === 'DEFAULT_ADMIN_ROLE' ? ZeroHash : id(name));

export const ROLE_NAMES: ReadonlyMap<string, string> = new Map(
  ['DEFAULT_ADMIN', 'MINTER', 'BURNER', 'PAUSER', 'UPGRADER'].map((name) => [roleId(`${name}_ROLE`), `${name}_ROLE`]),
);

export interface DecodedValue extends Omit<CallArgument, 'text'> {
  /** Set for an amount of the called contract's own token. */
  readonly isAmount?: boolean;
}

export interface DecodedCall {
  /** The outer function's signature. Absent for a creation, and if the data does not decode. */
  signature?: string;
  readonly values: DecodedValue[];
  /** The outer and nested calls of common functions, with their arguments by name. */
  readonly common: { readonly name: string; readonly arguments: Readonly<Record<string, string>> }[];
  /** The names of the values that hold bytes which did not decode. The whole calldata has an empty name. */
  readonly undecoded: string[];
}

/** @param signatures those of the policies, by selector */
export function fragmentOf(data: string, signatures: ReadonlyMap<string, string>): FunctionFragment | undefined {
  const selector = data.slice(0, 10);
  const declared = signatures.get(selector);
  // The coder allocates a fixed array before it reads any data.
  if (COMMON.has(selector) || declared === undefined || /\[\d{4}/.test(declared)) return COMMON.get(selector);
  try {
    return FunctionFragment.from(declared);
  } catch {
    return undefined;
  }
}

/** Returns undefined unless the values encode back to exactly `data`, because a contract may read other bytes differently. */
function decodeExactly(types: readonly ParamType[], data: string): unknown[] | undefined {
  try {
    const values = AbiCoder.defaultAbiCoder().decode(types, data);
    return AbiCoder.defaultAbiCoder().encode(types, values) === data ? values : undefined;
  } catch {
    return undefined;
  }
}

class Decoder {
  readonly result: DecodedCall = { values: [], common: [], undecoded: [] };
  readonly #signatures: ReadonlyMap<string, string>;

  constructor(signatures: ReadonlyMap<string, string>) {
    this.#signatures = signatures;
  }

  /** @param isOwn whether the call goes to the outermost contract */
  call(data: string, path: string, depth: number, isOwn: boolean): void {
    const { result } = this;
    const fragment = depth < MAX_DEPTH ? fragmentOf(data, this.#signatures) : undefined;
    const values = fragment && decodeExactly(fragment.inputs, `0x${data.slice(10)}`);
    if (fragment === undefined || values === undefined) {
      if (depth > 0) result.values.push({ name: path, type: 'bytes', value: data });
      result.undecoded.push(path);
      return;
    }
    if (depth === 0) result.signature = fragment.format();
    else result.values.push({ name: path, type: 'call', value: fragment.format() });
    if (COMMON.has(fragment.selector)) {
      const named = fragment.inputs.map(({ name }, at) => [name, String(values[at]).toLowerCase()]);
      result.common.push({ name: fragment.name, arguments: Object.fromEntries(named) });
    }
    this.list(fragment.inputs, values, path, depth, isOwn, isOwn && CALLS_ITSELF.has(fragment.name));
  }

  list(
    types: readonly ParamType[],
    values: unknown[],
    path: string,
    depth: number,
    isOwn = false,
    callsItself = false,
  ): void {
    const add = (type: ParamType, value: unknown, name: string): void => {
      const { values: found, undecoded } = this.result;
      if (found.length >= MAX_VALUES) {
        if (found.length === MAX_VALUES) undecoded.push(name);
        found[MAX_VALUES] = { name: '…', type: '', value: 'The remaining values are only in the data.' };
      } else if (type.isTuple()) this.list(type.components, value as unknown[], name, depth);
      else if (type.isArray() && (value as unknown[]).length > 0)
        for (const [at, item] of (value as unknown[]).entries()) add(type.arrayChildren, item, `${name}[${at}]`);
      else if (type.type === 'bytes' && value !== '0x') this.call(value as string, name, depth + 1, callsItself);
      else {
        const text = type.isArray() ? '[]' : type.type === 'address' ? String(value).toLowerCase() : String(value);
        found.push({ name, type: type.format(), value: text, isAmount: isOwn && type.name === 'amount' });
      }
    };
    for (const [at, type] of types.entries()) add(type, values[at], `${path && `${path}.`}${type.name || at + 1}`);
  }
}

/** @param data lower-case hex with 0x */
export function decodeCall(data: string, signatures: ReadonlyMap<string, string>): DecodedCall {
  const decoder = new Decoder(signatures);
  decoder.call(data, '', 0, true);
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
  const values = decodeExactly(inputs, `0x${data.slice(codeOf(data, given).length)}`);
  if (values === undefined) decoder.result.undecoded.push('');
  else decoder.list(inputs, values, '', 0);
  return decoder.result;
}
