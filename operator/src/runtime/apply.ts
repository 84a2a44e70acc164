import { hash } from 'node:crypto';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { type KubeObject, keyOf, keyString, type ResourceType, typeName } from '@quorum-operator/common/kube/types.ts';
import { Additions } from './additions.ts';
import { holds } from './holds.ts';
import { OwnWrites } from './own-writes.ts';

export interface ApplierOptions {
  /** Owner of the fields; never rename it, the old owner's fields would stay for ever. */
  fieldManager: string;
  /** Annotation that carries the hash of what was last applied. Default `<field manager>.io/applied`. */
  hashAnnotation?: string;
  /** Take away what others added by hand. Default: it stays, as server-side apply has it. */
  removeAdditions?: boolean;
}

/** Behind the hash of an object that was created and never applied since: its fields are owned by operation Update. */
const CREATED = '-created';

/** Entries of managedFields that are looked at for ours; it is the oldest of operation Update. */
const ENTRIES = 4;

/**
 * Server-side apply that makes no request at all when the live object already holds what is desired. Two things must
 * agree for that: an annotation with the hash of the last desired object (so a field no longer declared is removed) and
 * the desired values in the live object (so an edit by hand is put back). Both survive a restart of the process.
 *
 * What does not exist is made by a plain create, which costs the API server a quarter less than an apply. The first apply
 * to such an object takes over the ownership of its fields, without which those no longer declared would stay.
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
   * Makes the live object hold `desired`: repairs fields edited by others, removes fields no longer declared.
   * @param desired only the fields to own, deterministic for the same input
   * @param live the object from a cache; undefined fetches it, null says that it is known to be absent
   * @throws KubeApiError; `isInvalid` when an immutable field would have to change
   */
  async apply<T extends KubeObject = KubeObject>(
    type: ResourceType,
    desired: KubeObject,
    live?: KubeObject | null,
  ): Promise<{ object: T; changed: boolean }> {
    const existing = live === undefined ? await this.#client.get(type, keyOf(desired)) : (live ?? undefined);
    const wanted = hashOf(desired);
    const key = `${typeName(type)}/${keyString(keyOf(desired))}`;
    const version = existing?.metadata.resourceVersion;
    const last = this.#writes.since(key, version);
    if (existing === undefined) {
      const made = await this.#create(type, desired, { key, hash: wanted, isOurs: last?.value === wanted });
      if (made !== undefined) {
        return made as { object: T; changed: boolean };
      }
    } else {
      // What the cache shows from before our last write proves nothing.
      const current = last === undefined || last.version === version;
      const same = this.#appliedHash(existing) === wanted && holds(desired, existing);
      if (last?.value === wanted || (current && same)) {
        return this.#withoutAdditions<T>(type, existing as T, key, wanted, false);
      }
    }
    const owned = (existing !== undefined && this.#isApplied(existing)) || (await this.#takeOver(type, desired));
    const object = await this.#client.apply<T>(type, this.#withHash(desired, owned ? wanted : wanted + CREATED), {
      fieldManager: this.#fieldManager,
    });
    const written = object.metadata.resourceVersion;
    this.#writes.remember(key, written, wanted);
    return this.#withoutAdditions(type, object, key, wanted, written !== version && written !== last?.version);
  }

  /** The object once what others added is gone, where that is asked for and something is there. */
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
   * Creates an object that is never overwritten, a key for example; an existing one is returned as it is.
   * @param live the object from a cache; undefined asks the API server first
   */
  async createOnly<T extends KubeObject = KubeObject>(
    type: ResourceType,
    desired: KubeObject,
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
      // The cache was behind, or another process was first: what it made counts.
      const made = await this.#client.get<T>(type, keyOf(desired));
      if (made === undefined) {
        throw error;
      }
      return { object: made, created: false };
    }
  }

  /** Creates; undefined when there is such an object, which is to be changed. */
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
    // We made it a moment ago and the cache has not seen it. A patch of nothing reads it with the rights that a write has.
    const object = await this.#client.patch(type, keyOf(desired), {}, { fieldManager });
    return this.#appliedHash(object) === hash && holds(desired, object) ? { object, changed: false } : undefined;
  }

  /**
   * Makes the fields that a create left to operation Update those of operation Apply, in one guarded step. Only then does
   * an apply remove what it does not name.
   * @returns false when admission refuses the object as it stands, which the apply puts right; the next one tries again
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
        // This entry is another's, or there are no more.
        if (!(error instanceof KubeApiError && error.isInvalid)) {
          throw error;
        }
      }
    }
    return true;
  }

  /** The hash of what was last written, by whichever way. */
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
