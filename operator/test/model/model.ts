import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { idOf, isResource, type Snapshot } from './network.ts';
import { Records } from './records.ts';

const KEY = /^Secret\/(.+-(nodekey|pin|token|key|database)|organization-ca)$|^ConfigMap\/.+-genesis$/;

/** The keys and claims that `deletionPolicy: Delete` removes, and the claims that depend on those keys. */
function belongings({ kind, metadata: { name } }: Manifest): string[] {
  const [secrets = [], claims = []] =
    {
      QuorumNode: [['nodekey'], [`data-${name}-0`, `${name}-signer-database`]],
      TesseraNode: [['key', 'database'], [`data-${name}-0`]],
      HsmSigner: [['pin', 'token'], [`data-${name}-postgres-0`]],
    }[kind as string] ?? [];
  return [
    ...secrets.map((suffix) => `Secret/${name}-${suffix}`),
    ...claims.map((claim) => `PersistentVolumeClaim/${claim}`),
  ];
}

function contentOf(object: Manifest | undefined): string | undefined {
  return object?.kind === 'PersistentVolumeClaim' ? object.metadata.uid : JSON.stringify(object?.data);
}

/** Tracks the things that must not change: keys, claims, the identities and records in status, and other users' objects. */
export class Model {
  readonly violations = new Set<string>();
  /** Whether the user has asked for the deletion of any key or claim. */
  hasLosses = false;
  readonly #kept = new Map<string, string>();
  readonly #deleted = new Set<string>();
  readonly #identities = new Map<string, string>();
  readonly #foreign = new Map<string, string>();
  readonly #records = new Records();

  observeStatus(resource: Manifest): void {
    for (const violation of this.#records.observe(resource)) this.violations.add(violation);
  }

  addForeign(object: Manifest): void {
    this.#foreign.set(idOf(object), object.metadata.resourceVersion);
  }

  /** Records a deletion that the API server accepted. */
  deleted(object: Manifest, cascade = 'Background'): void {
    this.#foreign.delete(idOf(object));
    const cascades = cascade !== 'Orphan' && object.spec?.deletionPolicy === 'Delete';
    for (const id of [idOf(object), ...(cascades ? belongings(object) : [])].filter(isKept)) {
      this.#deleted.add(id);
      this.hasLosses = true;
    }
  }

  /** Restored claims and foreign objects are new objects. */
  restored(): void {
    this.#foreign.clear();
    for (const id of this.#kept.keys()) if (!KEY.test(id)) this.#kept.delete(id);
  }

  observe(snapshot: Snapshot): void {
    for (const [id, content] of this.#kept) {
      if (contentOf(snapshot.get(id)) === content) continue;
      if (!this.#deleted.delete(id))
        this.violations.add(`${id} was deleted or replaced, which the user did not ask for`);
      this.#kept.delete(id);
    }
    for (const [id, object] of snapshot) {
      if (isResource(object)) this.observeStatus(object);
      const content = isKept(id) && contentOf(object);
      if (content) this.#kept.set(id, content);
      const { address, publicKeys, token } = object.status ?? {};
      const identity = address ?? publicKeys?.[0] ?? token?.serial;
      if (!identity) continue;
      // An identity lasts as long as its resource, and as long as a claim that was written with it.
      const claims = belongings(object).flatMap((one) => (KEY.test(one) ? [] : (snapshot.get(one) ?? [])));
      for (const holder of [object, ...claims.filter(({ metadata }) => !metadata.deletionTimestamp)]) {
        const key = `${object.kind} ${holder.metadata.uid}`;
        if ((this.#identities.get(key) ?? identity) !== identity)
          this.violations.add(`${id} has a new key, although ${idOf(holder)} remains`);
        this.#identities.set(key, identity);
      }
    }
    for (const [id, version] of this.#foreign)
      if (snapshot.get(id)?.metadata.resourceVersion !== version) this.violations.add(`foreign ${id} was changed`);
  }
}

export function isKept(id: string): boolean {
  return KEY.test(id) || id.startsWith('PersistentVolumeClaim/');
}
