import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { KubeMetrics } from '@quorum-operator/common/kube/metrics.ts';
import {
  type Key,
  type KubeObject,
  keyOf,
  keyString,
  parseKey,
  type ResourceType,
  typeName,
} from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import { isNewer } from './own-writes.ts';
import { Reflector, type ReflectorOptions, type ReflectorSink } from './reflector.ts';
import { shareStrings } from './shared-strings.ts';
import { type Indexer, Store, type StoreReader } from './store.ts';

export interface ChangeEvent<T extends KubeObject = KubeObject> {
  type: 'added' | 'updated' | 'deleted';
  object: T;
  old?: T;
  /** Whether the event comes from the initial list, which makes it low priority. */
  initial: boolean;
}

export type ChangeHandler<T extends KubeObject = KubeObject> = (event: ChangeEvent<T>) => void;

export interface InformerView<T extends KubeObject = KubeObject> extends StoreReader<T> {
  readonly type: ResourceType;
  readonly metrics: KubeMetrics;
  readonly store: StoreReader<T>;
  /** Resolves when the initial list is in the store and the handlers were notified. */
  readonly synced: Promise<void>;
  readonly hasSynced: boolean;
  /** Registers a handler and replays cached objects to it as `added`. Returns a function that unregisters it. */
  onChange(handler: ChangeHandler<T>): () => void;
  /** Does nothing if the name is already registered. */
  addIndexer(name: string, indexer: Indexer<T>): void;
}

export interface InformerOptions<T extends KubeObject = KubeObject> extends ReflectorOptions {
  /** Applied before an object is cached. By default, drops `metadata.managedFields`. */
  transform?: (object: T) => T;
  indexers?: Record<string, Indexer<T>>;
  log?: Logger;
}

export class Informer<T extends KubeObject = KubeObject> implements InformerView<T> {
  readonly type: ResourceType;
  readonly metrics: KubeMetrics;
  readonly store: Store<T>;
  readonly synced: Promise<void>;
  readonly #handlers = new Set<ChangeHandler<T>>();
  readonly #reflector: Reflector<T>;
  readonly #transform: (object: T) => T;
  readonly #log: Logger | undefined;
  #hasSynced = false;
  #markSynced!: () => void;
  #lastError: unknown;
  #started = 0;

  constructor(client: KubeClient, type: ResourceType<T>, options: InformerOptions<T> = {}) {
    const { transform, indexers, log, ...reflector } = options;
    this.type = type;
    this.metrics = client.metrics;
    this.store = new Store<T>(indexers);
    this.synced = new Promise((resolve) => {
      this.#markSynced = resolve;
    });
    this.#transform = transform ?? withoutManagedFields;
    this.#log = log;
    const sink: ReflectorSink<T> = {
      replace: (objects) => this.#replace(objects),
      change: (change, object) => {
        // After `advance`, the watch still delivers the versions in between.
        if (change === 'DELETED' || !succeeds(this.store.get(keyOf(object)), object))
          this.#take(object, change === 'DELETED');
      },
      failed: (error, retryMs) => this.#failed(error, retryMs),
    };
    this.#reflector = new Reflector(client, type, sink, reflector);
  }

  get hasSynced(): boolean {
    return this.#hasSynced;
  }

  /** Error of the last failed list or watch. Cleared by a successful list. */
  get lastError(): unknown {
    return this.#lastError;
  }

  /** Lists and watches until the signal aborts. Never rejects. */
  start(signal: AbortSignal): Promise<void> {
    this.#started = Date.now();
    return this.#reflector.run(signal);
  }

  kick(): void {
    this.#reflector.kick();
  }

  /** Stores a newer version of a cached object, from the response to a request. Only the watch adds and removes objects. */
  advance(object: T): void {
    if (succeeds(object, this.store.get(keyOf(object)))) this.#take(object, false);
  }

  get(key: Key): T | undefined {
    return this.store.get(key);
  }

  list(namespace?: string): T[] {
    return this.store.list(namespace);
  }

  byIndex(name: string, value: string): T[] {
    return this.store.byIndex(name, value);
  }

  onChange(handler: ChangeHandler<T>): () => void {
    this.#handlers.add(handler);
    for (const object of this.store.list()) {
      this.#call(handler, { type: 'added', object, initial: true });
    }
    return () => this.#handlers.delete(handler);
  }

  addIndexer(name: string, indexer: Indexer<T>): void {
    this.store.addIndexer(name, indexer);
  }

  /** Subtracts a discarded informer's objects from the cache size metric. */
  forget(): void {
    this.#count(-this.store.size);
  }

  #replace(objects: T[]): void {
    const gone = new Set(this.store.keys());
    for (const object of objects) {
      gone.delete(keyString(keyOf(object)));
      this.#take(object, false);
    }
    for (const key of gone) {
      this.#drop(this.store.get(parseKey(key))!);
    }
    this.#lastError = undefined;
    if (!this.#hasSynced) {
      this.#hasSynced = true;
      this.metrics.cacheSyncSeconds.set({ resource: typeName(this.type) }, (Date.now() - this.#started) / 1000);
      this.#markSynced();
    }
  }

  /** If a transform or indexer throws, only that object is skipped and the watch continues. */
  #take(object: T, deleted: boolean): void {
    try {
      if (deleted) {
        this.#drop(object);
      } else {
        this.#put(shareStrings(this.#transform(object)));
      }
    } catch (error) {
      this.#handlerFailed(error, object);
    }
  }

  #put(object: T): void {
    const key = keyOf(object);
    const old = this.store.get(key);
    if (old === undefined) {
      this.#count(1);
      this.store.set(object);
      this.#notify({ type: 'added', object, initial: !this.#hasSynced });
    } else if (old.metadata.uid !== object.metadata.uid) {
      // The object was deleted and recreated while the watch was down. Report both events.
      this.#drop(old);
      this.#put(object);
    } else if (old.metadata.resourceVersion !== object.metadata.resourceVersion) {
      this.store.set(object);
      this.#notify({ type: 'updated', object, old, initial: false });
    }
  }

  #drop(object: T): void {
    const known = this.store.delete(keyOf(object));
    if (known === undefined) {
      return;
    }
    this.#count(-1);
    // The event has a later state than the store, but with a different UID it is not the deleted object.
    const last = known.metadata.uid === object.metadata.uid ? this.#transform(object) : known;
    this.#notify({ type: 'deleted', object: last, initial: false });
  }

  #notify(event: ChangeEvent<T>): void {
    for (const handler of this.#handlers) {
      this.#call(handler, event);
    }
  }

  #call(handler: ChangeHandler<T>, event: ChangeEvent<T>): void {
    try {
      // An async handler returns a promise, and an unhandled rejection would crash the process.
      const result: unknown = handler(event);
      if (result instanceof Promise) {
        result.catch((error: unknown) => this.#handlerFailed(error, event.object));
      }
    } catch (error) {
      this.#handlerFailed(error, event.object);
    }
  }

  #handlerFailed(error: unknown, object: T): void {
    this.metrics.handlerErrors.inc({ resource: typeName(this.type) });
    this.#log?.error(
      { err: error, resource: typeName(this.type), object: keyString(keyOf(object)) },
      'An informer handler, transform or indexer threw an error',
    );
  }

  #failed(error: unknown, retryMs: number): void {
    this.#lastError = error;
    // Forbidden is expected until a new RoleBinding propagates. A lasting failure is reported separately.
    const expected = error instanceof KubeApiError && error.isForbidden && !this.#hasSynced;
    this.#log?.[expected ? 'debug' : 'warn'](
      { err: error, resource: typeName(this.type), retryMs: Math.round(retryMs) },
      'List or watch failed, retrying',
    );
  }

  #count(difference: number): void {
    this.metrics.cacheObjects.inc({ resource: typeName(this.type) }, difference);
  }
}

/** Whether `later` is a newer version of the same object. */
function succeeds(later: KubeObject | undefined, earlier: KubeObject | undefined): boolean {
  if (!later || !earlier || later.metadata.uid !== earlier.metadata.uid) return false;
  return isNewer(later.metadata.resourceVersion ?? '', earlier.metadata.resourceVersion ?? '');
}

/** Drops `managedFields`, which is about half the size of many objects. */
export function withoutManagedFields<T extends KubeObject>(object: T): T {
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...object, metadata };
}
