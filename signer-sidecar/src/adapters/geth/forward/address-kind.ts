/** Classifies an address as public or private state. GoQuorum has no method for this. */
import { batchWithSplitting, type ChainClient, type UpstreamResponse } from '../chain.ts';
import { UpstreamRpcError } from '../node-errors.ts';

export type AddressKind =
  /** A public contract, or an account that has sent a transaction. It can never become a private contract. */
  | 'public'
  /** A contract that exists only in private states. */
  | 'private'
  /** No code and no nonce at this node. A node that is not a party also sees this for a contract that a private contract created. */
  | 'unused'
  | 'unknown';

const EXTCODESIZE = '3b';
const EXTCODEHASH = '3f';

/**
 * Creation code that returns the result of one opcode for the address. A call without `to` runs on the public state alone, even at a
 * party (`EthAPIBackend.GetEVM`).
 */
function onPublicState(opcode: string, address: string): { method: string; params: unknown[] } {
  return { method: 'eth_call', params: [{ data: `0x73${address.slice(2)}${opcode}60005260206000f3` }, 'latest'] };
}

/**
 * The merged view is read before the public one, so a public contract created in between does not look private.
 * @param address 0x and 40 hex digits
 * @throws RpcError if the node does not respond
 */
export async function addressKind(node: ChainClient, address: string): Promise<AddressKind> {
  const [code, nonce, poolNonce, publicSize, publicHash] = await batchWithSplitting(node, [
    { method: 'eth_getCode', params: [address, 'latest'] },
    { method: 'eth_getTransactionCount', params: [address, 'latest'] },
    { method: 'eth_getTransactionCount', params: [address, 'pending'] },
    onPublicState(EXTCODESIZE, address),
    onPublicState(EXTCODEHASH, address),
  ]);
  if (resultOf(code!) !== '0x') return isZero(publicSize!) ? 'private' : 'public';
  if (!isZero(poolNonce!)) return 'public';
  if (isZero(nonce!)) return 'unused';
  // A private deployment leaves an empty account with nonce 1 at every node that is not a party. Chains before Constantinople lack EXTCODEHASH.
  return 'result' in publicHash! && isZero(publicHash) ? 'private' : 'unknown';
}

function resultOf(response: UpstreamResponse): string {
  if ('error' in response) throw new UpstreamRpcError('eth_call', response.error);
  return String(response.result);
}

function isZero(response: UpstreamResponse): boolean {
  return /^0x0*$/.test(resultOf(response));
}
