import { notAToken, upstreamUnavailable } from '../../base/errors.ts';
import { MAX_REFERENCE_LENGTH, reference as referenceSchema } from '../../base/reference.ts';
import { type ChainClient, callContract } from './chain.ts';
import { isEvmFailure, isStatePruned, UpstreamRpcError } from './node-errors.ts';

const SELECTOR = {
  balanceOf: '0x70a08231',
  allowance: '0xdd62ed3e',
  approve: '0x095ea7b3',
  transferFrom: '0x23b872dd',
  burnFrom: '0x79cc6790',
  transfer: '0xa9059cbb',
  mint: '0x40c10f19',
} as const;

const word = (value: string) => value.replace(/^0x/, '').toLowerCase().padStart(64, '0');

/** Returns the calldata as hex with 0x. `amount` is in base units. */
export function transferData(receiver: string, amount: bigint): string {
  return `${SELECTOR.transfer}${word(receiver)}${word(amount.toString(16))}`;
}

export function mintData(receiver: string, amount: bigint): string {
  return `${SELECTOR.mint}${word(receiver)}${word(amount.toString(16))}`;
}

/** A call of `transfer(address,uint256)` or `mint(address,uint256)`. */
export interface TokenCall {
  /** Absent for a transfer. */
  operation?: 'mint' | undefined;
  recipient: string;
  /** In base units. */
  amount: bigint;
}

/** The length of a call without a reference, as hex with 0x. */
const CALL_LENGTH = 2 + 2 * 68;

/** Ends a reference. It fills the 20 bytes that an ERC-2771 contract may read as the sender, so no caller chooses them. */
const REFERENCE_MARKER = Buffer.from('payment-reference-v1').toString('hex');

/** @param reference is appended as UTF-8, then zeros, then the marker, in the fewest 32-byte words (docs/adr/0066) */
export function tokenCallData({ operation, recipient, amount }: TokenCall, reference?: string): string {
  const call = operation === 'mint' ? mintData(recipient, amount) : transferData(recipient, amount);
  if (reference === undefined) return call;
  const text = Buffer.from(reference).toString('hex');
  const words = Math.ceil((text.length + REFERENCE_MARKER.length) / 64);
  return call + text + REFERENCE_MARKER.padStart(64 * words - text.length, '0');
}

/**
 * Returns the reference of a transfer or mint, if `tokenCallData` gives exactly this calldata for a valid reference.
 * The payer chose the text.
 * @param calldata lower-case hex with 0x
 */
export function referenceIn(calldata: string): string | undefined {
  const call = calldata.endsWith(REFERENCE_MARKER) ? tokenCall(calldata) : undefined;
  if (call === undefined) return undefined;
  // A character has at most four bytes. Encoding the text again detects whatever this step cuts off or replaces.
  const padded = calldata.slice(CALL_LENGTH, -REFERENCE_MARKER.length).slice(0, 2 * 4 * MAX_REFERENCE_LENGTH);
  const { data: reference } = referenceSchema.safeParse(Buffer.from(padded, 'hex').toString().split('\0')[0]);
  return tokenCallData(call, reference) === calldata ? reference : undefined;
}

/** Whether the calldata is a transfer or mint with clean padding, and with no extra bytes other than a reference. */
export function isExactTokenCall(data: string): boolean {
  const call = tokenCall(data);
  return call !== undefined && tokenCallData(call, referenceIn(data)) === data;
}

const APPROVE = new RegExp(`^${SELECTOR.approve}0{24}([0-9a-f]{40})([0-9a-f]{64})$`);

/** Decodes calldata that is exactly `approve(spender, amount)`. The spender is the `recipient`. */
export function allowanceCall(data: string): TokenCall | undefined {
  const [, spender, amount] = APPROVE.exec(data) ?? [];
  return spender === undefined ? undefined : { recipient: `0x${spender}`, amount: BigInt(`0x${amount}`) };
}

/** Returns the recipient if the calldata is `transferFrom(from, recipient, amount)`. */
export const delegatedRecipient = (data: string): string | undefined =>
  data.startsWith(SELECTOR.transferFrom) && data.length >= CALL_LENGTH + 64
    ? `0x${data.slice(CALL_LENGTH - 40, CALL_LENGTH)}`
    : undefined;

/** Whether the calldata is exactly `approve(spender, 0)`. */
export const isRevocation = (data: string): boolean => allowanceCall(data)?.amount === 0n;

/** Whether a call of a token spends the caller's allowance. */
export const spendsAllowance = (data: string): boolean =>
  data.startsWith(SELECTOR.transferFrom) || data.startsWith(SELECTOR.burnFrom);

/** Decodes calldata as leniently as a token contract may. */
export function tokenCall(data: string): TokenCall | undefined {
  const isMint = data.startsWith(SELECTOR.mint);
  if (!(isMint || data.startsWith(SELECTOR.transfer)) || data.length < CALL_LENGTH) return undefined;
  return {
    operation: isMint ? 'mint' : undefined,
    recipient: `0x${data.slice(2 + 2 * 16, 2 + 2 * 36)}`,
    amount: BigInt(`0x${data.slice(2 + 2 * 36, CALL_LENGTH)}`),
  };
}

/** Returns the amount in base units if the calldata is `transfer(address,uint256)`. */
export function transferredAmount(data: string): bigint | undefined {
  return data.startsWith(SELECTOR.transfer) ? tokenCall(data)?.amount : undefined;
}

/** The owner makes the call, because some tokens show a balance only to its holder. */
async function readAmount(
  chain: ChainClient,
  token: string,
  owner: string,
  block?: number,
  data: string = SELECTOR.balanceOf + word(owner),
): Promise<bigint | undefined> {
  const result = await callContract(chain, { from: owner, to: token, data }, block);
  return /^0x[0-9a-f]{64}/i.test(result) ? BigInt(result.slice(0, 66)) : undefined;
}

/**
 * Returns an account's token balance in base units, by default at the latest block.
 * @throws RpcError when there is no token at that address
 */
export async function balanceOf(chain: ChainClient, token: string, owner: string, block?: number): Promise<bigint> {
  const balance = await readAmount(chain, token, owner, block).catch((error: unknown) => {
    if (isEvmFailure(error)) return undefined;
    // The node may be stopping, or lack the block.
    throw error instanceof UpstreamRpcError ? upstreamUnavailable(error) : error;
  });
  if (balance === undefined) throw notAToken(token, 'balanceOf');
  return balance;
}

/** Whether a call failed in the token's code, and not in the node. */
export const isTokenFailure = (error: unknown): boolean =>
  error instanceof UpstreamRpcError && /revert|invalid ?(fe)?opcode|invalid jump|out of gas/i.test(error.message);

/** @returns undefined if a retry cannot help: the node has pruned the state, or the token cannot answer */
export function balanceAt(
  chain: ChainClient,
  token: string,
  owner: string,
  block: number,
): Promise<bigint | undefined> {
  return readAmount(chain, token, owner, block).catch((error: unknown) => {
    if (isTokenFailure(error) || (error instanceof UpstreamRpcError && isStatePruned(error))) return undefined;
    throw error;
  });
}

/** @returns undefined if the token returns no number */
export function allowanceAt(
  chain: ChainClient,
  token: string,
  owner: string,
  spender: string,
  block: number,
): Promise<bigint | undefined> {
  return readAmount(chain, token, owner, block, SELECTOR.allowance + word(owner) + word(spender));
}
