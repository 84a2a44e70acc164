import { hash } from 'node:crypto';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { ChainClient, UpstreamResponse } from '../../src/adapters/geth/chain.ts';

const hashOf = (number: number) => `0x${hash('sha256', String(number), 'hex')}`;
const zeros = (bytes: number) => `0x${'00'.repeat(bytes)}`;

/** Stand-in for a node with any number of empty, unsealed blocks. It serves only the observer's requests. */
export class OldChain implements ChainClient {
  head: number;
  /** Number of blocks that were requested. */
  reads = 0;
  readonly #timeOf: (block: number) => number;

  /** @param timeOf returns a block's timestamp in Unix seconds */
  constructor(head: number, timeOf: (block: number) => number) {
    this.head = head;
    this.#timeOf = timeOf;
  }

  async call(method: string, params: unknown[]): Promise<unknown> {
    return method === 'eth_blockNumber' ? hex(this.head) : this.#block(Number(params[0]));
  }

  batch(calls: { method: string; params: unknown[] }[]): Promise<UpstreamResponse[]> {
    return Promise.all(calls.map(async ({ method, params }) => ({ result: await this.call(method, params) })));
  }

  #block(number: number): object | null {
    this.reads += 1;
    if (number > this.head) return null;
    return {
      number: hex(number),
      hash: hashOf(number),
      parentHash: hashOf(number - 1),
      sha3Uncles: zeros(32),
      miner: zeros(20),
      stateRoot: zeros(32),
      transactionsRoot: zeros(32),
      receiptsRoot: zeros(32),
      logsBloom: zeros(256),
      difficulty: '0x1',
      gasLimit: '0x3938700',
      gasUsed: '0x0',
      timestamp: hex(this.#timeOf(number)),
      extraData: '0x',
      mixHash: zeros(32),
      nonce: zeros(8),
      size: '0x200',
      totalDifficulty: '0x1',
      uncles: [],
      transactions: [],
    };
  }
}
