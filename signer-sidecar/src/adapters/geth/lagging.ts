import { type ChainClient, getHead } from './chain.ts';
import type { RpcPeer } from './rpc-types.ts';

/**
 * Whether a node shows that it may lack blocks: it is syncing, a peer has a longer chain, or it needs peers and has none.
 * A node that does not serve one of these methods gives no such evidence.
 * @param since Unix time in seconds. A head from then on proves that the node has all earlier blocks.
 */
export async function isLagging(node: ChainClient, since: number): Promise<boolean> {
  const head = await getHead(node);
  if (Number(head.timestamp) >= since) return false;
  const calls = ['eth_syncing', 'admin_peers', 'istanbul_isValidator', 'istanbul_getValidators'];
  const responses = await node.batch(calls.map((method) => ({ method, params: [] })));
  const [syncing, peers, isValidator, validators] = responses.map((each) =>
    'result' in each ? each.result : undefined,
  ) as [unknown?, RpcPeer[]?, boolean?, string[]?];
  if (syncing) return true;
  if (!peers) return false;
  if (peers.length === 0) return validators !== undefined && !(isValidator && validators.length === 1);
  return peers.some(({ protocols }) => (protocols?.eth?.difficulty ?? 0) > Number(head.totalDifficulty));
}
