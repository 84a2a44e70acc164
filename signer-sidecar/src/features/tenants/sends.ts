/** Forwards tenants' transactions within their shares. One that does not fit waits for blocks, which slows its signer down. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type CallForwarder, type ChainClient, getGasPrice, getHead, getNonces } from '../../adapters/geth/chain.ts';
import { getPool } from '../../adapters/geth/pool.ts';
import { cached } from '../../base/cached.ts';
import { invalidParams, poolShareFull, type RpcError } from '../../base/errors.ts';
import { failure, type RpcCall, type RpcResponse } from '../../base/jsonrpc.ts';
import { mapPaced } from '../../base/paced.ts';
import { ResponseBudget } from '../../base/response-budget.ts';
import { PoolShares } from './pool-shares.ts';
import { readRawTransaction } from './raw-transaction.ts';

/** Less than a draining gateway gives its requests. */
const WAIT_MS = 10_000;
const POLL_MS = 100;
/** The node's pool is read at most this often. */
const POOL_AGE_MS = 1_000;

const unreadable = (): RpcError =>
  invalidParams('params[0] is not a signed transaction in RLP of at most 128 KiB', {
    action: 'Send one raw transaction as the first parameter.',
  });

export class TenantSends {
  readonly #shares = new PoolShares();
  readonly #chain: ChainClient;
  readonly #node: CallForwarder;
  /** The latest block, and when it was first read. */
  #block: { hash: string; at: number } | undefined;
  /** Counts the readings of the pool after which a waiting transaction may fit. */
  #changes = 0;

  constructor(chain: ChainClient, node: CallForwarder) {
    this.#chain = chain;
    this.#node = node;
  }

  /**
   * @param calls of `eth_sendRawTransaction`
   * @throws RpcError if the node does not respond
   */
  async send(tenant: string, limit: number, calls: RpcCall[], onWait: () => void): Promise<RpcResponse[]> {
    const deadline = performance.now() + WAIT_MS;
    const responses = new Map<RpcCall, RpcResponse>();
    const read = await mapPaced(calls, (call) => {
      const transaction = readRawTransaction((call.params as string[])[0]!);
      if (transaction === undefined) responses.set(call, failure(call.id, unreadable()));
      return transaction === undefined ? [] : { call, ...transaction };
    });
    let waiting = read.flat();
    while (waiting.length > 0) {
      const senders = waiting.map(({ sender }) => sender);
      const [nonces] = await Promise.all([getNonces(this.#chain, senders), this.#updateShares()]);
      const changes = this.#changes;
      const admitted = waiting.flatMap((transaction) => {
        const settle = this.#shares.take(tenant, limit, transaction, nonces.get(transaction.sender)!);
        return settle === undefined ? [] : { call: transaction.call, settle };
      });
      const sent = await this.#node.passBatch(admitted.map(({ call }) => call)).finally(() => {
        for (const { settle } of admitted) settle();
      });
      for (const [at, response] of sent.entries()) responses.set(admitted[at]!.call, response);
      waiting = waiting.filter(({ call }) => !responses.has(call));
      // An admitted transaction can close the nonce gap before a waiting one.
      if (admitted.length > 0) continue;
      onWait();
      if (!(await this.#awaitChange(changes, deadline))) break;
    }
    return calls.map((call) => responses.get(call) ?? failure(call.id, poolShareFull()));
  }

  readonly #updateShares = cached(async (): Promise<void> => {
    const askedAt = performance.now();
    const chain = this.#chain;
    const [pool, head, gasPrice] = await Promise.all([getPool(chain), getHead(chain), getGasPrice(chain)]);
    const hasFreed = this.#shares.update({ pool, askedAt, blockGasLimit: Number(head.gasLimit), gasPrice });
    const isNewBlock = head.hash !== this.#block?.hash;
    if (isNewBlock) this.#block = { hash: head.hash, at: askedAt };
    if (isNewBlock || hasFreed) this.#changes += 1;
  }, POOL_AGE_MS);

  /** Whether a block came or slots were freed in time. On a halted chain, only the first requests wait. */
  async #awaitChange(changes: number, deadline: number): Promise<boolean> {
    while (performance.now() < Math.min(deadline, this.#block!.at + WAIT_MS) && !ResponseBudget.isAbandoned()) {
      await sleep(POLL_MS);
      await this.#updateShares();
      if (this.#changes !== changes) return true;
    }
    return false;
  }
}
