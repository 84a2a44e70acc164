/** Limits the reads that one caller can have at a node (ADR 0076). Each kind of read has a queue of its own. */
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import { nodeBusy } from '../../base/errors.ts';
import { ResponseBudget } from '../../base/response-budget.ts';

/** Read methods for which the node bounds neither the work nor the response size. */
const SCANS = new Set(['eth_getLogs', 'eth_getProof', 'txpool_content', 'txpool_inspect']);

/** Read methods that run a contract, which controls their duration and the size of their responses. */
const SIMULATIONS = new Set(['eth_call', 'eth_estimateGas', 'eth_createAccessList']);

export const isScan = ({ method }: { method: string }): boolean => SCANS.has(method);
export const isSimulation = ({ method }: { method: string }): boolean => SIMULATIONS.has(method);

export interface ReadLimits {
  /** Slots that all callers share. */
  readonly atOnce: number;
  readonly perCaller: number;
  /** Further slots for callers with few and quick reads, so that they do not wait for the slow reads of others. */
  readonly express: number;
  readonly waitMs: number;
}

export const READ_LIMITS: ReadLimits = { atOnce: 16, perCaller: 12, express: 4, waitMs: 30_000 };

/**
 * GoQuorum builds a scan's whole response in memory, at many times its size, and it continues after the gateway
 * disconnects. The number of scans is therefore a hard limit.
 */
export const SCAN_LIMITS: ReadLimits = { atOnce: 4, perCaller: 3, express: 0, waitMs: 15_000 };

/** A caller with this many running reads gets no express slot. */
const EXPRESS_PER_CALLER = 2;
/** A read gives up its express slot after this time, and runs on without one. */
const EXPRESS_MS = 250;
/** After a read of this duration, its caller gets no express slot for `SLOW_CALLER_MS`. */
const SLOW_READ_MS = 3_000;
const SLOW_CALLER_MS = 60_000;
const MAX_SLOW_CALLERS = 10_000;

const ABANDONED_CHECK_MS = 250;

/** Runs `work` with a signal that aborts after the current request's client has disconnected. */
export function untilAbandoned<Result>(work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
  const gone = new AbortController();
  const timer = setInterval(() => ResponseBudget.isAbandoned() && gone.abort(nodeBusy()), ABANDONED_CHECK_MS);
  return work(gone.signal).finally(() => clearInterval(timer));
}

/** A user or a tenant. Undefined stands for the organization's other gateways, which may use all shared slots. */
type Caller = string | undefined;

interface Slot {
  readonly caller: Caller;
  kind: 'shared' | 'express' | 'overdue';
  timer?: NodeJS.Timeout;
}

export class ReadQueue {
  readonly #limits: ReadLimits;
  readonly #running: Slot[] = [];
  /** The callbacks that start waiting reads. Callers are in the order of their turns. */
  readonly #waiting = new Map<Caller, Set<(slot: Slot) => void>>();
  readonly #slowUntil = new BoundedMap<Caller, number>(MAX_SLOW_CALLERS);

  constructor(limits: ReadLimits = READ_LIMITS) {
    this.#limits = limits;
  }

  get hasWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** @throws RpcError `node_busy` when the wait is too long */
  async run<Result>(caller: Caller, read: () => Promise<Result>): Promise<Result> {
    const slot = (this.#waiting.has(caller) ? undefined : this.#take(caller)) ?? (await this.#awaitSlot(caller));
    const startedAt = performance.now();
    try {
      return await read();
    } finally {
      const now = performance.now();
      if (now - startedAt >= SLOW_READ_MS) this.#slowUntil.set(caller, now + SLOW_CALLER_MS);
      clearTimeout(slot.timer);
      this.#running.splice(this.#running.indexOf(slot), 1);
      this.#startWaiting();
    }
  }

  #awaitSlot(caller: Caller): Promise<Slot> {
    return new Promise((resolve, reject) => {
      const reads = this.#waiting.get(caller) ?? new Set();
      const start = (slot: Slot): void => {
        clearTimeout(timer);
        resolve(slot);
      };
      const timer = setTimeout(() => {
        if (reads.delete(start) && reads.size === 0) this.#waiting.delete(caller);
        reject(nodeBusy());
      }, this.#limits.waitMs);
      this.#waiting.set(caller, reads.add(start));
    });
  }

  /** Offers a slot to each waiting caller, first to those with the fewest running reads. */
  #startWaiting(): void {
    for (const caller of [...this.#waiting.keys()].sort((a, b) => this.#readsOf(a) - this.#readsOf(b))) {
      const slot = this.#take(caller);
      if (slot === undefined) continue;
      const reads = this.#waiting.get(caller)!;
      const [start] = reads;
      reads.delete(start!);
      this.#waiting.delete(caller);
      if (reads.size > 0) this.#waiting.set(caller, reads);
      start!(slot);
    }
  }

  #take(caller: Caller): Slot | undefined {
    const kind = this.#freeSlot(caller);
    if (kind === undefined) return undefined;
    const slot: Slot = { caller, kind };
    if (kind === 'express')
      slot.timer = setTimeout(() => {
        slot.kind = 'overdue';
        this.#startWaiting();
      }, EXPRESS_MS);
    this.#running.push(slot);
    return slot;
  }

  #freeSlot(caller: Caller): 'shared' | 'express' | undefined {
    const { atOnce, perCaller, express } = this.#limits;
    const used = (kind: Slot['kind']): number => this.#running.filter((slot) => slot.kind === kind).length;
    const reads = this.#readsOf(caller);
    if (used('shared') < atOnce && (caller === undefined || reads < perCaller)) return 'shared';
    const isQuick = reads < EXPRESS_PER_CALLER && performance.now() >= (this.#slowUntil.get(caller) ?? 0);
    return isQuick && used('express') < express ? 'express' : undefined;
  }

  #readsOf(caller: Caller): number {
    return this.#running.filter((slot) => slot.caller === caller).length;
  }
}
