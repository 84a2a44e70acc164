import type { PodTemplateSpec } from '@quorum-operator/common/kube/manifests.ts';
import { keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { failedBefore, type Rollout } from '../../../domain/rollout/rules.ts';
import { podIsReady } from '../../../domain/workload/pod-status/pod.ts';
import { applyWorkload } from '../children.ts';
import { isFresh } from '../health.ts';
import type { KeptTemplate, NodeObservation } from '../observation.ts';
import { persistentPodError } from './replacement.ts';
import { imagesApplied, imagesIn, imagesOf, isRolledBack, rollBack, templateKey, templateOf } from './roll-back.ts';

/** Chooses between a node's requested pod template and the one with which it last served. */
export class Templates {
  readonly #deps: ControllerDeps;
  /** Failed template of each rolled-back node. Kept in memory because a reconcile can end without writing its status. */
  readonly #rolledBack = new Map<string, { readonly template: string; readonly message: string }>();
  /** Template with which each node last served, loaded on demand. */
  readonly #good = new Map<string, { readonly revision: string; readonly template: PodTemplateSpec }>();
  /** Images just written to each node's StatefulSet. Kept until the cache shows them. */
  readonly #applied = new Map<string, string>();

  constructor(deps: ControllerDeps) {
    this.#deps = deps;
  }

  forget(id: string): void {
    this.#rolledBack.delete(id);
    this.#good.delete(id);
    this.#applied.delete(id);
  }

  hasPendingImages(id: string): boolean {
    return this.#applied.has(id);
  }

  /** Whether the node was rolled back and keeps that template although its spec requests another. */
  keepsTemplate(observation: Pick<NodeObservation, 'node' | 'operator'>): boolean {
    const known = this.#rolledBack.get(keyString(keyOf(observation.node)));
    return isRolledBack(observation) || known?.template === templateKey(observation);
  }

  /**
   * Returns the template with which the node last served, to keep until its turn for new images and while another node
   * fails with them. Otherwise any loss of the pod, such as a failed host, would start it on those images and could
   * cost the chain another validator.
   */
  async previousTemplate(observation: NodeObservation): Promise<KeptTemplate | undefined> {
    const { node, pod, statefulSet, others } = observation;
    const id = keyString(keyOf(node));
    const images = imagesOf(observation);
    const applied = imagesApplied(statefulSet);
    if (applied === images || this.#applied.get(id) !== images) this.#applied.delete(id);
    const failed = failedBefore({ others, images });
    const revision = node.status?.rollout?.goodRevision;
    if (!statefulSet || !revision || this.keepsTemplate(observation)) return undefined;
    const hadTurn = applied === images || this.#applied.has(id);
    // A node that already fails gets the new images immediately, since they may fix it.
    if (failed === undefined && (hadTurn || (pod && persistentPodError(this.#deps, observation)))) return undefined;
    // The node already serves with the new images.
    if (pod && podIsReady(pod) && isFresh(observation) && imagesIn(pod) === images) return undefined;
    const known = this.#good.get(id);
    const template =
      known?.revision === revision ? known.template : await templateOf(this.#deps.client, node, revision);
    if (!template) return undefined;
    this.#good.set(id, { revision, template });
    const served = imagesIn(template);
    if (served === images) return undefined;
    if (failed !== undefined) {
      this.#applied.delete(id);
      return { template, images: served, failed };
    }
    // If the node never served with its current images, it gets the new ones immediately.
    return served === imagesIn(statefulSet.spec?.template) ? { template, images: applied } : undefined;
  }

  /**
   * Writes the new images to the StatefulSet. A later step stops the pod, once the StatefulSet controller has observed
   * the template and if that is still safe.
   */
  async applyImages(id: string, observation: NodeObservation): Promise<Rollout> {
    await applyWorkload(this.#deps, { ...observation, kept: undefined });
    this.#applied.set(id, imagesOf(observation));
    return { kind: 'underway', message: 'The node is next in the rollout.' };
  }

  /** Returns false if there is no other template to restore. */
  async rollBack(id: string, observation: NodeObservation, message: string): Promise<boolean> {
    const rolledBack = await rollBack(this.#deps, observation);
    if (rolledBack) this.#rolledBack.set(id, { template: templateKey(observation), message });
    return rolledBack;
  }

  /** Returns the failure that a rolled-back node keeps reporting until its spec changes. */
  rollbackFailure(id: string, observation: NodeObservation): Rollout {
    const message = this.#returnedFrom(id, observation) ?? observation.node.status?.rollout?.message ?? '';
    return { kind: 'failed', rolledBack: true, message };
  }

  /** Marks a decision as part of a rollback, which the status may not show yet. */
  markRollback(id: string, observation: NodeObservation, decision: Rollout): Rollout {
    const returnedFrom = this.#returnedFrom(id, observation);
    return decision.kind === 'underway' && returnedFrom !== undefined ? { ...decision, returnedFrom } : decision;
  }

  #returnedFrom(id: string, observation: NodeObservation): string | undefined {
    const known = this.#rolledBack.get(id);
    return known?.template === templateKey(observation) ? known.message : undefined;
  }
}
