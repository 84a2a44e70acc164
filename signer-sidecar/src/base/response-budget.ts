/** Accounts for the memory of node responses while they are read, per request and per gateway (ADR 0042). */
import { AsyncLocalStorage } from 'node:async_hooks';
import { answerTooLarge, memoryExhausted, type RpcError } from './errors.ts';
import { type Charge, MemoryPool } from './memory-pool.ts';

const MIB = 1024 * 1024;

/** Limit for all responses to one request. Parsing and writing one takes several times its size in memory. */
export const MAX_RESPONSE_BYTES = 32 * MIB;

/** Size limit of a response to the gateway's own call, such as a full block for the ledger. */
const MAX_OWN_BYTES = 48 * MIB;

/**
 * Memory for responses that are being read from a node or wait for a client. There is one pool per process. The largest
 * allowed response still fits while another user holds a full share.
 */
export const responseMemory = new MemoryPool({ limit: 66 * MIB, reserve: 14 * MIB, share: 0.5 });

/** A response to a user up to this size is never refused, because the error would be as large. */
const TINY_BYTES = 1024;

/** A response to the gateway's own call up to this size is never refused. The connection limit bounds their total. */
const OWN_BYTES = 512 * 1024;

export interface MeteredRead {
  /** @returns the error if the response must be abandoned. Its bytes are then already released. */
  add(bytes: number): RpcError | undefined;
  /** @param kept whether the response is complete and stays in memory */
  end(kept: boolean): void;
}

/** `abort` is called when the response is evicted for another request. */
export type Meter = (abort: (error: RpcError) => void) => MeteredRead;

/** The bytes that were read for one part of a request. */
interface Scope {
  readonly budget: ResponseBudget;
  bytes: number;
}

const scopes = new AsyncLocalStorage<Scope>();

/** One request's memory budget for node responses. The owner must call `close`. */
export class ResponseBudget {
  readonly #charge: Charge;
  readonly #aborts = new Set<() => void>();
  #closed = false;
  #connection: { readonly destroyed: boolean } | undefined;
  #last: Promise<unknown> | undefined;

  /** @param user `identityKey`; undefined for another gateway */
  constructor(user?: string, pool: MemoryPool = responseMemory) {
    this.#charge = pool.open(user);
  }

  static current(): Meter | undefined {
    const scope = scopes.getStore();
    return scope === undefined || scope.budget.#closed ? undefined : (abort) => scope.budget.#read(scope, abort);
  }

  static currentUser(): string | undefined {
    const scope = scopes.getStore();
    return scope === undefined ? undefined : scope.budget.#charge.user;
  }

  /** Whether the request in the current async context has ended, or its client has disconnected. */
  static isAbandoned(): boolean {
    const budget = scopes.getStore()?.budget;
    return budget !== undefined && (budget.#closed || budget.#connection?.destroyed === true);
  }

  /** Sets the client's connection for `isAbandoned`. */
  watch(connection: { readonly destroyed: boolean }): void {
    this.#connection = connection;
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

  /** Charges a result that stays in memory. Throws RpcError `answer_too_large` or `memory_exhausted`. */
  keep(bytes: number): void {
    const refusal = this.#take(bytes, bytes);
    if (refusal !== undefined) throw refusal;
  }

  /** Runs `work` after the request's earlier work, so that the results of a batch do not compete for its budget. */
  enqueue<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#last === undefined ? work() : this.#last.then(work, work);
    // Drop the result, so that the budget does not keep it in memory.
    this.#last = result.then(ignore, ignore);
    return result;
  }

  /** Releases the budget. A response that is still being read is aborted at its next chunk. */
  close(): void {
    this.#closed = true;
    this.#charge.release();
  }

  /** @param total size of the response, including `bytes` */
  #take(bytes: number, total: number): RpcError | undefined {
    if (this.#closed) return total <= TINY_BYTES ? undefined : memoryExhausted();
    if (total <= TINY_BYTES) this.#charge.force(bytes);
    else if (this.#charge.bytes + bytes > MAX_RESPONSE_BYTES) return answerTooLarge(MAX_RESPONSE_BYTES);
    else if (!this.#charge.take(bytes)) return memoryExhausted();
    return undefined;
  }

  #read(scope: Scope, abort: (error: RpcError) => void): MeteredRead {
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

/** Creates a meter for sends and the gateway's own calls. These can evict users' large reads and are never evicted. */
export function ownMeter(maxBytes: number = MAX_OWN_BYTES): Meter {
  return () => {
    const charge = responseMemory.open(undefined);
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

/**
 * Charges text that was already read to the request in the current async context.
 * @throws RpcError `answer_too_large`, `memory_exhausted`
 */
export function charged(text: string): string {
  const reading = ResponseBudget.current()?.(ignore);
  const refusal = reading?.add(text.length);
  if (refusal !== undefined) throw refusal;
  reading?.end(true);
  return text;
}

function ignore(): void {}
