import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { WatchEvent } from '@quorum-operator/common/kube/client-options.ts';
import { aborted, sleep } from '@quorum-operator/common/kube/deadline.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { type KubeObject, type ResourceType, typeName } from '@quorum-operator/common/kube/types.ts';

/** Times in ms. The defaults are client-go's, except for `idleMs`. */
export interface ReflectorTimes {
  /** Initial backoff after a failure. Doubles up to `maxBackoffMs`. Defaults to 800. */
  backoffMs: number;
  maxBackoffMs: number;
  /** A watch that lasted this long, or delivered an event, resets the backoff. */
  healthyMs: number;
  /**
   * A watch that receives no data for this long is replaced, in case its connection is dead. API servers send a
   * bookmark about once a minute, except for a kind that has had no changes yet. Defaults to 3 min.
   */
  idleMs: number;
  /** Range of the random watch timeout, in seconds. */
  watchSeconds: readonly [number, number];
}

const DEFAULT_TIMES: ReflectorTimes = {
  backoffMs: 800,
  maxBackoffMs: 30_000,
  healthyMs: 120_000,
  idleMs: 180_000,
  watchSeconds: [300, 600],
};

/** A watch that ends sooner than this without an event counts as a failure. */
const SHORT_WATCH_MS = 1_000;

export interface ReflectorOptions {
  namespace?: string;
  labelSelector?: string;
  fieldSelector?: string;
  pageSize?: number;
  times?: Partial<ReflectorTimes>;
  random?: () => number;
}

/** Receives a reflector's results. No method may throw. */
export interface ReflectorSink<T extends KubeObject> {
  /** Replaces the whole state. Objects that are not in the list were deleted. */
  replace(objects: T[]): void;
  change(type: 'ADDED' | 'MODIFIED' | 'DELETED', object: T): void;
  failed(error: unknown, retryMs: number): void;
}

/** Lists once, then watches from the last resource version. Relists only if the API server has lost that version. */
export class Reflector<T extends KubeObject = KubeObject> {
  readonly #client: KubeClient;
  readonly #type: ResourceType<T>;
  readonly #sink: ReflectorSink<T>;
  readonly #options: ReflectorOptions;
  readonly #times: ReflectorTimes;
  readonly #random: () => number;
  #version: string | undefined;
  #failures = 0;
  #wake: (() => void) | undefined;
  #listed = false;

  constructor(client: KubeClient, type: ResourceType<T>, sink: ReflectorSink<T>, options: ReflectorOptions = {}) {
    this.#client = client;
    this.#type = type;
    this.#sink = sink;
    this.#options = options;
    this.#times = { ...DEFAULT_TIMES, ...options.times };
    this.#random = options.random ?? Math.random;
  }

  /** Lists and watches until the signal aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        if (this.#version === undefined) {
          await this.#list(signal);
        }
        await this.#watch(signal);
      } catch (error) {
        if (signal.aborted) {
          return;
        }
        await this.#recover(error, signal);
      }
    }
  }

  /** Skips the current backoff, for a caller that knows the cause of the failure is gone. */
  kick(): void {
    this.#wake?.();
  }

  async #list(signal: AbortSignal): Promise<void> {
    const { namespace, labelSelector, fieldSelector, pageSize } = this.#options;
    const list = await this.#client.listAll<T>(this.#type, {
      ...(namespace === undefined ? {} : { namespace }),
      ...(labelSelector === undefined ? {} : { labelSelector }),
      ...(fieldSelector === undefined ? {} : { fieldSelector }),
      ...(pageSize === undefined ? {} : { limit: pageSize }),
      timeoutMs: 60_000,
      signal,
    });
    signal.throwIfAborted();
    this.#sink.replace(list.items);
    this.#version = list.metadata.resourceVersion;
    if (!this.#listed) {
      this.#listed = true;
      this.#failures = 0;
      this.#countRelist('first');
    }
  }

  async #watch(signal: AbortSignal): Promise<void> {
    const { namespace, labelSelector, fieldSelector } = this.#options;
    const [shortest, longest] = this.#times.watchSeconds;
    const started = Date.now();
    let events = 0;
    this.#client.metrics.watchStarts.inc({ resource: typeName(this.#type) });
    try {
      const watch = this.#client.watch<T>(this.#type, {
        ...(namespace === undefined ? {} : { namespace }),
        ...(labelSelector === undefined ? {} : { labelSelector }),
        ...(fieldSelector === undefined ? {} : { fieldSelector }),
        resourceVersion: this.#version!,
        timeoutSeconds: Math.round(shortest + this.#random() * (longest - shortest)),
        idleMs: this.#times.idleMs,
        signal,
      });
      for await (const event of watch) {
        if (signal.aborted) {
          return;
        }
        this.#take(event);
        events += 1;
      }
    } finally {
      if (events > 0 || Date.now() - started > this.#times.healthyMs) {
        this.#failures = 0;
      }
    }
    if (events === 0 && Date.now() - started < SHORT_WATCH_MS && !signal.aborted) {
      throw new Error(`The watch of ${typeName(this.#type)} closed immediately without an event.`);
    }
  }

  #take(event: WatchEvent<T>): void {
    const version = event.object.metadata.resourceVersion;
    if (event.type !== 'BOOKMARK') {
      this.#sink.change(event.type, event.object);
    }
    // Advance the version only after the sink has stored the event.
    if (version !== undefined) {
      this.#version = version;
    }
  }

  async #recover(error: unknown, signal: AbortSignal): Promise<void> {
    if (error instanceof KubeApiError && mustRelist(error)) {
      this.#version = undefined;
      this.#countRelist(error.isExpired ? 'expired' : 'version');
      // Relist immediately the first time, and back off if the server keeps returning 410.
      this.#failures += 1;
      if (this.#failures === 1) {
        return;
      }
    } else {
      this.#failures += 1;
    }
    const { backoffMs, maxBackoffMs } = this.#times;
    const backoff = Math.min(maxBackoffMs, backoffMs * 2 ** Math.min(this.#failures - 1, 30));
    const retryAfterMs = error instanceof KubeApiError ? (error.retryAfterSeconds ?? 0) * 1000 : 0;
    const wait = Math.max(retryAfterMs, backoff) * (1 + this.#random());
    this.#sink.failed(error, wait);
    const waiting = new AbortController();
    this.#wake = () => waiting.abort();
    await Promise.race([sleep(wait, waiting.signal), aborted(signal)]);
    this.#wake = undefined;
    waiting.abort();
  }

  #countRelist(cause: string): void {
    this.#client.metrics.relists.inc({ resource: typeName(this.#type), cause });
  }
}

/** Whether the server does not know the resource version: it is too old or, after an etcd restore, too new. */
function mustRelist(error: KubeApiError): boolean {
  return (
    error.isExpired ||
    (error.code === 400 && error.message.includes('resourceVersion')) ||
    (error.details?.causes ?? []).some((cause) => cause.reason === 'ResourceVersionTooLarge')
  );
}
