import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { dataSlice, id } from 'ethers';
import { EXAMPLE_NETWORK } from '../closing-check.ts';
import { callNode } from '../small-network.ts';

export interface Transfer {
  readonly receiver: string;
  /** In base units. */
  readonly amount: number;
  readonly hash: string;
}

interface Log {
  readonly topics: readonly string[];
  readonly data: string;
  readonly transactionHash: string;
}

/** Reads a token's transfers and mints from a validator's geth, past the gateway, in the order of the chain. */
export async function transfersOf(cluster: Cluster, token: string): Promise<Transfer[]> {
  const filter = { address: token, fromBlock: '0x0', topics: [id('Transfer(address,address,uint256)')] };
  const logs = await callNode<Log[]>(cluster, EXAMPLE_NETWORK, 'alpha-validator', 'eth_getLogs', [filter]);
  return logs.map(({ topics, data, transactionHash }) => ({
    receiver: dataSlice(topics[2]!, 12),
    amount: Number(data),
    hash: transactionHash,
  }));
}
