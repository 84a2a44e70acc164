import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { LEASES } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { microTime } from '../../runtime/micro-time.ts';

const POD = 'quorum-operator.io/pod';
const PURPOSE = 'quorum-operator.io/purpose';
const FROM_BLOCK = 'quorum-operator.io/from-block';

/** Who may have a node of the consortium stopped, and how far that is. */
export interface Holder {
  /** `namespace/name` of the QuorumNode. */
  readonly node: string;
  /** The pod that is to go; another one of the node is its successor. */
  readonly pod: string;
  readonly purpose: 'Restart' | 'Drain' | 'Copy';
  readonly since: Date;
  /** Head of the chain when the successor was ready: what it proposes counts from the next block on. */
  readonly fromBlock?: number | undefined;
}

/**
 * One node of a consortium at a time: a Lease `rollout-<consortium>` in the operator's namespace, written only on the version that was
 * read. It outlasts the process, and two processes cannot both hold it: whoever comes second finds the node that the first one chose,
 * and goes on with that one.
 */
export class ConsortiumLock {
  readonly #client: KubeClient;
  readonly #namespace: string;
  readonly #now: () => Date;
  /** What was read or written last; only the holder of the operator's own lease gets here, so nobody else writes. */
  readonly #known = new Map<string, Holder | undefined>();

  constructor(client: KubeClient, namespace: string, now: () => Date) {
    this.#client = client;
    this.#namespace = namespace;
    this.#now = now;
  }

  /** The holder, from memory once it was read. */
  async holder(consortium: string): Promise<Holder | undefined> {
    if (!this.#known.has(consortium)) await this.#read(consortium);
    return this.#known.get(consortium);
  }

  /**
   * Takes the lock, also from the holder that the caller names as one that needs it no more.
   * @param replaced the holder that may be put aside
   * @returns false when somebody else has it.
   */
  async take(consortium: string, holder: Omit<Holder, 'since'>, replaced?: Holder): Promise<boolean> {
    const lease = await this.#read(consortium);
    const current = this.#known.get(consortium);
    if (current && current.node !== holder.node && current.node !== replaced?.node) return false;
    const same = current?.node === holder.node && current.pod === holder.pod && current.purpose === holder.purpose;
    // For a copy it says since when the node may be stopped, so that is written anew.
    if (same && holder.purpose !== 'Copy') return true;
    return this.#write(consortium, lease, { ...holder, since: this.#now() });
  }

  /** Notes from which block on the successor's proposals count. */
  async countFrom(consortium: string, node: string, block: number): Promise<void> {
    const lease = await this.#read(consortium);
    const current = this.#known.get(consortium);
    if (current?.node === node) await this.#write(consortium, lease, { ...current, fromBlock: block });
  }

  /** Gives the lock back, if the node has it. */
  async release(consortium: string, node: string): Promise<void> {
    if ((await this.holder(consortium))?.node !== node) return;
    const lease = await this.#read(consortium);
    if (this.#known.get(consortium)?.node === node) await this.#write(consortium, lease, undefined);
  }

  async #read(consortium: string): Promise<KubeObject | undefined> {
    const lease = await this.#client.get(LEASES, { namespace: this.#namespace, name: leaseName(consortium) });
    this.#known.set(consortium, lease && holderOf(lease));
    return lease;
  }

  /** @returns false when somebody else wrote meanwhile. */
  async #write(consortium: string, lease: KubeObject | undefined, holder: Holder | undefined): Promise<boolean> {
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
        await this.#client.create(LEASES, {
          apiVersion: 'coordination.k8s.io/v1',
          kind: 'Lease',
          metadata: { ...key, annotations },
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

/** Name of a consortium's Lease. */
export function leaseName(consortium: string): string {
  return `rollout-${consortium}`;
}

function holderOf({ metadata, spec }: KubeObject): Holder | undefined {
  const node: unknown = spec?.holderIdentity;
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
