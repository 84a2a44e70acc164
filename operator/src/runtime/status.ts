import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { type KubeObject, keyOf, type ResourceType, typeName } from '@quorum-operator/common/kube/types.ts';
import { OwnWrites } from './own-writes.ts';

export interface StatusWriterOptions {
  /** Never rename the field manager: fields owned by the old name would never be removed. */
  fieldManager: string;
  /** Fields added to every status. */
  constant?: object;
}

/** Writes the status subresource with server-side apply, and only if it differs from the live status. */
export class StatusWriter {
  readonly #client: KubeClient;
  readonly #fieldManager: string;
  readonly #constant: object | undefined;
  readonly #writes = new OwnWrites<object>();

  constructor(client: KubeClient, options: StatusWriterOptions) {
    this.#client = client;
    this.#fieldManager = options.fieldManager;
    this.#constant = options.constant;
  }

  /**
   * Writes the status. Does nothing if the resource was deleted or replaced by another of the same name.
   * @param object the resource as read, whose status is compared. It may be slightly stale.
   * @param own the whole status that this field manager owns
   * @param equal compares two statuses, for example ignoring timestamps. Defaults to deep equality that ignores the
   * order of conditions.
   */
  async write<T extends KubeObject>(
    type: ResourceType<T>,
    object: KubeObject & { status?: object },
    own: object,
    equal: (live: unknown, next: unknown) => boolean = sameStatus,
  ): Promise<{ object: T; changed: boolean }> {
    const status = { ...own, ...this.#constant };
    const key = `${typeName(type)}/${object.metadata.uid}`;
    const last = this.#writes.since(key, object.metadata.resourceVersion)?.value ?? object.status;
    if (last !== undefined && equal(last, status)) {
      return { object: object as T, changed: false };
    }
    try {
      return await this.#apply<T>(type, object, status);
    } catch (error) {
      if (error instanceof KubeApiError && error.isNotFound) {
        return { object: object as T, changed: false };
      }
      if (!(error instanceof KubeApiError && error.isConflict)) {
        throw error;
      }
    }
    const live = await this.#client.get<T>(type, keyOf(object));
    // The status describes a replaced object or an older spec. Drop it; that change triggers a new reconcile.
    if (live?.metadata.uid !== object.metadata.uid || live?.metadata.generation !== object.metadata.generation) {
      return { object: object as T, changed: false };
    }
    return this.#apply<T>(type, live as T, status);
  }

  /** Returns the object with the status that this writer last wrote, if the cached object is older than that write. */
  withLatest<T extends KubeObject>(type: ResourceType, object: T): T {
    const write = this.#writes.since(`${typeName(type)}/${object.metadata.uid}`, object.metadata.resourceVersion);
    return write === undefined ? object : { ...object, status: write.value };
  }

  async #apply<T extends KubeObject>(
    type: ResourceType<T>,
    object: KubeObject,
    status: object,
  ): Promise<{ object: T; changed: boolean }> {
    const { apiVersion, kind } = object;
    // The API server ignores the UID in a status write, so the resource version guards against a recreated object.
    const { resourceVersion } = object.metadata;
    const metadata = { ...keyOf(object), ...(resourceVersion === undefined ? {} : { resourceVersion }) };
    const manifest = { apiVersion, kind, metadata, status };
    const written = await this.#client.applyStatus(type, manifest, { fieldManager: this.#fieldManager });
    const version = written.metadata.resourceVersion;
    this.#writes.remember(`${typeName(type)}/${written.metadata.uid}`, version, status);
    return { object: written, changed: version !== resourceVersion };
  }
}

function sameStatus(live: unknown, next: unknown): boolean {
  return sameJson(withSortedConditions(live), withSortedConditions(next));
}

/** The API server treats conditions as a map by type and keeps its own order. */
function withSortedConditions(status: unknown): unknown {
  const { conditions } = status as { conditions?: { type: string }[] };
  return Array.isArray(conditions)
    ? { ...(status as object), conditions: conditions.toSorted((a, b) => (a.type < b.type ? -1 : 1)) }
    : status;
}

/** Compares as JSON, ignoring key order and undefined values. List order matters. */
export function sameJson(a: unknown, b: unknown): boolean {
  return sortedJson(a) === sortedJson(b);
}

/** Returns a comparator that ignores the named fields at any depth, such as timestamps. */
export function ignoring(...fields: string[]): (live: unknown, next: unknown) => boolean {
  const names = new Set(fields);
  const strip = (value: unknown): unknown =>
    Array.isArray(value)
      ? value.map(strip)
      : typeof value === 'object' && value !== null
        ? Object.fromEntries(
            Object.entries(value)
              .filter(([name]) => !names.has(name))
              .map(([name, nested]) => [name, strip(nested)]),
          )
        : value;
  return (live, next) => sameJson(strip(live), strip(next));
}
