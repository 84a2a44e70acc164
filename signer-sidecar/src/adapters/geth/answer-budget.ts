/** Charges the answers of nodes while they are read: to their request, and to the gateway (ADR 0042). */
import { AsyncLocalStorage } from 'node:async_hooks';
import { answerTooLarge, memoryExhausted, type RpcError } from '../../base/errors.ts';
import { type Charge, MemoryPool } from '../../base/memory-pool.ts';

const MIB = 1024 * 1024;

/** Size limit of all answers to one request. An answer is in memory several times over while it is parsed and written. */
export const MAX_ANSWER_BYTES = 32 * MIB;

/** Size limit of the answer to one of the gateway's own calls, such as a full block for the ledger. */
const MAX_OWN_BYTES = 48 * MIB;

/**
 * Answers that are being read from a node or wait for a client. One pool per process, like the heap. Whatever one user holds, the
 * largest answer of another still fits.
 */
export const answerMemory = new MemoryPool({ limit: 66 * MIB, reserve: 14 * MIB, share: 0.5 });

/** A user's answer of this size is never refused. It is no larger than its refusal. */
const TINY_BYTES = 1024;

/** An answer of this size to the gateway's own call is never refused. The number of connections bounds them. */
const OWN_BYTES = 512 * 1024;

/** One answer on its way from a node. */
export interface Reading {
  /** @returns why the answer must be abandoned; its bytes are then returned already */
  add(bytes: number): RpcError | undefined;
  /** @param kept the answer is complete and stays in memory */
  end(kept: boolean): void;
}

/** Starts a reading. @param abort called when another request takes the room */
export type Meter = (abort: (error: RpcError) => void) => Reading;

/** The bytes that were read for one part of a request. */
interface Scope {
  readonly budget: AnswerBudget;
  bytes: number;
}

const scopes = new AsyncLocalStorage<Scope>();

/** One request's room for answers. Must end with `close`. */
export class AnswerBudget {
  readonly #charge: Charge;
  readonly #aborts = new Set<() => void>();
  #closed = false;
  #last: Promise<unknown> | undefined;

  /** @param user `identityKey`; undefined for another gateway */
  constructor(user?: string, pool: MemoryPool = answerMemory) {
    this.#charge = pool.open(user);
  }

  /** The meter of the request that the caller works for. */
  static current(): Meter | undefined {
    const scope = scopes.getStore();
    return scope === undefined || scope.budget.#closed ? undefined : (abort) => scope.budget.#read(scope, abort);
  }

  /** The user of that request. */
  static currentUser(): string | undefined {
    const scope = scopes.getStore();
    return scope === undefined ? undefined : scope.budget.#charge.user;
  }

  get bytes(): number {
    return this.#charge.bytes;
  }

  /** Runs `work` and charges what it reads until `close`. */
  run<Result>(work: () => Promise<Result>): Promise<Result> {
    return scopes.run({ budget: this, bytes: 0 }, work);
  }

  /** Runs `work` and charges what it reads only until it ends. Pass what stays in memory to `keep`. */
  async borrow<Result>(work: () => Promise<Result>): Promise<Result> {
    const scope = { budget: this, bytes: 0 };
    try {
      return await scopes.run(scope, work);
    } finally {
      this.#charge.give(scope.bytes);
    }
  }

  /** Charges a result that stays in memory. @throws RpcError `answer_too_large`, `memory_exhausted` */
  keep(bytes: number): void {
    const refusal = this.#take(bytes, bytes);
    if (refusal !== undefined) throw refusal;
  }

  /** Runs `work` after the request's earlier work, so that the results of a batch do not compete for its room. */
  inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#last === undefined ? work() : this.#last.then(work, work);
    // Without the result, which the budget must not keep in memory.
    this.#last = result.then(ignore, ignore);
    return result;
  }

  /** Readings that outlast the request end with their next bytes. */
  close(): void {
    this.#closed = true;
    this.#charge.release();
  }

  /** @param total size of the answer with these bytes */
  #take(bytes: number, total: number): RpcError | undefined {
    if (this.#closed) return total <= TINY_BYTES ? undefined : memoryExhausted();
    if (total <= TINY_BYTES) this.#charge.force(bytes);
    else if (this.#charge.bytes + bytes > MAX_ANSWER_BYTES) return answerTooLarge(MAX_ANSWER_BYTES);
    else if (!this.#charge.take(bytes)) return memoryExhausted();
    return undefined;
  }

  #read(scope: Scope, abort: (error: RpcError) => void): Reading {
    let total = 0;
    const end = (kept: boolean) => {
      if (!this.#aborts.delete(evict)) return;
      if (this.#aborts.size === 0) this.#charge.setEviction(undefined);
      if (kept) scope.bytes += total;
      else this.#charge.give(total);
    };
    const evict = () => {
      end(false);
      abort(memoryExhausted());
    };
    this.#aborts.add(evict);
    if (!this.#closed) this.#charge.setEviction({ growing: true, evict: () => this.#evict() });
    const add = (bytes: number) => {
      const refusal = this.#take(bytes, total + bytes);
      if (refusal === undefined) total += bytes;
      else end(false);
      return refusal;
    };
    return { add, end };
  }

  #evict(): void {
    for (const evict of this.#aborts) evict();
  }
}

/** The meter of the gateway's own calls and of sends. They take their room from users' large reads, and are never evicted. */
export function ownMeter(maxBytes: number = MAX_OWN_BYTES): Meter {
  return () => {
    const charge = answerMemory.open(undefined);
    const add = (bytes: number) => {
      const total = charge.bytes + bytes;
      if (total <= OWN_BYTES) charge.force(bytes);
      else if (total > maxBytes || !charge.take(bytes)) {
        charge.release();
        return total > maxBytes ? answerTooLarge(maxBytes) : memoryExhausted();
      }
      return undefined;
    };
    return { add, end: () => charge.release() };
  };
}

/** Charges a text that has been read already to the request that the caller works for. @throws RpcError as `keep` */
export function charged(text: string): string {
  const reading = AnswerBudget.current()?.(ignore);
  const refusal = reading?.add(text.length);
  if (refusal !== undefined) throw refusal;
  reading?.end(true);
  return text;
}

function ignore(): void {}
