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
import { readSupersession } from './superseded.ts';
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

  /** Returns the name of a node that is restarting or must go first, and that uses the Tessera or shares a signer with such a node. */
  restartingNode(tessera: TesseraNode): string | undefined {
    const tesseraRef = keyOf(tessera) as TesseraRef;
    return nodesOf(this.#deps.informers, tessera.spec.consortiumRef.name)
      .filter((node) => isMaintained(node) && isSameTessera(tesseraOf(node), tesseraRef))
      .flatMap((node) => [node, ...this.#sharingSigner(node)])
      .find((node) => this.#isNodeRestarting(node) || readSupersession(this.#deps, this.#podOf(node)) === 'first')
      ?.metadata.name;
  }

  /** Returns the name of the node's restarting Tessera, or of one whose restart stops another gateway of the node's signer. */
  restartingTessera(node: QuorumNode): string | undefined {
    const own = tesseraOf(node);
    if (own && this.#isRestarting(own, podsOf(this.#deps, own))) return own.name;
    const held = this.#sharingSigner(node).find((other) => this.#isHeld(other));
    return held && tesseraOf(held)?.name;
  }

  /** True from the plan of its Tessera's outage until the node is Ready again. */
  #isHeld(node: QuorumNode): boolean {
    const tessera = tesseraOf(node);
    if (!tessera) return false;
    const stoppedAt = (of: Key): number => this.#stopped.get(keyString(of))?.at ?? 0;
    return (
      this.outages.isPlanned(tessera) || (stoppedAt(tessera) > stoppedAt(keyOf(node)) && this.#isNodeRestarting(node))
    );
  }

  #sharingSigner({ metadata, spec }: QuorumNode): QuorumNode[] {
    if (!spec.signerRef) return [];
    return nodesOf(this.#deps.informers, spec.consortiumRef.name)
      .filter((other) => other.metadata.namespace === metadata.namespace && other.metadata.name !== metadata.name)
      .filter((other) => isMaintained(other) && other.spec.signerRef?.name === spec.signerRef?.name);
  }

  #podOf(node: QuorumNode): Pod | undefined {
    return this.#deps.informers.of(PODS).get({ ...keyOf(node), name: podName(node.metadata.name) });
  }

  #isNodeRestarting(node: QuorumNode): boolean {
    const pod = this.#podOf(node);
    return this.#isRestarting(keyOf(node), pod ? [pod] : []);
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
