/** Blocks and their receipts from a node, several at once, as many as a bound on transactions allows. */

import { WORTH_A_BLOCK } from '../../adapters/geth/block-receipts.ts';
import { askInParts } from '../../adapters/geth/receipts.ts';
import { type ChainClient, isTooMuch, type UpstreamAnswer } from '../../adapters/geth/upstream.ts';
import { type FullBlock, MalformedBlockError, type RpcBlock, type RpcReceipt } from './events.ts';

/** Receipts asked for in one request. */
const RECEIPTS_AT_ONCE = 500;

export function hexOf(number: number): string {
  return `0x${number.toString(16)}`;
}

export class BlockReader {
  readonly #chain: ChainClient;

  constructor(chain: ChainClient) {
    this.#chain = chain;
  }

  /** @throws RpcError when the node does not answer */
  async head(): Promise<number> {
    const number = Number(await this.#chain.call('eth_blockNumber', []));
    if (!Number.isSafeInteger(number) || number < 0)
      throw new MalformedBlockError('eth_blockNumber did not return a valid block number');
    return number;
  }

  /**
   * Blocks `from` to at most `to`, in order and without gaps; fewer when the node does not have them, whatever head it claims, or when they are
   * too much at once.
   * @param maxTransactions after which no further block is taken; one block alone may have more
   * @throws RpcError when the node does not answer; MalformedBlockError when a block is another one than asked for
   */
  async read(from: number, to: number, maxTransactions: number): Promise<FullBlock[]> {
    const numbers = Array.from({ length: to - from + 1 }, (_, index) => from + index);
    let answers: UpstreamAnswer[];
    try {
      answers = await this.#chain.batch(
        numbers.map((number) => ({ method: 'eth_getBlockByNumber', params: [hexOf(number), true] })),
      );
    } catch (error) {
      if (to === from || !isTooMuch(error)) throw error;
      return this.read(from, from + ((to - from) >> 1), maxTransactions);
    }
    const blocks: RpcBlock[] = [];
    let transactions = 0;
    for (const [index, answer] of answers.entries()) {
      const block = resultOf(answer) as RpcBlock | null;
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

  /** Large blocks are read whole where the node can; the receipts of all others share requests. */
  async #withReceipts(blocks: readonly RpcBlock[]): Promise<FullBlock[]> {
    const whole = new Map<RpcBlock, RpcReceipt[]>();
    for (const block of blocks.filter(({ transactions }) => transactions.length >= WORTH_A_BLOCK)) {
      const receipts = await this.#chain.blockReceipts?.(block.transactions[0]!.hash);
      if (receipts !== undefined) whole.set(block, receipts);
    }
    const rest = blocks.filter((block) => !whole.has(block));
    const receipts = await this.#receipts(rest.flatMap((block) => block.transactions.map(({ hash }) => hash)));
    return blocks.map((block) => ({
      block,
      receipts: whole.get(block) ?? receipts.splice(0, block.transactions.length),
    }));
  }

  /** @returns hash of a block, undefined when the node has none of this number */
  async hashOf(number: number): Promise<string | undefined> {
    const block = (await this.#chain.call('eth_getBlockByNumber', [hexOf(number), false])) as { hash: string } | null;
    return block?.hash;
  }

  async #receipts(hashes: readonly string[]): Promise<RpcReceipt[]> {
    const all: RpcReceipt[] = [];
    for (let at = 0; at < hashes.length; at += RECEIPTS_AT_ONCE) {
      const part = hashes.slice(at, at + RECEIPTS_AT_ONCE);
      const answers = await askInParts(
        this.#chain,
        part.map((hash) => ({ method: 'eth_getTransactionReceipt', params: [hash] })),
      );
      for (const answer of answers) {
        const receipt = resultOf(answer) as RpcReceipt | null;
        // the block went away between two questions
        if (receipt === null) throw new MalformedBlockError('the node returned a block but not its receipts');
        all.push(receipt);
      }
    }
    return all;
  }
}

function resultOf(answer: UpstreamAnswer): unknown {
  if ('error' in answer) throw new MalformedBlockError(`the node returned an error: ${answer.error.message}`);
  return answer.result ?? null;
}
