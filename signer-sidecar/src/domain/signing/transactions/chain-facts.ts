/** Caches the chain's current fees and gas limit, so that the node is queried at most once a second. */
import type { ChainClient } from '../../../adapters/geth/upstream.ts';

export interface ChainFacts {
  /** The result of eth_gasPrice, which is 0 on a chain that requires free gas. */
  gasPrice: bigint;
  /** The latest block's base fee. Absent on chains without EIP-1559. */
  baseFee?: bigint;
  blockGasLimit: bigint;
}

export class ChainFactsCache {
  readonly #chain: ChainClient;
  readonly #ttlMs: number;
  #cached: { at: number; facts: Promise<ChainFacts> } | undefined;

  constructor(chain: ChainClient, ttlMs = 1_000) {
    this.#chain = chain;
    this.#ttlMs = ttlMs;
  }

  get(): Promise<ChainFacts> {
    const now = performance.now();
    if (this.#cached === undefined || now - this.#cached.at > this.#ttlMs) {
      const facts = this.#fetch();
      this.#cached = { at: now, facts };
      facts.catch(() => {
        this.#cached = undefined;
      });
    }
    return this.#cached.facts;
  }

  async #fetch(): Promise<ChainFacts> {
    const [price, block] = await Promise.all([
      this.#chain.call('eth_gasPrice', []),
      this.#chain.call('eth_getBlockByNumber', ['latest', false]),
    ]);
    const { gasLimit, baseFeePerGas } = block as { gasLimit: string; baseFeePerGas?: string };
    const facts: ChainFacts = { gasPrice: BigInt(price as string), blockGasLimit: BigInt(gasLimit) };
    if (baseFeePerGas !== undefined) facts.baseFee = BigInt(baseFeePerGas);
    return facts;
  }
}
