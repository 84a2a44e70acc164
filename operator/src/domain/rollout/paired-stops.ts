import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import { type Key, keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import { isSameTessera, type TesseraRef, tesseraOf } from '../tessera/node-link.ts';
import { isRestarting, podsOf } from '../tessera/pod-state.ts';
import { isMaintained } from '../voting/voters.ts';
import { podIsReady, podName, readySince } from '../workload/pod-status/pod.ts';
import { gethLastAttemptAt, nodesOf } from './other-nodes.ts';
import { TesseraOutages } from './tessera-outages.ts';

/** Time for the caches to show a pod's deletion and then its successor. */
const CACHE_LAG_MS = 20_000;
/** Time for a Ready pod's endpoint to reach every Kubernetes node. */
export const ENDPOINT_PROPAGATION_MS = 5_000;

/**
 * Keeps a node and its Tessera from restarting at the same time, because geth does not start without Tessera. One
 * change often affects both, so their controllers decide in the same second. Each controller checks the other side and
 * records its own stop without an `await` in between, so one of them waits.
 */
export class PairedStops {
  readonly outages: TesseraOutages;
  readonly #deps: Pick<ControllerDeps, 'informers' | 'now'>;
  /** Most recently stopped pods, by StatefulSet. */
  readonly #stopped = new Map<string, { readonly pods: ReadonlySet<string | undefined>; readonly at: number }>();

  constructor(deps: Pick<ControllerDeps, 'informers' | 'now'>) {
    this.#deps = deps;
    this.outages = new TesseraOutages(deps);
  }

  /** Returns the name of a restarting node that uses the Tessera. */
  restartingNode(tessera: TesseraNode): string | undefined {
    const { informers } = this.#deps;
    const tesseraRef = keyOf(tessera) as TesseraRef;
    return nodesOf(informers, tessera.spec.consortiumRef.name)
      .filter((node) => isMaintained(node) && isSameTessera(tesseraOf(node), tesseraRef))
      .find((node) => {
        const pod = informers.of(PODS).get({ ...keyOf(node), name: podName(node.metadata.name) });
        return this.#isRestarting(keyOf(node), pod ? [pod] : []);
      })?.metadata.name;
  }

  restartingTessera(node: QuorumNode): string | undefined {
    const tesseraRef = tesseraOf(node);
    return tesseraRef && this.#isRestarting(tesseraRef, podsOf(this.#deps, tesseraRef)) ? tesseraRef.name : undefined;
  }

  recordStop(of: Key, pods: readonly Pod[]): void {
    const uids = new Set(pods.map(({ metadata }) => metadata.uid));
    this.#stopped.set(keyString(of), { pods: uids, at: this.#deps.now().getTime() });
  }

  /** A pod that is crashing, unschedulable or stuck does not count as restarting. */
  #isRestarting(of: Key, pods: readonly Pod[]): boolean {
    const now = this.#deps.now();
    const stopped = this.#stopped.get(keyString(of));
    const noted = stopped !== undefined && now.getTime() - stopped.at < CACHE_LAG_MS;
    const others = noted ? pods.filter(({ metadata }) => !stopped.pods.has(metadata.uid)) : pods;
    if (noted && others.length === 0) return true;
    const serves = others.some((pod) => podIsReady(pod) && !pod.metadata.deletionTimestamp);
    return !serves && others.some((pod) => isRestarting(pod, now));
  }
}

/** Whether geth exited and has not been retried since Tessera became available. The next retry should succeed. */
export function lacksTessera(pod: Pod, tesseraRef: readonly Pod[]): boolean {
  const triedAt = gethLastAttemptAt(pod)?.getTime();
  const served = (one: Pod) =>
    podIsReady(one) && (readySince(one)?.getTime() ?? 0) + ENDPOINT_PROPAGATION_MS <= triedAt!;
  return triedAt !== undefined && !tesseraRef.some(served);
}
