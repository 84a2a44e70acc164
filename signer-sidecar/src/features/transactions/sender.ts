import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { Logger } from 'pino';
import { type Outcome, outcomeOf, privateOutcomeOf } from '../../adapters/geth/outcome.ts';
import { inBatches } from '../../adapters/geth/send-raw.ts';
import type { ChainClient, UpstreamResponse } from '../../adapters/geth/upstream.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { RpcError } from '../../base/errors.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import type { StoredTransaction } from '../nonces/nonces.ts';
import { markAccepted, markReported } from './rows.ts';

const MAX_BATCH = 64;
const MARK_DELAY_MS = 50;

/** Sends private transactions to a node that uses their Tessera. */
export interface PrivateSender {
  /** @throws RpcError if no such node is available */
  send(raw: string, send: PrivateSend): Promise<UpstreamResponse>;
}

interface Waiting {
  transaction: StoredTransaction;
  resolve(outcome: Outcome): void;
}

export class Sender {
  readonly #chain: ChainClient;
  readonly #privates: PrivateSender | undefined;
  readonly #store: Store;
  readonly #log: Logger;
  readonly #queues = new Map<string, { waiting: Waiting[]; running: boolean }>();
  /** Accepted transactions that are not marked yet, each with its write once that has begun. */
  readonly #marks = new Map<string, Promise<void> | undefined>();
  #timer: NodeJS.Timeout | undefined;

  constructor(chain: ChainClient, privates: PrivateSender | undefined, store: Store, log: Logger) {
    this.#chain = chain;
    this.#privates = privates;
    this.#store = store;
    this.#log = log;
  }

  /** Never rejects. An unresponsive node gives the outcome `later`. */
  send(address: string, transaction: StoredTransaction): Promise<Outcome> {
    // Private transactions skip the queue. Tessera must first contact all recipients, and the pool tolerates
    // out-of-order nonces.
    if (transaction.privateSend !== undefined) return this.#sendPrivate(transaction, transaction.privateSend);
    const queue = this.#queues.get(address) ?? { waiting: [], running: false };
    this.#queues.set(address, queue);
    return new Promise((resolve) => {
      queue.waiting.push({ transaction, resolve });
      if (!queue.running) void this.#run(queue);
    });
  }

  async #sendPrivate({ id, raw }: StoredTransaction, send: PrivateSend): Promise<Outcome> {
    const outcome = await sendPrivate(this.#privates, raw, send);
    if (outcome.kind === 'accepted') this.#mark([id]);
    return outcome;
  }

  async #run(queue: { waiting: Waiting[]; running: boolean }): Promise<void> {
    queue.running = true;
    await Promise.resolve(); // lets transactions from the same commit join this batch
    while (queue.waiting.length > 0) {
      const batch = queue.waiting.splice(0, MAX_BATCH).sort((a, b) => a.transaction.nonce - b.transaction.nonce);
      const outcomes = await sendRaw(
        this.#chain,
        batch.map(({ transaction }) => transaction.raw),
      );
      const taken = batch.filter((_, index) => outcomes[index]!.kind === 'accepted');
      this.#mark(taken.map(({ transaction }) => transaction.id));
      for (const [index, { resolve }] of batch.entries()) resolve(outcomes[index]!);
    }
    queue.running = false;
  }

  /** Marks transactions as sent, in delayed batches. A lost update only causes a harmless resend. */
  #mark(ids: string[]): void {
    for (const id of ids) this.#marks.set(id, undefined);
    if (ids.length > 0) this.#timer ??= setTimeout(() => this.#flush(), MARK_DELAY_MS);
  }

  #flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const ids = [...this.#marks].flatMap(([id, write]) => (write ? [] : id));
    if (ids.length === 0) return;
    const write = markAccepted(this.#store, ids)
      .catch((error) =>
        this.#log.warn({ err: error, count: ids.length }, 'sent transactions could not be marked as sent'),
      )
      .then(() => {
        for (const id of ids) this.#marks.delete(id);
      });
    for (const id of ids) this.#marks.set(id, write);
  }

  /** Resolves once every gateway reads the transaction's state as `sent` or a later one. */
  async recordSent(id: string): Promise<void> {
    if (!this.#marks.has(id)) return markReported(this.#store, id);
    if (this.#marks.get(id) === undefined) this.#flush();
    await this.#marks.get(id);
  }

  async drain(): Promise<void> {
    this.#flush();
    await Promise.all(this.#marks.values());
  }
}

/**
 * Sends raw transactions in order, in as many batches as needed. Never rejects. If a batch gets no response, the rest
 * is not sent, because it would wait for the earlier nonces.
 */
export async function sendRaw(chain: ChainClient, raws: string[]): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  const batches = inBatches(raws);
  for (let batch = batches.shift(); batch !== undefined; batch = batches.shift()) {
    try {
      const responses = await chain.batch(batch.map((raw) => ({ method: 'eth_sendRawTransaction', params: [raw] })));
      outcomes.push(...responses.map(outcomeOf));
    } catch (error) {
      const { message, data } = error as RpcError;
      if (data?.reason !== 'too_large') {
        return raws.map((_, index) => outcomes[index] ?? { kind: 'later', message });
      }
      const half = batch.length >> 1;
      if (half > 0) batches.unshift(batch.slice(0, half), batch.slice(half));
      else outcomes.push({ kind: 'refused', message });
    }
  }
  return outcomes;
}

/**
 * GoQuorum's error when it cannot reach Tessera, in which case no pool has the transaction. A restarting Tessera drops
 * kept-alive connections, and another of its pods responds a moment later.
 */
const TESSERA_UNREACHABLE = /unable to submit request/i;
const TESSERA_TRIES = 3;

/** Never rejects. `pauseMs` is the delay before a retry if the node could not reach Tessera. */
export async function sendPrivate(
  privates: PrivateSender | undefined,
  raw: string,
  send: PrivateSend,
  pauseMs = 1_000,
): Promise<Outcome> {
  try {
    if (privates === undefined) throw new Error('this gateway has no route to Tessera');
    for (let attempt = 1; ; attempt += 1) {
      const outcome = privateOutcomeOf(await privates.send(raw, send));
      if (outcome.kind !== 'refused' || attempt === TESSERA_TRIES || !TESSERA_UNREACHABLE.test(outcome.message))
        return outcome;
      await sleep(pauseMs);
    }
  } catch (error) {
    return { kind: 'later', message: messageOf(error) };
  }
}
