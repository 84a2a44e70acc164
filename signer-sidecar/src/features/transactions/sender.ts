import type { Logger } from 'pino';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { Outcome } from '../../adapters/geth/outcome.ts';
import { type PrivateSender, sendPrivate, sendRaw } from '../../adapters/geth/send-raw.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import type { Freezes } from '../freezes/freezes.ts';
import { markAccepted, markReported, type StoredTransaction } from './rows.ts';
import type { SendWindows } from './send-window.ts';

const MAX_BATCH = 64;
const MARK_DELAY_MS = 50;

/** A `held` transaction was not sent. The repair loop sends it in its turn, unless the account is frozen. */
export type Delivery = Outcome | { kind: 'held' };

interface Waiting {
  transaction: StoredTransaction;
  isOwn: boolean;
  resolve(outcome: Delivery): void;
}

interface SenderParts {
  readonly chain: ChainClient;
  readonly privates: PrivateSender | undefined;
  readonly store: Store;
  readonly log: Logger;
  readonly windows: SendWindows;
  readonly freezes: Freezes;
}

export class Sender {
  readonly windows: SendWindows;
  readonly freezes: Freezes;
  readonly #chain: ChainClient;
  readonly #privates: PrivateSender | undefined;
  readonly #store: Store;
  readonly #log: Logger;
  readonly #queues = new Map<string, { waiting: Waiting[]; running: boolean }>();
  /** Accepted transactions that are not marked yet, each with its write once that has begun. */
  readonly #marks = new Map<string, Promise<void> | undefined>();
  #timer: NodeJS.Timeout | undefined;

  constructor({ chain, privates, store, log, windows, freezes }: SenderParts) {
    this.windows = windows;
    this.freezes = freezes;
    this.#chain = chain;
    this.#privates = privates;
    this.#store = store;
    this.#log = log;
  }

  /**
   * Never rejects. An unresponsive node gives the outcome `later`.
   * @param isOwn whether the transaction is the signer's own. It moves nothing, so a freeze does not stop it.
   */
  async send(address: string, transaction: StoredTransaction, isOwn = false): Promise<Delivery> {
    const { releasedAt, privateSend } = transaction;
    if (releasedAt === undefined) return { kind: 'held' };
    // Private transactions skip the queue. Tessera must first contact all recipients, and the pool tolerates
    // out-of-order nonces.
    if (privateSend !== undefined) {
      if (await this.freezes.stopsSending(address, releasedAt)) return { kind: 'held' };
      return this.#sendPrivate(transaction, privateSend);
    }
    const queue = this.#queues.get(address) ?? { waiting: [], running: false };
    this.#queues.set(address, queue);
    return new Promise((resolve) => {
      queue.waiting.push({ transaction, isOwn, resolve });
      if (!queue.running) void this.#run(address, queue);
    });
  }

  async #sendPrivate({ id, raw }: StoredTransaction, send: PrivateSend): Promise<Outcome> {
    const outcome = await sendPrivate(this.#privates, raw, send);
    if (outcome.kind === 'accepted') this.#mark([id]);
    return outcome;
  }

  async #run(address: string, queue: { waiting: Waiting[]; running: boolean }): Promise<void> {
    queue.running = true;
    await Promise.resolve(); // lets transactions from the same commit join this batch
    while (queue.waiting.length > 0) {
      const next = queue.waiting.splice(0, MAX_BATCH).sort((a, b) => a.transaction.nonce - b.transaction.nonce);
      // A slow node can keep the queue waiting until after a freeze.
      const isStopped = await this.freezes.stopsSending(address, next[0]!.transaction.releasedAt);
      const { batch = [], held = [] } = Object.groupBy(next, ({ isOwn }) => (isStopped && !isOwn ? 'held' : 'batch'));
      for (const { resolve } of held) resolve({ kind: 'held' });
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
