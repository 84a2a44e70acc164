import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { type Key, keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import { isSameTessera, type TesseraRef, tesseraInPod } from '../tessera/node-link.ts';
import { podsOf } from '../tessera/pod-state.ts';
import { isMaintained } from '../voting/voters.ts';
import { podName } from '../workload/pod-status/pod.ts';
import { gethRuns, nodesOf } from './other-nodes.ts';

/** A plan that the TesseraNode controller no longer renews must not keep nodes stopped. */
const PLAN_MS = 60_000;

interface Plan {
  /** UIDs of the Tessera pods to delete. */
  readonly pods: ReadonlySet<string | undefined>;
  readonly renewedAt: number;
  /** Nodes whose geth has stopped and is held, by key. */
  readonly stopped: Set<string>;
}

/**
 * Planned outages of Tesseras (ADR 0043). The TesseraNode controller plans one, the QuorumNode controller stops each node that uses the Tessera
 * and confirms it, and only then are the Tessera's pods deleted. After an operator restart the exchange starts again.
 */
export class TesseraOutages {
  readonly #deps: Pick<ControllerDeps, 'informers' | 'now'>;
  readonly #plans = new Map<string, Plan>();
  /** Why a node must not be stopped, by key. */
  readonly #objections = new Map<string, string>();

  constructor(deps: Pick<ControllerDeps, 'informers' | 'now'>) {
    this.#deps = deps;
  }

  /** Plans the deletion of the pods, or renews the plan. Returns the names of the nodes that have yet to stop. */
  plan(tessera: TesseraNode, pods: readonly Pod[]): string[] {
    const stopped = this.#current(keyOf(tessera))?.stopped ?? new Set<string>();
    const uids = new Set(pods.map(({ metadata }) => metadata.uid));
    this.#plans.set(keyString(keyOf(tessera)), { pods: uids, renewedAt: this.#deps.now().getTime(), stopped });
    return this.#nodesUsing(tessera)
      .filter(({ id }) => !stopped.has(id) && !this.#objections.has(id))
      .map(({ name }) => name);
  }

  /** True from `plan` until the pods are gone. */
  isPlanned(tessera: Key): boolean {
    return this.#current(tessera) !== undefined;
  }

  /** @returns whether an outage was still planned */
  cancel(tessera: Key): boolean {
    const wasPlanned = this.isPlanned(tessera);
    this.#plans.delete(keyString(tessera));
    return wasPlanned;
  }

  confirmStopped(tessera: Key, node: Key): void {
    this.#current(tessera)?.stopped.add(keyString(node));
  }

  /** @param reason why the node must not be stopped; undefined if it may be */
  setObjection(node: Key, reason: string | undefined): void {
    if (reason === undefined) this.#objections.delete(keyString(node));
    else this.#objections.set(keyString(node), reason);
  }

  mayStop(node: Key): boolean {
    return !this.#objections.has(keyString(node));
  }

  /** Finds a node that uses the Tessera, has a running geth and must not be stopped. */
  objection(tessera: TesseraNode): { readonly node: string; readonly reason: string } | undefined {
    const node = this.#nodesUsing(tessera).find(({ id, pod }) => this.#objections.has(id) && pod && gethRuns(pod));
    return node && { node: node.name, reason: this.#objections.get(node.id)! };
  }

  #current(tessera: Key): Plan | undefined {
    const plan = this.#plans.get(keyString(tessera));
    if (!plan || this.#deps.now().getTime() - plan.renewedAt > PLAN_MS) return undefined;
    return podsOf(this.#deps, tessera).some(({ metadata }) => plan.pods.has(metadata.uid)) ? plan : undefined;
  }

  /** Uses the pod and not the spec: a change of `spec.tesseraRef` takes effect only when the pod is replaced. */
  #nodesUsing(tessera: TesseraNode): { id: string; name: string; pod: Pod | undefined }[] {
    const { informers } = this.#deps;
    const isOwn = (node: QuorumNode): boolean =>
      isMaintained(node) && node.spec.organization === tessera.spec.organization;
    return nodesOf(informers, tessera.spec.consortiumRef.name)
      .filter(isOwn)
      .flatMap((node) => {
        const key = keyOf(node);
        const pod = informers.of(PODS).get({ ...key, name: podName(key.name) });
        const used = tesseraInPod(pod ?? informers.of(STATEFULSETS).get(key)?.spec?.template);
        return isSameTessera(used, keyOf(tessera) as TesseraRef) ? { id: keyString(key), name: key.name, pod } : [];
      });
  }
}
