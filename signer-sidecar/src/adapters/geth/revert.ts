import { hex } from '@quorum-operator/common/base/hex.ts';
import { AbiCoder, Interface } from 'ethers';
import type { ErrorObject } from '../../base/jsonrpc.ts';
import { type ChainClient, callContract, getTransaction } from './chain.ts';
import { UpstreamRpcError } from './node-errors.ts';
import type { Receipt } from './receipts.ts';

export type Revert =
  /** `require(false, message)` or `revert(message)`. */
  | { kind: 'error'; message: string }
  /** A check inserted by the compiler. */
  | { kind: 'panic'; code: string; message: string }
  /** A custom error, with selector and data as hex with 0x. Well-known token errors also have a name and arguments. */
  | { kind: 'custom'; selector: string; data: string; name?: string; arguments?: Record<string, string> }
  | { kind: 'silent' }
  | { kind: 'out-of-gas' };

const ERROR = '0x08c379a0';
const PANIC = '0x4e487b71';
const MAX_TEXT = 500;
const MAX_DATA = 2 + 2 * 1024;

/** https://docs.soliditylang.org/en/latest/control-structures.html#panic-via-assert-and-error-via-require */
const panics: Record<string, string> = {
  '0x0': 'generic compiler panic',
  '0x1': 'assert failed',
  '0x11': 'arithmetic overflow or underflow',
  '0x12': 'division by zero',
  '0x21': 'enum value out of range',
  '0x22': 'incorrectly encoded storage byte array',
  '0x31': 'pop on an empty array',
  '0x32': 'index out of bounds',
  '0x41': 'too much memory allocated',
  '0x51': 'call to an uninitialized function',
};

/**
 * Well-known token errors: ERC-6093 (https://eips.ethereum.org/EIPS/eip-6093), and those of common base contracts for
 * pausing, ownership, roles and reentrancy.
 */
const shared = new Interface([
  'error ERC20InsufficientBalance(address sender, uint256 balance, uint256 needed)',
  'error ERC20InvalidSender(address sender)',
  'error ERC20InvalidReceiver(address receiver)',
  'error ERC20InsufficientAllowance(address spender, uint256 allowance, uint256 needed)',
  'error ERC20InvalidApprover(address approver)',
  'error ERC20InvalidSpender(address spender)',
  'error ERC20ExceededCap(uint256 increasedSupply, uint256 cap)',
  'error SafeERC20FailedOperation(address token)',
  'error EnforcedPause()',
  'error ExpectedPause()',
  'error OwnableUnauthorizedAccount(address account)',
  'error AccessControlUnauthorizedAccount(address account, bytes32 neededRole)',
  'error ReentrancyGuardReentrantCall()',
  'error AddressInsufficientBalance(address account)',
  'error FailedCall()',
]);

function named(data: string): { name?: string; arguments?: Record<string, string> } {
  try {
    const found = shared.parseError(data);
    if (found === null) return {};
    const values = found.fragment.inputs.map(({ name }, at) => [name, String(found.args[at]).toLowerCase()]);
    return { name: found.name, arguments: Object.fromEntries(values) };
  } catch {
    return {}; // another error with the same selector
  }
}

/** @param data the return data as hex with 0x. Anything else counts as no reason. */
export function decodeRevert(data: unknown): Revert {
  if (typeof data !== 'string' || !/^0x([0-9a-fA-F]{2})+$/.test(data)) return { kind: 'silent' };
  const selector = data.slice(0, 10).toLowerCase();
  try {
    if (selector === ERROR) {
      const [message] = AbiCoder.defaultAbiCoder().decode(['string'], `0x${data.slice(10)}`);
      return { kind: 'error', message: String(message).slice(0, MAX_TEXT) };
    }
    if (selector === PANIC) {
      const [value] = AbiCoder.defaultAbiCoder().decode(['uint256'], `0x${data.slice(10)}`);
      const code = hex(BigInt(value));
      return { kind: 'panic', code, message: panics[code] ?? 'unknown panic' };
    }
  } catch {
    // The selector matches but the data does not, so treat it as a custom error.
  }
  return { kind: 'custom', selector, data: data.slice(0, MAX_DATA).toLowerCase(), ...named(data) };
}

export function revertText(revert: Revert): string {
  switch (revert.kind) {
    case 'error':
      return revert.message;
    case 'panic':
      return `${revert.message} (panic ${revert.code})`;
    case 'custom': {
      if (revert.name === undefined) return `custom error ${revert.selector}`;
      const values = Object.entries(revert.arguments ?? {}).map(([name, value]) => `${name} ${value}`);
      return `${revert.name}(${values.join(', ')})`;
    }
    case 'silent':
      return 'no reason given';
    case 'out-of-gas':
      return 'out of gas';
  }
}

/** Extracts the revert from a node's error for eth_call or eth_estimateGas. Undefined for any other error. */
export function revertOf(error: ErrorObject): Revert | undefined {
  const data =
    typeof error.data === 'object' && error.data !== null ? (error.data as { data?: unknown }).data : error.data;
  if (typeof data === 'string' && data.startsWith('0x') && data.length > 2) return decodeRevert(data);
  return /revert/i.test(error.message) ? { kind: 'silent' } : undefined;
}

/**
 * Finds why a mined transaction reverted, from the receipt or by replaying it on the previous block's state. That state
 * lacks the earlier transactions of the same block, so the replay may succeed and give no reason.
 * @param payload calldata of a private transaction
 */
export async function whyReverted(
  chain: ChainClient,
  hash: string,
  receipt: Receipt,
  payload?: string,
): Promise<Revert> {
  if (receipt.revertReason !== undefined && receipt.revertReason !== '0x') return decodeRevert(receipt.revertReason);
  try {
    const transaction = await getTransaction(chain, hash);
    if (transaction === null) return { kind: 'silent' };
    if (BigInt(transaction.gas) === receipt.gasUsed) return { kind: 'out-of-gas' };
    const { from, to, gas, value, input } = transaction;
    const call = { from, ...(to ? { to } : {}), gas, value, data: payload ?? input };
    await callContract(chain, call, Math.max(receipt.blockNumber - 1, 0));
    return { kind: 'silent' };
  } catch (error) {
    // The revert itself is certain, even if no node can give the reason now.
    return (error instanceof UpstreamRpcError ? revertOf(error.upstream) : undefined) ?? { kind: 'silent' };
  }
}
