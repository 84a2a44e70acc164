import { type Delayed, DelayHeap, type Pending } from './delay-heap.ts';

/** Times are in milliseconds. */
export interface Clock {
  now(): number;
  /** Schedules a callback. Returns a function that cancels it. */
  after(milliseconds: number, callback: () => void): () => void;
}

export const systemClock: Clock = {
  now: () => performance.now(),
  after: (milliseconds, callback) => {
    // setTimeout cannot wait longer. The queue then wakes early and sets a new timer.
    const timer = setTimeout(callback, Math.min(milliseconds, 2 ** 31 - 1));
    return () => clearTimeout(timer);
  },
};

/** Priority of the initial list and of resyncs, so that they do not delay current changes. */
export const LOW_PRIORITY = -100;

/** Timed requeues rank below changes, but above the initial list, because a user may await the next step. */
export const REQUEUE_PRIORITY = -10;

export interface AddOptions {
  /** Higher priorities are served first, and equal ones in FIFO order. Defaults to 0. */
  priority?: number;
  afterMs?: number;
}

export interface Taken {
  key: string;
  priority: number;
  /** How long the key waited after it was due, in ms. */
  waitedMs: number;
}

export interface QueueOptions {
  /** Delays of `addRateLimited`: baseMs × 2^failures, capped at maxMs. Defaults to 5 ms and 1000 s. */
  backoff?: { baseMs: number; maxMs: number };
  clock?: Clock;
}

/** FIFO list of the keys with one priority. Entries that were moved or taken are skipped. */
interface Level {
  readonly priority: number;
  entries: Delayed[];
  head: number;
}

/** Taken entries are trimmed in batches of this size, to keep the cost of `take` independent of the queue length. */
const TRIM_BATCH_SIZE = 1024;

/**
 * Queue of keys to process, with the invariants of controller-runtime's priority queue:
 * - A key is held once. Its earliest due time and highest priority win.
 * - A key is not handed out again before `done`. If it was added meanwhile, it is handed out once more.
 * - Every added key is handed out eventually.
 */
export class WorkQueue {
  readonly #clock: Clock;
  readonly #backoff: { baseMs: number; maxMs: number };
  /** Sorted by priority, highest first. */
  readonly #levels: Level[] = [];
  /** Current entry of each key that is due and not taken. */
  readonly #due = new Map<string, Delayed>();
  readonly #delayed = new DelayHeap();
  readonly #processing = new Set<string>();
  readonly #dirty = new Map<string, Pending>();
  readonly #failures = new Map<string, number>();
  readonly #takers: ((taken: Taken | undefined) => void)[] = [];
  #cancelTimer: (() => void) | undefined;
  #timerAt = Number.POSITIVE_INFINITY;
  #closed = false;

  constructor(options: QueueOptions = {}) {
    this.#clock = options.clock ?? systemClock;
    this.#backoff = options.backoff ?? { baseMs: 5, maxMs: 1_000_000 };
  }

  depths(): Map<number, number> {
    const depths = new Map(this.#levels.map(({ priority }) => [priority, 0]));
    for (const { priority } of this.#due.values()) {
      depths.set(priority, depths.get(priority)! + 1);
    }
    return depths;
  }

  /** Number of due and delayed keys. */
  get size(): number {
    return this.#due.size + this.#delayed.size + this.#dirty.size;
  }

  get closed(): boolean {
    return this.#closed;
  }

  add(key: string, options: AddOptions = {}): void {
    if (this.#closed) {
      return;
    }
    const now = this.#clock.now();
    const at = now + Math.max(0, options.afterMs ?? 0);
    const priority = options.priority ?? 0;
    const delayed = this.#delayed.get(key);
    const merged = Math.max(priority, delayed?.priority ?? priority);
    if (at > now) {
      if (!this.#raise(key, merged)) {
        this.#delayed.set({ key, at: Math.min(at, delayed?.at ?? at), priority: merged });
        this.#arm();
      }
      return;
    }
    this.#delayed.delete(key);
    this.#enqueue(key, merged, now);
    this.#arm();
  }

  /** Adds after a delay that grows with each call until `forget`. Returns the delay in ms. */
  addRateLimited(key: string, options: Omit<AddOptions, 'afterMs'> = {}): number {
    const failures = this.#failures.get(key) ?? 0;
    this.#failures.set(key, failures + 1);
    const afterMs = Math.min(this.#backoff.maxMs, this.#backoff.baseMs * 2 ** Math.min(failures, 60));
    this.add(key, { ...options, afterMs });
    return afterMs;
  }

  forget(key: string): void {
    this.#failures.delete(key);
  }

  retries(key: string): number {
    return this.#failures.get(key) ?? 0;
  }

  /** Waits for the next key. Returns undefined once the queue is closed. Call `done` for every key taken. */
  take(): Promise<Taken | undefined> {
    if (this.#closed) {
      return Promise.resolve(undefined);
    }
    const next = this.#shift();
    return next === undefined ? new Promise((resolve) => this.#takers.push(resolve)) : Promise.resolve(next);
  }

  done(key: string): void {
    if (!this.#processing.delete(key)) {
      return;
    }
    const again = this.#dirty.get(key);
    if (again !== undefined) {
      this.#dirty.delete(key);
      this.#enqueue(key, again.priority, again.at);
    }
  }

  /** Stops handing out keys. Queued keys are dropped; the next process finds them in its initial list. */
  close(): void {
    this.#closed = true;
    this.#cancelTimer?.();
    for (const taker of this.#takers.splice(0)) {
      taker(undefined);
    }
  }

  #enqueue(key: string, priority: number, at: number): void {
    if (this.#raise(key, priority)) {
      return;
    }
    if (this.#processing.has(key)) {
      this.#dirty.set(key, { priority, at });
      return;
    }
    this.#append({ key, priority, at });
    this.#serve();
  }

  /** Raises the priority of a due or dirty key. Returns false if the key is neither. */
  #raise(key: string, priority: number): boolean {
    const dirty = this.#dirty.get(key);
    if (dirty !== undefined) {
      dirty.priority = Math.max(dirty.priority, priority);
      return true;
    }
    const held = this.#due.get(key);
    if (held === undefined) {
      return false;
    }
    if (priority > held.priority) {
      this.#append({ ...held, priority });
    }
    return true;
  }

  /** Appends an entry to its priority level, superseding the key's earlier entry. */
  #append(entry: Delayed): void {
    this.#due.set(entry.key, entry);
    const level = this.#levels.find(({ priority }) => priority === entry.priority);
    if (level === undefined) {
      this.#levels.push({ priority: entry.priority, entries: [entry], head: 0 });
      this.#levels.sort((a, b) => b.priority - a.priority);
    } else {
      level.entries.push(entry);
    }
  }

  #shift(): Taken | undefined {
    for (const level of this.#levels) {
      while (level.head < level.entries.length) {
        const entry = level.entries[level.head]!;
        level.head += 1;
        if (level.head >= TRIM_BATCH_SIZE || level.head === level.entries.length) {
          level.entries = level.entries.slice(level.head);
          level.head = 0;
        }
        if (this.#due.get(entry.key) === entry) {
          this.#due.delete(entry.key);
          this.#processing.add(entry.key);
          return { key: entry.key, priority: entry.priority, waitedMs: this.#clock.now() - entry.at };
        }
      }
    }
    return undefined;
  }

  #serve(): void {
    while (this.#takers.length > 0) {
      const next = this.#shift();
      if (next === undefined) {
        return;
      }
      this.#takers.shift()!(next);
    }
  }

  #arm(): void {
    const next = this.#delayed.first()?.at ?? Number.POSITIVE_INFINITY;
    if (next === this.#timerAt) {
      return;
    }
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#timerAt = next;
    if (next !== Number.POSITIVE_INFINITY) {
      this.#cancelTimer = this.#clock.after(Math.max(0, next - this.#clock.now()), () => this.#release());
    }
  }

  #release(): void {
    this.#timerAt = Number.POSITIVE_INFINITY;
    this.#cancelTimer = undefined;
    const now = this.#clock.now();
    for (let head = this.#delayed.first(); head !== undefined && head.at <= now; head = this.#delayed.first()) {
      this.#delayed.delete(head.key);
      this.#enqueue(head.key, head.priority, head.at);
    }
    this.#arm();
  }
}
