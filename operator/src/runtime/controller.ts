import { randomUUID } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { aborted, sleep } from '@quorum-operator/common/kube/deadline.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { KubeMetrics } from '@quorum-operator/common/kube/metrics.ts';
import { type Key, type KubeObject, keyOf, keyString, parseKey } from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import type { ChangeEvent, InformerView } from './informer.ts';
import { LOW_PRIORITY, REQUEUE_PRIORITY, type Taken, WorkQueue } from './queue.ts';

/**
 * Result of a reconcile. `done` waits for the next change. `requeue` reconciles again after a delay. `stalled` is not
 * retried, because it needs a change to the resource or its environment. Transient failures are thrown instead.
 */
export type Outcome =
  | { kind: 'done' }
  | { kind: 'requeue'; afterSeconds: number }
  | { kind: 'stalled'; reason: string; message: string };

export interface ReconcileContext {
  /** Logger with the fields controller, namespace, name and reconcileID. */
  log: Logger;
  /** Aborts when the process stops. */
  signal: AbortSignal;
  now(): Date;
}

/** Maps a change of another resource to the keys to reconcile. `keys` is called for both the old and the new object. */
export interface Watch {
  // biome-ignore lint/suspicious/noExplicitAny: one list holds informers of different types
  informer: InformerView<any>;
  // biome-ignore lint/suspicious/noExplicitAny: the type depends on the informer
  keys(object: any): Key[];
  /** Ignores updates that leave the generation unchanged, such as status writes. */
  specOnly?: boolean;
}

export interface ControllerOptions {
  name: string;
  // biome-ignore lint/suspicious/noExplicitAny: the controller reads only the metadata of the primary resource
  primary: InformerView<any>;
  /** Number of workers. Defaults to 1. */
  concurrency?: number;
  reconcile(key: Key, context: ReconcileContext): Promise<Outcome>;
  watches?: readonly Watch[];
  log: Logger;
  /** Defaults to the metrics of the primary informer. */
  metrics?: KubeMetrics;
  now?: () => Date;
  /** Retry delays after a reconcile throws. By default they start at 5 ms and double up to 1000 s. */
  backoff?: { baseMs: number; maxMs: number };
  /** A reconcile that takes longer is logged and counted, but not aborted. Defaults to 60 s. */
  timeoutMs?: number;
  /** Maximum interval between reconciles of a key, with 10% jitter. Defaults to 10 h. */
  resyncSeconds?: number;
  /**
   * Minimum time from a key's last reconcile to one triggered by a watch. Coalesces bursts without delaying a single
   * change. Defaults to 0.
   */
  debounceMs?: number | ((key: Key) => number);
  /** Time that `run` waits for running reconciles on shutdown. Defaults to 30 s. */
  graceMs?: number;
}

const RESULTS = ['success', 'error', 'requeue', 'requeue_after'] as const;

/** Error types that indicate a bug rather than an external failure. */
const PROGRAMMING_ERRORS = [TypeError, ReferenceError, RangeError, SyntaxError];

/** Reconciles a key whenever its resource or a watched object changes. A key is never reconciled twice at once. */
export class Controller {
  readonly name: string;
  readonly #options: ControllerOptions;
  readonly #queue: WorkQueue;
  readonly #metrics: KubeMetrics;
  readonly #log: Logger;
  readonly #now: () => Date;
  /** Start time of each running reconcile, in ms. */
  readonly #running = new Map<string, number>();
  /** Start time of each key's last reconcile, in ms. Recorded only if `debounceMs` is set. */
  readonly #lastStartedAt = new Map<string, number>();

  constructor(options: ControllerOptions) {
    this.name = options.name;
    this.#options = options;
    this.#metrics = options.metrics ?? options.primary.metrics;
    this.#log = options.log.child({ controller: options.name });
    this.#now = options.now ?? (() => new Date());
    this.#queue = new WorkQueue(options.backoff === undefined ? {} : { backoff: options.backoff });
    this.#initialiseMetrics();
  }

  enqueue(key: Key, afterSeconds = 0): void {
    this.#add(key, 0, afterSeconds);
  }

  /** Starts once the caches have synced. Resolves after the signal aborts and running reconciles have finished. */
  async run(signal: AbortSignal): Promise<void> {
    const { primary, watches = [], concurrency = 1, debounceMs = 0, graceMs = 30_000 } = this.#options;
    const unregister = [
      this.#metrics.onScrape(() => this.#scrape()),
      primary.onChange((event) => this.#changed(event, (object) => [keyOf(object)], 0)),
      ...watches.map(({ informer, keys, specOnly }) =>
        informer.onChange((event) => {
          if (!specOnly || changesSpec(event)) this.#changed(event, keys, debounceMs);
        }),
      ),
    ];
    try {
      const synced = Promise.all([primary.synced, ...watches.map(({ informer }) => informer.synced)]);
      await Promise.race([synced, aborted(signal)]);
      if (signal.aborted) {
        return;
      }
      this.#log.debug('Caches are synced, starting workers');
      const workers = Array.from({ length: concurrency }, () => this.#work(signal));
      await aborted(signal);
      this.#queue.close();
      await Promise.race([Promise.all(workers), sleep(graceMs)]);
      if (this.#running.size > 0) {
        this.#log.warn({ keys: [...this.#running.keys()] }, 'Stopped before these reconciles finished');
      }
    } finally {
      this.#queue.close();
      for (const undo of unregister) {
        undo();
      }
    }
  }

  #changed(event: ChangeEvent, keys: (object: KubeObject) => Key[], debounce: number | ((key: Key) => number)): void {
    const priority = event.initial ? LOW_PRIORITY : 0;
    const found = new Map<string, Key>();
    // If the owner changed, reconcile the previous owner too.
    for (const object of event.old === undefined ? [event.object] : [event.old, event.object]) {
      for (const key of keys(object)) {
        found.set(keyString(key), key);
      }
    }
    for (const [text, key] of found) {
      const debounceMs = typeof debounce === 'number' ? debounce : debounce(key);
      const rest =
        debounceMs === 0
          ? 0
          : (this.#lastStartedAt.get(text) ?? Number.NEGATIVE_INFINITY) + debounceMs - performance.now();
      this.#add(key, priority, Math.max(0, rest) / 1000);
    }
  }

  #add(key: Key, priority: number, afterSeconds: number): void {
    this.#metrics.queueAdds.inc(this.#queueLabels());
    this.#queue.add(keyString(key), { priority, afterMs: afterSeconds * 1000 });
  }

  async #work(signal: AbortSignal): Promise<void> {
    for (;;) {
      const taken = await this.#queue.take();
      if (taken === undefined) {
        return;
      }
      this.#metrics.queueDuration.observe(this.#queueLabels(), taken.waitedMs / 1000);
      this.#metrics.activeWorkers.inc({ controller: this.name });
      const started = performance.now();
      this.#running.set(taken.key, started);
      if (this.#options.debounceMs !== undefined) {
        this.#lastStartedAt.set(taken.key, started);
      }
      try {
        await this.#reconcile(taken, signal);
      } finally {
        this.#running.delete(taken.key);
        this.#metrics.activeWorkers.dec({ controller: this.name });
        this.#metrics.workDuration.observe(this.#queueLabels(), (performance.now() - started) / 1000);
        this.#queue.done(taken.key);
      }
      // A reconcile without changes does no I/O. Yield, or thousands of them would block the delivery of watch events.
      await nextTurn();
    }
  }

  async #reconcile(taken: Taken, signal: AbortSignal): Promise<void> {
    const key = parseKey(taken.key);
    const log = this.#log.child({ ...key, reconcileID: randomUUID() });
    const limitMs = this.#options.timeoutMs ?? 60_000;
    const overdue = setTimeout(() => {
      this.#metrics.reconcileTimeouts.inc({ controller: this.name });
      log.warn({ seconds: limitMs / 1000 }, 'Reconcile is taking longer than expected and is still running');
    }, limitMs);
    const stop = this.#metrics.reconcileTime.startTimer({ controller: this.name });
    try {
      const outcome = await this.#options.reconcile(key, { log, signal, now: this.#now });
      this.#settle(taken, outcome, log);
    } catch (error) {
      this.#fail(taken, error, log, signal);
    } finally {
      clearTimeout(overdue);
      stop();
    }
  }

  #settle(taken: Taken, outcome: Outcome, log: Logger): void {
    const labels = { controller: this.name };
    this.#queue.forget(taken.key);
    switch (outcome.kind) {
      case 'done':
        this.#metrics.reconcileTotal.inc({ ...labels, result: 'success' });
        this.#resync(taken.key);
        return;
      case 'requeue':
        this.#metrics.reconcileTotal.inc({ ...labels, result: 'requeue_after' });
        this.#queue.add(taken.key, { afterMs: outcome.afterSeconds * 1000, priority: REQUEUE_PRIORITY });
        return;
      case 'stalled':
        this.#metrics.reconcileTotal.inc({ ...labels, result: 'error' });
        this.#metrics.reconcileErrors.inc(labels);
        this.#metrics.terminalReconcileErrors.inc(labels);
        log.info({ reason: outcome.reason, message: outcome.message }, 'Stalled');
        this.#resync(taken.key);
    }
  }

  #fail(taken: Taken, error: unknown, log: Logger, signal: AbortSignal): void {
    if (signal.aborted) {
      return;
    }
    const labels = { controller: this.name };
    this.#metrics.reconcileTotal.inc({ ...labels, result: 'error' });
    this.#metrics.reconcileErrors.inc(labels);
    this.#metrics.queueRetries.inc(this.#queueLabels());
    const panic = PROGRAMMING_ERRORS.some((errorType) => error instanceof errorType);
    if (panic) {
      this.#metrics.reconcilePanics.inc(labels);
    }
    const retryMs = this.#queue.addRateLimited(taken.key, { priority: taken.priority });
    const level = error instanceof KubeApiError && error.isConflict ? 'debug' : 'error';
    log[level]({ err: error, retryMs }, panic ? 'Reconcile failed because of a programming error' : 'Reconcile failed');
  }

  /** Schedules the periodic resync, which catches changes that no watch reports. Skips deleted resources. */
  #resync(key: string): void {
    if (this.#options.primary.get(parseKey(key)) === undefined) {
      this.#lastStartedAt.delete(key);
    } else {
      const seconds = (this.#options.resyncSeconds ?? 36_000) * (0.9 + 0.2 * Math.random());
      this.#queue.add(key, { afterMs: seconds * 1000, priority: LOW_PRIORITY });
    }
  }

  #queueLabels(): { name: string; controller: string } {
    return { name: this.name, controller: this.name };
  }

  #initialiseMetrics(): void {
    const labels = { controller: this.name };
    for (const result of RESULTS) {
      this.#metrics.reconcileTotal.inc({ ...labels, result }, 0);
    }
    const { reconcileErrors, terminalReconcileErrors, reconcilePanics, reconcileTimeouts } = this.#metrics;
    for (const counter of [reconcileErrors, terminalReconcileErrors, reconcilePanics, reconcileTimeouts]) {
      counter.inc(labels, 0);
    }
    this.#metrics.queueAdds.inc(this.#queueLabels(), 0);
    this.#metrics.queueRetries.inc(this.#queueLabels(), 0);
    this.#metrics.reconcileTime.zero(labels);
    this.#metrics.activeWorkers.set(labels, 0);
    this.#metrics.maxConcurrentReconciles.set(labels, this.#options.concurrency ?? 1);
  }

  #scrape(): void {
    const now = performance.now();
    const seconds = [...this.#running.values()].map((since) => (now - since) / 1000);
    const labels = this.#queueLabels();
    this.#metrics.unfinishedWork.set(
      labels,
      seconds.reduce((sum, value) => sum + value, 0),
    );
    this.#metrics.longestRunning.set(labels, Math.max(0, ...seconds));
    const depths = this.#queue.depths();
    for (const priority of new Set([0, REQUEUE_PRIORITY, LOW_PRIORITY, ...depths.keys()])) {
      this.#metrics.queueDepth.set({ ...labels, priority: String(priority) }, depths.get(priority) ?? 0);
    }
  }
}

function changesSpec({ type, old, object: { metadata } }: ChangeEvent): boolean {
  return type !== 'updated' || old?.metadata.uid !== metadata.uid || old?.metadata.generation !== metadata.generation;
}

/** Returns a `Watch.keys` function that maps an object to its controlling owner of this kind. */
export function ownerKeys(kind: string, group?: string): (object: KubeObject) => Key[] {
  return (object) => {
    const { namespace, ownerReferences = [] } = object.metadata;
    return ownerReferences
      .filter((owner) => owner.controller === true && owner.kind === kind)
      .filter((owner) => group === undefined || owner.apiVersion.startsWith(`${group}/`))
      .map(({ name }) => (namespace === undefined ? { name } : { namespace, name }));
  };
}
