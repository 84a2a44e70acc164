import { notAToken } from '../../base/errors.ts';
import { type ChainClient, UpstreamRpcError } from './upstream.ts';

const SELECTOR = {
  balanceOf: '0x70a08231',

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

export function tokenCallData({ operation, recipient, amount }: TokenCall): string {
  return operation === 'mint' ? mintData(recipient, amount) : transferData(recipient, amount);
}

/** Decodes calldata as leniently as a token contract may. */
export function tokenCall(data: string): TokenCall | undefined {
  const isMint = data.startsWith(SELECTOR.mint);
  if (!(isMint || data.startsWith(SELECTOR.transfer)) || data.length < 2 + 2 * 68) return undefined;
  return {
    operation: isMint ? 'mint' : undefined,
    recipient: `0x${data.slice(2 + 2 * 16, 2 + 2 * 36)}`,
    amount: BigInt(`0x${data.slice(2 + 2 * 36, 2 + 2 * 68)}`),
  };
}

/** Returns the amount in base units if the calldata is `transfer(address,uint256)`. */
export function transferredAmount(data: string): bigint | undefined {
  return data.startsWith(SELECTOR.transfer) ? tokenCall(data)?.amount : undefined;
}

/** The owner makes the call, because some tokens show a balance only to its holder. */
export function balanceCall(token: string, owner: string): { from: string; to: string; data: string } {
  return { from: owner, to: token, data: `${SELECTOR.balanceOf}${word(owner)}` };
}

/**
 * Returns an account's token balance in base units.
 * @param block a hex quantity or `latest`
 * @throws RpcError when there is no token at that address
 */
export async function balanceOf(chain: ChainClient, token: string, owner: string, block = 'latest'): Promise<bigint> {
  return BigInt(`0x${await callToken(chain, balanceCall(token, owner), 'balanceOf', block)}`);
}

/** @returns one word, 64 hex digits */
async function callToken(
  chain: ChainClient,
  call: { to: string },
  functionName: string,
  block: string,
): Promise<string> {
  const { to } = call;
  let result: unknown;
  try {
    result = await chain.call('eth_call', [call, block]);
  } catch (error) {
    if (error instanceof UpstreamRpcError) throw notAToken(to, functionName);
    throw error;
  }
  if (typeof result !== 'string' || !/^0x[0-9a-fA-F]{64}/.test(result)) throw notAToken(to, functionName);
  return result.slice(2, 66);
}
