import type { TesseraNodeStatus } from '@quorum-operator/common/api/tessera-node.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { containersOf, isServing, isUnchangedForLong } from '../../../domain/tessera/pod-state.ts';
import { podIsReady } from '../../../domain/workload/pod-status/pod.ts';
import type { TesseraObservation } from '../observation.ts';

/**
 * `status.baseline`: the images that a Tessera ran, and whether it was healthy. A replaced pod leaves no other record
 * of whether it was failing before an image change.
 */
export type Baseline = NonNullable<TesseraNodeStatus['baseline']>;

function imagesOf(pod: Pod): string[] {
  return [...new Set(containersOf(pod.spec).map(({ image }) => image))].sort();
}

function runs(pod: Pod, images: readonly string[]): boolean {
  return imagesOf(pod).join(' ') === images.join(' ');
}

/**
 * Computes the next baseline. It tracks pod health while the pods run the baseline's images, and is frozen while they
 * are replaced. New images replace a healthy baseline only after serving for a while, because a release may crash after
 * its first minute.
 */
export function nextBaseline({
  tessera,
  pods,
  now,
}: Pick<TesseraObservation, 'tessera' | 'pods' | 'now'>): Baseline | undefined {
  const before = tessera.status?.baseline;
  const [first] = pods;
  if (!first) return before;
  const healthy = pods.every(podIsReady);
  if (!before) {
    const serving = pods.find(podIsReady);
    return { images: imagesOf(serving ?? first), healthy: serving !== undefined };
  }
  const images = imagesOf(first);
  const settled = pods.every((pod) => !pod.metadata.deletionTimestamp && runs(pod, images));
  if (!settled || pods.length < tessera.spec.replicas) return before;
  if (runs(first, before.images)) return { images, healthy };
  const proven = healthy && (!before.healthy || pods.every((pod) => isUnchangedForLong(pod, now)));
  return proven ? { images, healthy } : before;
}

/** Whether a Tessera was down before its image change and still is. Waiting for such a Tessera protects nothing. */
export function isStillDown(baseline: Baseline | undefined, pods: readonly Pod[]): boolean {
  return baseline?.healthy === false && !pods.some(isServing) && pods.some((pod) => !runs(pod, baseline.images));
}
