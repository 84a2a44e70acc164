import { hex } from '@quorum-operator/common/base/hex.ts';
import { MIN_RECEIPTS_PER_BLOCK } from './block-receipts.ts';
import { batchWithSplitting, type ChainClient, getBlockNumber, type UpstreamResponse, WITHOUT_LOGS } from './chain.ts';
import { isBatchTooLarge } from './node-errors.ts';
import type { RpcBlock, RpcReceipt } from './rpc-types.ts';

const RECEIPTS_AT_ONCE = 500;

/** A block with its receipts, in transaction order. */
export interface FullBlock {
  block: RpcBlock;
  /** Null where the node no longer finds the receipt. */
  receipts: (RpcReceipt | null)[];
  /** The validators that a contract selected for this block, whose header then lists none. */
  validators?: readonly string[] | undefined;
  /** Hashes of private transactions whose receipt did not come from the organization's private state. */
  unknown?: ReadonlySet<string> | undefined;
}

export class MalformedBlockError extends Error {
  override name = 'MalformedBlockError';
}

export class BlockReader {
  readonly #chain: ChainClient;

  constructor(chain: ChainClient) {
    this.#chain = chain;
  }

  /** @throws RpcError if the node does not respond */
  async head(): Promise<number> {
    const number = await getBlockNumber(this.#chain);
    if (!Number.isSafeInteger(number) || number < 0)
      throw new MalformedBlockError('eth_blockNumber did not return a valid block number');
    return number;
  }

  /**
   * Reads consecutive blocks from `from` up to `to`. Returns fewer if the node lacks them or the response is too large.
   * @param maxTransactions limit for the batch; the first block alone may exceed it
   * @throws RpcError if the node does not respond; MalformedBlockError if it returns the wrong block
   */
  async read(from: number, to: number, maxTransactions: number): Promise<FullBlock[]> {
    const numbers = Array.from({ length: to - from + 1 }, (_, index) => from + index);
    let responses: UpstreamResponse[];
    try {
      responses = await this.#chain.batch(
        numbers.map((number) => ({ method: 'eth_getBlockByNumber', params: [hex(number), true] })),
      );
    } catch (error) {
      if (to === from || !isBatchTooLarge(error)) throw error;
      return this.read(from, from + ((to - from) >> 1), maxTransactions);
    }
    const blocks: RpcBlock[] = [];
    let transactions = 0;
    for (const [index, response] of responses.entries()) {
      const block = resultOf(response) as RpcBlock | null;
      if (block === null) break;
      if (Number(block.number) !== numbers[index]) {
        throw new MalformedBlockError(`requested block ${numbers[index]}, but the node returned block ${block.number}`);
      }
      transactions += block.transactions.length;
      if (blocks.length > 0 && transactions > maxTransactions) break;
      blocks.push(block);
    }
    return this.#withReceipts(blocks);
  }

  async #withReceipts(blocks: readonly RpcBlock[]): Promise<FullBlock[]> {
    const whole = new Map<RpcBlock, RpcReceipt[]>();
    for (const block of blocks.filter(({ transactions }) => transactions.length >= MIN_RECEIPTS_PER_BLOCK)) {
      const receipts = await this.#chain.blockReceipts?.(block.transactions[0]!.hash);
      if (receipts !== undefined) whole.set(block, receipts);
    }
    const rest = blocks.filter((block) => !whole.has(block));
    const receipts = await this.#receipts(rest.flatMap((block) => block.transactions.map(({ hash }) => hash)));
    const full: FullBlock[] = [];
    for (const block of blocks) {
      const own = whole.get(block) ?? receipts.splice(0, block.transactions.length);
      full.push({ block, receipts: own.includes(null) ? await this.#unindexed(block, own) : own });
    }
    return full;
  }

  /** With `gcMode: Full`, geth indexes only the transactions of the last 2,350,000 blocks (`--txlookuplimit`). */
  async #unindexed(block: RpcBlock, found: FullBlock['receipts']): Promise<FullBlock['receipts']> {
    const responses = await this.#chain.batch([
      { method: 'eth_getBlockByNumber', params: [block.number, false] },
      { method: 'eth_getTransactionByHash', params: [block.transactions[found.indexOf(null)]!.hash] },
    ]);
    const [again, indexed] = responses.map(resultOf) as [RpcBlock | null, unknown];
    // The block disappeared between the requests, or the node withholds a receipt.
    if (again?.hash !== block.hash || indexed !== null)
      throw new MalformedBlockError('the node returned a block but not its receipts');
    return (await this.#chain.unindexedReceipts?.(block)) ?? found;
  }

  /** Returns a block's timestamp in Unix seconds, or undefined if the node lacks the block. */
  async timeOf(number: number): Promise<number | undefined> {
    const block = (await this.#chain.call('eth_getBlockByNumber', [hex(number), false])) as RpcBlock | null;
    return block === null ? undefined : Number(block.timestamp);
  }

  async hashOf(number: number): Promise<string | undefined> {
    const block = (await this.#chain.call('eth_getBlockByNumber', [hex(number), false])) as { hash: string } | null;
    return block?.hash;
  }

  async #receipts(hashes: readonly string[]): Promise<FullBlock['receipts']> {
    const all: FullBlock['receipts'] = [];
    for (let at = 0; at < hashes.length; at += RECEIPTS_AT_ONCE) {
      const part = hashes.slice(at, at + RECEIPTS_AT_ONCE);
      const responses = await batchWithSplitting(
        this.#chain,
        part.map((hash) => ({ method: 'eth_getTransactionReceipt', params: [hash] })),
        WITHOUT_LOGS,
      );
      for (const response of responses) all.push(resultOf(response) as RpcReceipt | null);
    }
    return all;
  }
}

function resultOf(response: UpstreamResponse): unknown {
  if ('error' in response) throw new MalformedBlockError(`the node returned an error: ${response.error.message}`);
  return response.result ?? null;
}
