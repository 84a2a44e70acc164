import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { type KubeObject, keyOf, keyString, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { OwnWrites } from './own-writes.ts';
import { StaleObservationError } from './stale.ts';
import {
  allExcept,
  ownershipOf,
  type Status,
  type StatusPart,
  sameStatus,
  withOwned,
  withoutOutdated,
} from './status-merge.ts';

export interface StatusWriterOptions {
  /** Never rename the field manager: fields owned by the old name would never be removed. */
  fieldManager: string;
  /** Fields that the resource's own controller adds to every status. */
  constant?: object;
  /** The parts of all other writers. The resource's own controller owns the rest. */
  parts?: readonly StatusPart[];
  /** Receives each object that the API server returns, so that the next reconcile starts from the last write. */
  caches?: { advance(type: ResourceType, object: KubeObject): void };
}

type Resource = KubeObject & { readonly status?: Status };

/** After this many conflicts in a row, the reconcile starts again with a backoff. */
const MAX_CONFLICTS = 5;

/** Writes one writer's part of the latest status, and only if that changes the status. See docs/adr/0072. */
export class StatusWriter {
  readonly #client: KubeClient;
  readonly #options: StatusWriterOptions;
  /** Statuses as sent. The stored status can differ for good, for example by a field that a restore tool owns. */
  readonly #sent = new OwnWrites<Status>();

  constructor(client: KubeClient, options: StatusWriterOptions) {
    this.#client = client;
    this.#options = options;
  }

  /**
   * Does nothing if the resource was deleted, replaced or given another spec, because that change triggers a reconcile.
   * @param object the resource from which `status` was computed
   * @param status the new status, of which only the writer's own fields and conditions are used
   * @param part what the writer owns. Omitted by the resource's own controller.
   * @throws StaleObservationError if the writer's own part has changed since `object` was read
   */
  async write<T extends KubeObject>(
    type: ResourceType<T>,
    object: Resource,
    status: object,
    part?: StatusPart,
  ): Promise<{ object: T; changed: boolean }> {
    const { constant, parts = [], caches } = this.#options;
    const { uid, generation } = object.metadata;
    const owns = part ? ownershipOf(part) : allExcept(parts);
    const next = { ...status, ...constant };
    let latest: Resource | undefined = object;
    for (let conflicts = 0; latest && latest.metadata.uid === uid; conflicts += 1) {
      if (latest.metadata.generation !== generation) break;
      const stored = latest.status ?? {};
      if (conflicts === MAX_CONFLICTS || !sameStatus(stored, withOwned(stored, object.status ?? {}, owns)))
        throw new StaleObservationError(`${type.kind} ${keyString(keyOf(object))}`);
      const merged = withOwned(stored, next, owns);
      const written = await this.#apply(type, latest, part ? merged : withoutOutdated(merged, next, generation));
      if (written) return { object: written, changed: written.metadata.resourceVersion !== versionOf(latest) };
      latest = await this.#client.get(type, keyOf(object));
      if (latest) caches?.advance(type, latest);
    }
    return { object: object as T, changed: false };
  }

  /** Returns undefined if `object` is no longer the latest version. */
  async #apply<T extends KubeObject>(type: ResourceType<T>, object: Resource, status: Status): Promise<T | undefined> {
    const { fieldManager, caches } = this.#options;
    const { uid = '', resourceVersion } = object.metadata;
    const sent = this.#sent.since(uid, resourceVersion);
    const last = sent && sent.version === resourceVersion ? sent.value : object.status;
    if (last !== undefined && sameStatus(last, status)) return object as T;
    // The API server ignores the UID in a status write, so the resource version also guards against a recreated object.
    const { apiVersion, kind } = object;
    const manifest = { apiVersion, kind, metadata: { ...keyOf(object), resourceVersion }, status };
    try {
      const written = await this.#client.applyStatus(type, manifest as KubeObject, { fieldManager });
      this.#sent.remember(uid, versionOf(written), status);
      caches?.advance(type, written);
      return written;
    } catch (error) {
      if (error instanceof KubeApiError && (error.isConflict || error.isNotFound)) return undefined;
      throw error;
    }
  }
}

function versionOf({ metadata }: KubeObject): string | undefined {
  return metadata.resourceVersion;
}
