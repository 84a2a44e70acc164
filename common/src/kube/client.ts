import type {
  ApplyOptions,
  Call,
  ClientOptions,
  CreateOptions,
  DeleteOptions,
  Fence,
  JsonPatch,
  ListOptions,
  RequestOptions,
  WatchEvent,
  WatchOptions,
} from './client-options.ts';
import { type AccessSource, clusterAccess } from './credentials.ts';
import { deadline, sleep } from './deadline.ts';
import { apiError } from './error-response.ts';
import { KubeApiError, KubeConnectionError } from './errors.ts';
import { KubeMetrics } from './metrics.ts';
import { collectionPath, objectPath, requireNamespace, withQuery } from './paths.ts';
import { retryDelay } from './retry.ts';
import type { ServerClock } from './server-clock.ts';
import { type HttpResponse, type Method, Transport, textOf } from './transport.ts';
import { apiVersionOf, type Key, type KubeList, type KubeObject, keyOf, type ResourceType } from './types.ts';
import { readWatch } from './watch-stream.ts';

export type * from './client-options.ts';
export { KubeApiError, KubeConnectionError } from './errors.ts';

const DEFAULT_TIMEOUT_MS = 15_000;

const PAGE_SIZE = 500;

/**
 * JSON client for one API server, with a bounded connection pool. Requests time out, and are retried after throttling
 * or a broken connection where that is safe. Throws KubeApiError for an error response and KubeConnectionError when
 * there is no response.
 */
export class KubeClient {
  readonly metrics: KubeMetrics;
  /** Local clock, corrected by the API server's responses. */
  readonly clock: ServerClock;
  readonly #transport: Transport;
  readonly #fence: Fence | undefined;

  constructor(access: AccessSource, options: ClientOptions = {}) {
    this.metrics = options.metrics ?? new KubeMetrics();
    this.#transport = new Transport(access, options.connections ?? 16, options.userAgent ?? 'kube-client');
    this.clock = this.#transport.clock;
    this.#fence = options.fence;
  }

  async get<T extends KubeObject>(
    type: ResourceType<T>,
    key: Key,
    options: RequestOptions = {},
  ): Promise<T | undefined> {
    return unlessNotFound(this.send<T>({ method: 'GET', path: objectPath(type, key), ...options }));
  }

  async list<T extends KubeObject>(type: ResourceType<T>, options: ListOptions = {}): Promise<KubeList<T>> {
    const { namespace, labelSelector, fieldSelector, limit, resourceVersion, continue: next, ...request } = options;
    const list = await this.send<KubeList<T>>({
      method: 'GET',
      path: collectionPath(type, namespace),
      query: { labelSelector, fieldSelector, limit, resourceVersion, continue: next },
      ...request,
    });
    const identity = { apiVersion: apiVersionOf(type), kind: type.kind };
    // Items of built-in lists come without apiVersion and kind.
    return { metadata: list.metadata, items: (list.items ?? []).map((item) => ({ ...identity, ...item })) };
  }

  /** Lists all objects page by page. If the snapshot expires between pages, lists again without paging. */
  async listAll<T extends KubeObject>(
    type: ResourceType<T>,
    options: Omit<ListOptions, 'continue'> = {},
  ): Promise<KubeList<T>> {
    const limit = options.limit ?? PAGE_SIZE;
    let page = await this.list<T>(type, { ...options, limit });
    const items = page.items;
    while (page.metadata.continue) {
      try {
        page = await this.list<T>(type, { ...options, limit, continue: page.metadata.continue });
      } catch (error) {
        if (error instanceof KubeApiError && error.isExpired) {
          const { limit: _, ...rest } = options;
          return this.list<T>(type, rest);
        }
        throw error;
      }
      items.push(...page.items);
    }
    return { metadata: page.metadata, items };
  }

  create<T extends KubeObject>(
    type: ResourceType<T>,
    object: NoInfer<T> | KubeObject,
    options: CreateOptions = {},
  ): Promise<T> {
    const { fieldManager, dryRun, ...request } = options;
    return this.send<T>({
      method: 'POST',
      path: collectionPath(type, requireNamespace(type, object.metadata)),
      query: { fieldManager, dryRun: dryRun === true ? 'All' : undefined, fieldValidation: 'Strict' },
      body: object,
      ...request,
    });
  }

  /** Server-side apply. The object must carry only the fields that the field manager owns. */
  apply<T extends KubeObject>(
    type: ResourceType<T>,
    object: NoInfer<T> | KubeObject,
    options: ApplyOptions,
  ): Promise<T> {
    return this.#apply<T>(objectPath(type, keyOf(object)), object, options);
  }

  applyStatus<T extends KubeObject>(
    type: ResourceType<T>,
    object: NoInfer<T> | KubeObject,
    options: ApplyOptions,
  ): Promise<T> {
    return this.#apply<T>(`${objectPath(type, keyOf(object))}/status`, object, options);
  }

  /**
   * Sends a JSON merge patch, or a JSON patch (RFC 6902) if `patch` is an array. To prevent lost updates, include
   * `metadata.resourceVersion` in a merge patch. A failed `test` operation of a JSON patch throws an `isInvalid` error.
   */
  patch<T extends KubeObject>(
    type: ResourceType<T>,
    key: Key,
    patch: object | JsonPatch,
    options: RequestOptions & { subresource?: string; fieldManager?: string; dryRun?: boolean } = {},
  ): Promise<T> {
    const { subresource, fieldManager, dryRun, ...request } = options;
    return this.send<T>({
      method: 'PATCH',
      path: subresource === undefined ? objectPath(type, key) : `${objectPath(type, key)}/${subresource}`,
      query: { fieldManager, dryRun: dryRun === true ? 'All' : undefined },
      body: patch,
      contentType: Array.isArray(patch) ? 'application/json-patch+json' : 'application/merge-patch+json',
      ...request,
    });
  }

  /** Returns false if the object did not exist. */
  async delete(type: ResourceType, key: Key, options: DeleteOptions = {}): Promise<boolean> {
    const { uid, propagationPolicy, gracePeriodSeconds, ...request } = options;
    const deletion = this.send({
      method: 'DELETE',
      path: objectPath(type, key),
      body: {
        apiVersion: 'v1',
        kind: 'DeleteOptions',
        propagationPolicy: propagationPolicy ?? 'Background',
        ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
        ...(uid === undefined ? {} : { preconditions: { uid } }),
      },
      ...request,
    });
    return (await unlessNotFound(deletion.then(() => true))) ?? false;
  }

  /**
   * Runs one watch with bookmarks, until the server ends it or no data arrives for `idleMs`. Leaving the loop closes
   * the stream.
   * @throws KubeApiError (relist after 410), or KubeConnectionError if there is no response or the stream breaks
   */
  async *watch<T extends KubeObject>(
    type: ResourceType<T>,
    options: WatchOptions,
  ): AsyncGenerator<WatchEvent<T>, void, undefined> {
    const { namespace, idleMs, signal, ...query } = options;
    const path = withQuery(collectionPath(type, namespace), { ...query, watch: true, allowWatchBookmarks: true });
    const name = `WATCH ${path}`;
    const opening = deadline(DEFAULT_TIMEOUT_MS, signal);
    const idleDeadline = deadline(idleMs ?? 2 ** 31 - 1, opening.signal);
    try {
      const response = await this.#counted('GET', () =>
        this.#transport.send({ method: 'GET', path, streaming: true, signal: idleDeadline.signal }),
      ).catch((error: unknown) => {
        throw signal?.aborted === true ? signal.reason : new KubeConnectionError(name, error);
      });
      if (response.statusCode !== 200) {
        throw await apiError(response, name);
      }
      opening.clear();
      idleDeadline.touch();
      // From here on, only the caller's signal and the idle timeout abort the watch.
      try {
        yield* readWatch<T>(response.body, name, { onData: () => idleDeadline.touch(), signal });
      } catch (error) {
        // An idle timeout is no error: the server may send no bookmarks for an inactive kind. A real failure shows when
        // the next watch opens.
        if (!idleDeadline.expired) {
          throw error;
        }
      }
    } finally {
      opening.clear();
      idleDeadline.clear();
    }
  }

  /** Sends a raw request. Returns the parsed JSON body, or undefined if the body is empty. */
  async send<T = unknown>(call: Call): Promise<T> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await this.#attempt<T>(call);
      } catch (error) {
        const wait = call.signal?.aborted === true ? undefined : retryDelay(error, call.method, attempt);
        if (wait === undefined) {
          throw error;
        }
        await sleep(wait, call.signal);
        call.signal?.throwIfAborted();
      }
    }
  }

  /** Closes all connections. Requests in flight fail. */
  close(): Promise<void> {
    return this.#transport.close();
  }

  #apply<T>(path: string, object: KubeObject, options: ApplyOptions): Promise<T> {
    const { fieldManager, force, dryRun, ...request } = options;
    const { managedFields: _, ...metadata } = object.metadata;
    return this.send<T>({
      method: 'PATCH',
      path,
      query: {
        fieldManager,
        force: force ?? true,
        dryRun: dryRun === true ? 'All' : undefined,
        // Otherwise an unknown field would be dropped silently and appear as permanent drift.
        fieldValidation: 'Strict',
      },
      body: { ...object, metadata },
      contentType: 'application/apply-patch+yaml',
      ...request,
    });
  }

  async #attempt<T>(call: Call): Promise<T> {
    const path = withQuery(call.path, call.query ?? {});
    const name = `${call.method} ${call.path}`;
    const limit = deadline(call.timeoutMs ?? DEFAULT_TIMEOUT_MS, call.signal);
    const stop = this.metrics.requestDuration.startTimer();
    const send = (signal: AbortSignal): Promise<HttpResponse> =>
      this.#counted(call.method, () =>
        this.#transport.send({
          method: call.method,
          path,
          signal,
          untimed: limit.suspend,
          accept: call.accept,
          ...(call.body === undefined ? {} : { body: JSON.stringify(call.body) }),
          ...(call.contentType === undefined ? {} : { contentType: call.contentType }),
        }),
      );
    try {
      const response = await (this.#fence && call.method !== 'GET'
        ? this.#fence(limit.signal, send)
        : send(limit.signal));
      if (response.statusCode >= 300) {
        throw await apiError(response, name, call.body);
      }
      const text = await textOf(response);
      return (text === '' ? undefined : JSON.parse(text)) as T;
    } catch (error) {
      if (error instanceof KubeApiError) {
        throw error;
      }
      throw call.signal?.aborted === true ? call.signal.reason : new KubeConnectionError(name, error);
    } finally {
      limit.clear();
      stop({ verb: call.method, host: this.#transport.host });
    }
  }

  async #counted(method: Method, send: () => Promise<HttpResponse>): Promise<HttpResponse> {
    try {
      const response = await send();
      this.metrics.requests.inc({ code: String(response.statusCode), method, host: this.#transport.host });
      return response;
    } catch (error) {
      this.metrics.requests.inc({ code: '<error>', method, host: this.#transport.host });
      throw error;
    }
  }
}

function unlessNotFound<T>(response: Promise<T>): Promise<T | undefined> {
  return response.catch((error: unknown) => {
    if (error instanceof KubeApiError && error.isNotFound) {
      return undefined;
    }
    throw error;
  });
}

/**
 * Creates a client. Credentials are not read until the first request.
 * @param options.kubeconfig path or text of a kubeconfig. Defaults to the pod's ServiceAccount in a cluster, and to
 * KUBECONFIG or ~/.kube/config elsewhere.
 * @param options.context kubeconfig context. Defaults to the current context.
 */
export function connect(options: ClientOptions & { kubeconfig?: string; context?: string } = {}): KubeClient {
  const { kubeconfig, context, ...rest } = options;
  return new KubeClient(clusterAccess(kubeconfig, context), rest);
}
