import type { Logger } from 'pino';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { Outcome } from '../../adapters/geth/outcome.ts';
import { type PrivateSender, sendPrivate, sendRaw } from '../../adapters/geth/send-raw.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import { markAccepted, markReported, type StoredTransaction } from './rows.ts';

const MAX_BATCH = 64;
const MARK_DELAY_MS = 50;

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
