/** Admission webhooks rewrite images in pods, in templates or in both, so rollouts compare the requested images. */

import { GROUP } from '@quorum-operator/common/base/names.ts';
import type { PodTemplateSpec, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';

/** Pod annotation with `<container>=<image>` pairs, separated by spaces. */
const REQUESTED_IMAGES = `${GROUP}/requested-images`;

/** Returns the images of a pod or template by container name. Without the annotation, they are those in its spec. */
export function requestedImages(pod: PodTemplateSpec | undefined): ReadonlyMap<string, string> {
  const pairs = pod?.metadata?.annotations?.[REQUESTED_IMAGES]?.split(' ') ?? [];
  const recorded = new Map(pairs.map((pair) => pair.split('=')).map(([name, image]) => [name, image]));
  const containers = [...(pod?.spec?.initContainers ?? []), ...(pod?.spec?.containers ?? [])];
  return new Map(containers.map(({ name, image = '' }) => [name, recorded.get(name) ?? image]));
}

export function withRequestedImages(statefulSet: StatefulSet): StatefulSet {
  const { metadata, spec } = statefulSet.spec.template;
  const pairs = [...requestedImages({ spec })].map((pair) => pair.join('='));
  const annotations = { ...metadata?.annotations, [REQUESTED_IMAGES]: pairs.join(' ') };
  return { ...statefulSet, spec: { ...statefulSet.spec, template: { metadata: { ...metadata, annotations }, spec } } };
}
