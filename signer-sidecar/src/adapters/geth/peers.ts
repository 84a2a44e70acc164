/** The node's typed methods for its place in the network. Only the pod's own geth serves the `admin` ones. */
import type { ChainClient } from './chain.ts';

export async function isValidator(chain: ChainClient): Promise<boolean> {
  return (await chain.call('istanbul_isValidator', [])) !== false;
}

/** Returns addresses in lower case. */
export async function getValidators(chain: ChainClient): Promise<string[]> {
  return ((await chain.call('istanbul_getValidators', [])) as string[]).map((address) => address.toLowerCase());
}

export async function isSyncing(chain: ChainClient): Promise<boolean> {
  return (await chain.call('eth_syncing', [])) !== false;
}

/** Resolves when the connection is closed. */
export async function removePeer(chain: ChainClient, enode: string): Promise<void> {
  await chain.call('admin_removePeer', [enode]);
}

export async function addPeer(chain: ChainClient, enode: string): Promise<void> {
  await chain.call('admin_addPeer', [enode]);
}
