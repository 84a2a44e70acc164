/** Caches the chain's current fees and gas limit, so that the node is queried at most once a second. */
import { type ChainClient, getGasPrice, getHead } from '../../adapters/geth/chain.ts';
import { cached } from '../../base/cached.ts';

export interface ChainFacts {
  /** The price to offer, in wei. */
  gasPrice: bigint;
  /** The lowest price at which a transaction can be mined. */
  minGasPrice: bigint;
  /** The latest block's base fee. Absent on chains without EIP-1559. */
  baseFee?: bigint;
  blockGasLimit: bigint;
  isTenant?: true;
}

export interface PriceSettings {
  /** `spec.geth.minGasPrice` of the Consortium, where gas has a price. */
  readonly declared?: bigint | undefined;
  /** A validator seals the transactions that are sent to it at any price. */
  readonly isValidator?: boolean | undefined;
}

/**
 * A node accepts any price from its own clients, but other nodes drop a transaction below their minimum.
 * @param suggested the result of eth_gasPrice, which follows past blocks and so can be below a new minimum
 */
export function pricesOf(
  suggested: bigint,
  { declared: minimum = 0n, isValidator }: PriceSettings,
): Pick<ChainFacts, 'gasPrice' | 'minGasPrice'> {
  return { gasPrice: suggested > minimum ? suggested : minimum, minGasPrice: isValidator ? 0n : minimum };
}

export class ChainFactsCache {
  readonly get: () => Promise<ChainFacts>;

  constructor(chain: ChainClient, settings: () => PriceSettings = () => ({})) {
    this.get = cached(async () => {
      const [price, { gasLimit, baseFeePerGas }] = await Promise.all([getGasPrice(chain), getHead(chain)]);
      const facts: ChainFacts = {
        ...pricesOf(price, settings()),
        blockGasLimit: BigInt(gasLimit),
        ...(chain.host && { isTenant: true }),
      };
      return baseFeePerGas === undefined ? facts : { ...facts, baseFee: BigInt(baseFeePerGas), minGasPrice: 0n };
    });
  }
}
