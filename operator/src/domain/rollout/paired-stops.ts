import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import { type Key, type KubeObject, keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import { isSame, managerOf, type TransactionManager } from '../tessera/node-link.ts';
import { isRestarting, podsOf } from '../tessera/pod-state.ts';
import { podIsReady, podName, readySince } from '../workload/pod.ts';
import { gethTriedAt, nodesOf } from './others.ts';
import { TesseraOutages } from './tessera-outages.ts';

/** Milliseconds within which the caches show that a pod was deleted, and then its successor. */
const SHOWN_MS = 20_000;
/** Milliseconds until every machine finds a pod that has become Ready. */
export const FOUND_MS = 5_000;

/**
 * Stops of nodes and of their transaction managers. geth does not start without its manager, and what changes one often changes the other, so that their two controllers
 * decide in the same second. Each looks here whether the other is away for a moment and notes its own stop before it awaits anything more, so one of the two waits.
 */
export class PairedStops {
  readonly outages: TesseraOutages;
  readonly #deps: Pick<ControllerDeps, 'informers' | 'now'>;
  /** Pods that were stopped last, by the name of their StatefulSet. */
  readonly #stopped = new Map<string, { readonly pods: ReadonlySet<string | undefined>; readonly at: number }>();

  constructor(deps: Pick<ControllerDeps, 'informers' | 'now'>) {
    this.#deps = deps;
    this.outages = new TesseraOutages(deps);
  }

  /** A node that uses the transaction manager and is away for a moment. */
  nodeAway(tessera: TesseraNode): string | undefined {
    const { informers } = this.#deps;
    const manager = keyOf(tessera) as TransactionManager;
    return nodesOf(informers.of<KubeObject>(QUORUMNODES), tessera.spec.consortiumRef.name)
      .filter((node) => !node.metadata.deletionTimestamp && isSame(managerOf(node), manager))
      .find((node) => {
        const pod = informers.of(PODS).get({ ...keyOf(node), name: podName(node.metadata.name) });
        return this.#isAway(keyOf(node), pod ? [pod] : []);
      })?.metadata.name;
  }

  /** The node's transaction manager, while that is away for a moment. */
  managerAway(node: QuorumNode): string | undefined {
    const manager = managerOf(node);
    return manager && this.#isAway(manager, podsOf(this.#deps, manager)) ? manager.name : undefined;
  }

  /** Notes that pods of a node, or of a transaction manager, are being stopped. */
  note(of: Key, pods: readonly KubeObject[]): void {
    const uids = new Set(pods.map(({ metadata }) => metadata.uid));
    this.#stopped.set(keyString(of), { pods: uids, at: this.#deps.now().getTime() });
  }

  /** One that fails, fits no machine or hangs is not waited for, as among managers. */
  #isAway(of: Key, pods: readonly KubeObject[]): boolean {
    const now = this.#deps.now();
    const stopped = this.#stopped.get(keyString(of));
    const noted = stopped !== undefined && now.getTime() - stopped.at < SHOWN_MS;
    const others = noted ? pods.filter(({ metadata }) => !stopped.pods.has(metadata.uid)) : pods;
    if (noted && others.length === 0) return true;
    const serves = others.some((pod) => podIsReady(pod) && !pod.metadata.deletionTimestamp);
    return !serves && others.some((pod) => isRestarting(pod, now));
  }
}

/** Whether geth ended, and was not tried again yet since its transaction manager serves: it comes up when it is. */
export function lacksManager(pod: KubeObject, manager: readonly KubeObject[]): boolean {
  const triedAt = gethTriedAt(pod)?.getTime();
  const served = (one: KubeObject) => podIsReady(one) && (readySince(one)?.getTime() ?? 0) + FOUND_MS <= triedAt!;
  return triedAt !== undefined && !manager.some(served);
}
