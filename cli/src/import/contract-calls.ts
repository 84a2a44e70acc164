import { hex } from '@quorum-operator/common/base/hex.ts';
import { Interface, type Result } from 'ethers';
import { call, type RpcEndpoint } from './rpc.ts';

/**
 * Calls a view function at the latest block.
 * @param signature for example `getPermImpl() returns (address)`
 * @returns undefined if the call reverts, or the address has no such function
 */
export async function view(
  endpoint: RpcEndpoint,
  to: string,
  signature: string,
  ...args: unknown[]
): Promise<Result | undefined> {
  const abi = new Interface([`function ${signature}`]);
  const name = signature.slice(0, signature.indexOf('('));
  const response = await call(endpoint, 'eth_call', [{ to, data: abi.encodeFunctionData(name, args) }, 'latest']);
  try {
    return 'result' in response ? abi.decodeFunctionResult(name, String(response.result)) : undefined;
  } catch {
    return undefined;
  }
}

/** Reads a storage slot at the latest block. */
export async function storageAt(endpoint: RpcEndpoint, address: string, slot: number): Promise<bigint> {
  const response = await call(endpoint, 'eth_getStorageAt', [address, hex(slot), 'latest']);
  const word = 'result' in response ? String(response.result) : '';
  return /^0x[\da-f]{1,64}$/i.test(word) ? BigInt(word) : 0n;
}
