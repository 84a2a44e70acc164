/** Forwards tenants' transactions within their shares. One that does not fit waits for blocks, which slows its signer down. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type CallForwarder, type ChainClient, getBlockNumber, getHead, getNonces } from '../../adapters/geth/chain.ts';
import { outcomeOf } from '../../adapters/geth/outcome.ts';
import { invalidParams, poolShareFull, type RpcError } from '../../base/errors.ts';
import { failure, type RpcCall, type RpcResponse } from '../../base/jsonrpc.ts';
import { ResponseBudget } from '../../base/response-budget.ts';
import { type ChainView, PoolShares } from './pool-shares.ts';
import { readRawTransaction } from './raw-transaction.ts';

/** Less than a draining gateway gives its requests. */
const WAIT_MS = 10_000;
const POLL_MS = 100;

const unreadable = (): RpcError =>
  invalidParams('params[0] is not a signed transaction in RLP of at most 128 KiB', {
    action: 'Send one raw transaction as the first parameter.',
  });

export class TenantSends {
  readonly #shares = new PoolShares();
  readonly #chain: ChainClient;
  readonly #node: CallForwarder;
  /** The block at which all tenants' mined transactions were last released, and when. */
  #released = { block: -1, at: 0 };
  #releasing: Promise<void> | undefined;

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
    let waiting = calls.flatMap((call) => {
      const transaction = readRawTransaction((call.params as string[])[0]!);
      if (transaction === undefined) responses.set(call, failure(call.id, unreadable()));
      return transaction === undefined ? [] : { call, ...transaction };
    });
    while (waiting.length > 0) {
      const { block } = this.#released;
      const view = await this.#observe(waiting.map(({ sender }) => sender));
      const admitted = waiting.flatMap((transaction) => {
        const giveBack = this.#shares.take(tenant, limit, transaction, view);
        return giveBack === undefined ? [] : { call: transaction.call, giveBack };
      });
      for (const [at, response] of (await this.#node.passBatch(admitted.map(({ call }) => call))).entries()) {
        if (outcomeOf(response).kind !== 'accepted') admitted[at]!.giveBack();
        responses.set(admitted[at]!.call, response);
      }
      waiting = waiting.filter(({ call }) => !responses.has(call));
      if (waiting.length === 0) break;
      onWait();
      if (!(await this.#awaitRelease(block, deadline))) break;
    }
    return calls.map((call) => responses.get(call) ?? failure(call.id, poolShareFull()));
  }

  /** Reads the senders' nonces, and frees the slots of their mined transactions. */
  async #observe(senders: string[]): Promise<ChainView> {
    const [{ gasLimit }, nextNonces] = await Promise.all([getHead(this.#chain), getNonces(this.#chain, senders)]);
    const view = { blockGasLimit: Number(gasLimit), nextNonces };
    this.#shares.release(view);
    return view;
  }

  /** Whether slots were released after `block`. On a halted chain, only the first requests wait. */
  async #awaitRelease(block: number, deadline: number): Promise<boolean> {
    do {
      this.#releasing ??= this.#releaseAll().finally(() => {
        this.#releasing = undefined;
      });
      await this.#releasing;
      if (performance.now() > Math.min(deadline, this.#released.at + WAIT_MS) || ResponseBudget.isAbandoned())
        return false;
    } while (this.#released.block === block);
    return true;
  }

  async #releaseAll(): Promise<void> {
    const block = await getBlockNumber(this.#chain);
    if (block === this.#released.block) return sleep(POLL_MS);
    await this.#observe(this.#shares.senders());
    this.#released = { block, at: performance.now() };
  }
}
