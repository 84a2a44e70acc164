import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { Lease } from '@quorum-operator/common/kube/manifests.ts';
import { LEASES } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, OwnerReference } from '@quorum-operator/common/kube/types.ts';
import { microTime } from '../../runtime/micro-time.ts';
import { StaleObservationError } from '../../runtime/stale.ts';

const POD = 'quorum-operator.io/pod';
const PURPOSE = 'quorum-operator.io/purpose';
const FROM_BLOCK = 'quorum-operator.io/from-block';

export interface LockHolder {
  /** `namespace/name` of the QuorumNode. */
  readonly node: string;
  /** UID of the pod to stop. Any other pod of the node is its successor. */
  readonly pod: string;
  readonly purpose: 'Restart' | 'Drain' | 'Copy';
  readonly since: Date;
  /** Chain head when the successor became ready. Its proposals count from the next block. */
  readonly fromBlock?: number | undefined;
}

/**
 * Lets one node of a consortium stop at a time. The lock is Lease `rollout-<consortium>` in the operator's namespace,
 * written with optimistic concurrency. It survives an operator restart, and two operators cannot both take it: the
 * second continues with the node that the first chose.
 */
export class ConsortiumLock {
  readonly #client: KubeClient;
  readonly #namespace: string;
  readonly #now: () => Date;
  /** Latest holder read or written, by consortium. Safe to cache because only the elected leader writes the Lease. */
  readonly #known = new Map<string, LockHolder | undefined>();
  readonly #owners = new Map<string, OwnerReference>();

  constructor(client: KubeClient, namespace: string, now: () => Date) {
    this.#client = client;
    this.#namespace = namespace;
    this.#now = now;
  }

  /** Makes the Consortium the owner of its present or future Lease. */
  async bindTo({ apiVersion, kind, metadata: { name, uid, deletionTimestamp } }: KubeObject): Promise<void> {
    if (deletionTimestamp || this.#owners.get(name)?.uid === uid) return;
    const owner = { apiVersion, kind, name, uid: uid! };
    // Forget the holder of an earlier Consortium of this name.
    if (this.#owners.has(name)) this.#known.delete(name);
    this.#owners.set(name, owner);
    const key = { namespace: this.#namespace, name: leaseName(name) };
    try {
      const lease = await this.#client.get(LEASES, key);
      if (lease && !lease.metadata.ownerReferences?.some((one) => one.uid === uid))
        await this.#client.patch(LEASES, key, { metadata: { ownerReferences: [owner] } });
    } catch (error) {
      this.#owners.delete(name);
      throw error;
    }
  }

  /** Reads the Lease only the first time. */
  async holder(consortium: string): Promise<LockHolder | undefined> {
    if (!this.#known.has(consortium)) await this.#read(consortium);
    return this.#known.get(consortium);
  }

  /**
   * @param replaced a holder that no longer needs the lock and may be displaced
   * @returns false if another node holds the lock
   */
  async take(consortium: string, holder: Omit<LockHolder, 'since'>, replaced?: LockHolder): Promise<boolean> {
    const lease = await this.#read(consortium);
    const current = this.#known.get(consortium);
    if (current && current.node !== holder.node && current.node !== replaced?.node) return false;
    const same = current?.node === holder.node && current.pod === holder.pod && current.purpose === holder.purpose;
    // For a copy, `since` is when the stop was last permitted, so it is refreshed.
    if (same && holder.purpose !== 'Copy') return true;
    return this.#write(consortium, lease, { ...holder, since: this.#now() });
  }

  /** Records the block after which the successor's proposals count. */
  async countFrom(consortium: string, node: string, block: number): Promise<void> {
    const lease = await this.#read(consortium);
    const current = this.#known.get(consortium);
    if (current?.node === node) await this.#write(consortium, lease, { ...current, fromBlock: block });
  }

  /**
   * Continues after a hibernation. A restart gets its full deadline again, so that the time without pods does not fail
   * it. A drain or a copy is over.
   * @throws StaleObservationError on a write conflict
   */
  async resume(consortium: string): Promise<void> {
    const lease = await this.#read(consortium);
    const holder = this.#known.get(consortium);
    const next = holder?.purpose === 'Restart' ? { ...holder, since: this.#now(), fromBlock: undefined } : undefined;
    if (holder && !(await this.#write(consortium, lease, next)))
      throw new StaleObservationError(`Lease ${leaseName(consortium)}`);
  }

  async release(consortium: string, node: string): Promise<void> {
    if ((await this.holder(consortium))?.node !== node) return;
    const lease = await this.#read(consortium);
    if (this.#known.get(consortium)?.node === node) await this.#write(consortium, lease, undefined);
  }

  async #read(consortium: string): Promise<Lease | undefined> {
    const lease = await this.#client.get(LEASES, { namespace: this.#namespace, name: leaseName(consortium) });
    this.#known.set(consortium, lease && holderOf(lease));
    return lease;
  }

  /** @returns false on a write conflict */
  async #write(consortium: string, lease: Lease | undefined, holder: LockHolder | undefined): Promise<boolean> {
    const key = { namespace: this.#namespace, name: leaseName(consortium) };
    const content = {
      annotations: {
        [POD]: holder?.pod ?? null,
        [PURPOSE]: holder?.purpose ?? null,
        [FROM_BLOCK]: holder?.fromBlock === undefined ? null : String(holder.fromBlock),
      },
      spec: { holderIdentity: holder?.node ?? '', ...(holder ? { acquireTime: microTime(holder.since) } : {}) },
    };
    try {
      if (lease) {
        const metadata = { resourceVersion: lease.metadata.resourceVersion, annotations: content.annotations };
        await this.#client.patch(LEASES, key, { metadata, spec: content.spec });
      } else {
        const annotations = Object.fromEntries(
          Object.entries(content.annotations).filter((entry): entry is [string, string] => entry[1] !== null),
        );
        const owner = this.#owners.get(consortium);
        await this.#client.create(LEASES, {
          apiVersion: 'coordination.k8s.io/v1',
          kind: 'Lease',
          metadata: { ...key, annotations, ...(owner && { ownerReferences: [owner] }) },
          spec: content.spec,
        });
      }
    } catch (error) {
      if (!(error instanceof KubeApiError && (error.isConflict || error.isAlreadyExists))) throw error;
      this.#known.delete(consortium);
      return false;
    }
    this.#known.set(consortium, holder);
    return true;
  }
}

export function leaseName(consortium: string): string {
  return `rollout-${consortium}`;
}

function holderOf({ metadata, spec }: Lease): LockHolder | undefined {
  const node = spec?.holderIdentity;
  if (typeof node !== 'string' || node === '') return undefined;
  const { [POD]: pod = '', [PURPOSE]: purpose, [FROM_BLOCK]: fromBlock } = metadata.annotations ?? {};
  return {
    node,
    pod,
    purpose: purpose === 'Drain' || purpose === 'Copy' ? purpose : 'Restart',
    since: new Date(spec?.acquireTime as string),
    fromBlock: fromBlock === undefined ? undefined : Number(fromBlock),
  };
}
