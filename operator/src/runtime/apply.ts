import { hash } from 'node:crypto';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { type KubeObject, keyOf, keyString, type ResourceType, typeName } from '@quorum-operator/common/kube/types.ts';
import { Additions } from './additions.ts';
import { matchesDesired } from './matches-desired.ts';
import { OwnWrites } from './own-writes.ts';

export interface ApplierOptions {
  /** Never rename the field manager: fields owned by the old name would never be removed. */
  fieldManager: string;
  /** Annotation with the hash of the last applied manifest. Defaults to `<field manager>.io/applied`. */
  hashAnnotation?: string;
  /** Removes fields that users added. By default they stay, as with plain server-side apply. */
  removeAdditions?: boolean;
}

/** Hash suffix for an object that was created but never applied, so its fields are owned by operation Update. */
const CREATED = '-created';

/** Number of managedFields entries to search for the operator's. It is the oldest entry with operation Update. */
const ENTRIES = 4;

/**
 * Server-side apply that makes no request if the live object already matches. Two checks decide that, and both survive
 * a restart. A hash annotation detects fields that are no longer declared, and a comparison of values detects manual
 * edits.
 *
 * Missing objects are created with a plain create, which costs the API server a quarter less than an apply. The first
 * later apply takes ownership of the fields, so that undeclared ones can be removed.
 */
export class Applier {
  readonly #client: KubeClient;
  readonly #fieldManager: string;
  readonly #hashAnnotation: string;
  readonly #writes = new OwnWrites<string>();
  readonly #additions: Additions | undefined;

  constructor(client: KubeClient, options: ApplierOptions) {
    this.#client = client;
    this.#fieldManager = options.fieldManager;
    this.#hashAnnotation = options.hashAnnotation ?? `${options.fieldManager}.io/applied`;
    this.#additions = options.removeAdditions === true ? new Additions(client, options.fieldManager) : undefined;
  }

  /**
   * Updates the live object to match `desired`: reverts edits and removes fields that are no longer declared.
   * @param desired only the fields to own; must be deterministic
   * @param live the cached object; undefined fetches it, and null means that it does not exist
   * @throws KubeApiError; `isInvalid` when an immutable field would have to change
   */
  async apply<T extends KubeObject>(
    type: ResourceType<T>,
    desired: NoInfer<T> | KubeObject,
    live?: KubeObject | null,
  ): Promise<{ object: T; changed: boolean }> {
    const existing = live === undefined ? await this.#client.get(type, keyOf(desired)) : (live ?? undefined);
    const desiredHash = hashOf(desired);
    const key = `${typeName(type)}/${keyString(keyOf(desired))}`;
    const version = existing?.metadata.resourceVersion;
    const last = this.#writes.since(key, version);
    if (existing === undefined) {
      const stored = await this.#create(type, desired, { key, hash: desiredHash, isOurs: last?.value === desiredHash });
      if (stored !== undefined) {
        return stored as { object: T; changed: boolean };
      }
    } else {
      // Ignore a cached object that is older than the last write.
      const current = last === undefined || last.version === version;
      const same = this.#appliedHash(existing) === desiredHash && matchesDesired(desired, existing);
      if (last?.value === desiredHash || (current && same)) {
        return this.#withoutAdditions<T>(type, existing as T, key, desiredHash, false);
      }
    }
    const owned = (existing !== undefined && this.#isApplied(existing)) || (await this.#takeOver(type, desired));
    const object = await this.#client.apply<T>(
      type,
      this.#withHash(desired, owned ? desiredHash : desiredHash + CREATED),
      {
        fieldManager: this.#fieldManager,
      },
    );
    const written = object.metadata.resourceVersion;
    this.#writes.remember(key, written, desiredHash);
    return this.#withoutAdditions(type, object, key, desiredHash, written !== version && written !== last?.version);
  }

  async #withoutAdditions<T extends KubeObject>(
    type: ResourceType,
    object: T,
    key: string,
    hash: string,
    changed: boolean,
  ): Promise<{ object: T; changed: boolean }> {
    const cleaned = await this.#additions?.remove(type, object, key);
    if (cleaned === undefined) {
      return { object, changed };
    }
    this.#writes.remember(key, cleaned.metadata.resourceVersion, hash);
    return { object: cleaned as T, changed: true };
  }

  /**
   * Creates an object that is never overwritten, such as a key. Returns an existing object unchanged.
   * @param live the cached object; undefined fetches it
   */
  async createOnly<T extends KubeObject>(
    type: ResourceType<T>,
    desired: NoInfer<T> | KubeObject,
    live?: KubeObject | null,
  ): Promise<{ object: T; created: boolean }> {
    const existing = live === undefined ? await this.#client.get<T>(type, keyOf(desired)) : live;
    if (existing !== undefined && existing !== null) {
      return { object: existing as T, created: false };
    }
    try {
      const object = await this.#client.create<T>(type, desired, { fieldManager: this.#fieldManager });
      return { object, created: true };
    } catch (error) {
      if (!(error instanceof KubeApiError && error.isAlreadyExists)) {
        throw error;
      }
      // The cache was stale, or another process created the object first. Use the existing one.
      const stored = await this.#client.get<T>(type, keyOf(desired));
      if (stored === undefined) {
        throw error;
      }
      return { object: stored, created: false };
    }
  }

  /** Creates the object. Returns undefined if it already exists and needs an apply. */
  async #create(
    type: ResourceType,
    desired: KubeObject,
    { key, hash, isOurs }: { key: string; hash: string; isOurs: boolean },
  ): Promise<{ object: KubeObject; changed: boolean } | undefined> {
    const fieldManager = this.#fieldManager;
    try {
      const object = await this.#client.create(type, this.#withHash(desired, hash + CREATED), { fieldManager });
      this.#writes.remember(key, object.metadata.resourceVersion, hash);
      return { object, changed: true };
    } catch (error) {
      if (!(error instanceof KubeApiError && error.isAlreadyExists)) {
        throw error;
      }
    }
    if (!isOurs) {
      return undefined;
    }
    // This process has just created the object, and the cache lags. An empty patch reads it without `get` permission.
    const object = await this.#client.patch(type, keyOf(desired), {}, { fieldManager });
    return this.#appliedHash(object) === hash && matchesDesired(desired, object)
      ? { object, changed: false }
      : undefined;
  }

  /**
   * Changes the operator's managedFields entry from operation Update to Apply, in one guarded patch. Until then, an
   * apply does not remove fields that it omits.
   * @returns false if admission rejects the object's current state. The apply repairs it, and the next apply retries.
   */
  async #takeOver(type: ResourceType, desired: KubeObject): Promise<boolean> {
    for (let entry = 0; entry < ENTRIES; entry += 1) {
      const path = `/metadata/managedFields/${entry}`;
      try {
        await this.#client.patch(type, keyOf(desired), [
          { op: 'test', path: `${path}/manager`, value: this.#fieldManager },
          { op: 'replace', path: `${path}/operation`, value: 'Apply' },
        ]);
        return true;
      } catch (error) {
        if (error instanceof KubeApiError && (error.isForbidden || error.isDenied)) {
          return false;
        }
        // The entry belongs to another field manager or does not exist.
        if (!(error instanceof KubeApiError && error.isInvalid)) {
          throw error;
        }
      }
    }
    return true;
  }

  #appliedHash(object: KubeObject): string | undefined {
    const text = object.metadata.annotations?.[this.#hashAnnotation];
    return text?.endsWith(CREATED) === true ? text.slice(0, -CREATED.length) : text;
  }

  #isApplied(object: KubeObject): boolean {
    return object.metadata.annotations?.[this.#hashAnnotation]?.endsWith(CREATED) === false;
  }

  #withHash(desired: KubeObject, text: string): KubeObject {
    const annotations = { ...desired.metadata.annotations, [this.#hashAnnotation]: text };
    return { ...desired, metadata: { ...desired.metadata, annotations } };
  }
}

/** SHA-256 of the object's canonical JSON, 32 hex digits. Order of map keys and undefined values do not matter. */
export function hashOf(value: unknown): string {
  return hash('sha256', sortedJson(value)).slice(0, 32);
}
