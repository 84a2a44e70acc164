import { labels } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';

export interface Target {
  readonly namespace?: string | undefined;
  /** Name of a QuorumNode, TesseraNode or HsmSigner. Absent selects all. */
  readonly name?: string | undefined;
  readonly organization?: string | undefined;
  readonly consortium?: string | undefined;
  /** Absent selects all containers. */
  readonly container?: string | undefined;
}

export interface Source {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
}

/** Lists the selected containers, grouped by pod and in the order of the pod spec. */
export async function sourcesOf(client: KubeClient, target: Target): Promise<Source[]> {
  const { namespace, name, organization, consortium, container } = target;
  const selector = [
    consortium === undefined ? labels.consortium : `${labels.consortium}=${consortium}`,
    ...(organization === undefined ? [] : [`${labels.organization}=${organization}`]),
    ...(name === undefined ? [] : [`${labels.instance}=${name}`]),
  ].join(',');
  const { items } = await client.listAll(PODS, {
    labelSelector: selector,
    ...(namespace === undefined ? {} : { namespace }),
  });
  const sources = items.flatMap((pod) => containersOf(pod).map((each) => sourceOf(pod, each)));
  const chosen = sources.filter((source) => container === undefined || source.container === container);
  if (chosen.length > 0) return chosen;
  const available = [...new Set(sources.map((source) => source.container))].join(', ');
  throw new Error(
    sources.length === 0
      ? `no pod with a started container matches selector ${selector}${namespace === undefined ? '' : ` in namespace ${namespace}`}`
      : `container ${container} was not found. Available containers: ${available}`,
  );
}

/**
 * Lists a pod's containers that have a log, including those that wait after a crash. Init containers are included
 * because native sidecars are among them.
 */
export function containersOf({ spec, status }: Pod): string[] {
  const started = new Set(
    [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
      .filter(({ state, lastState }) => state?.waiting === undefined || lastState?.terminated !== undefined)
      .map(({ name }) => name),
  );
  return [...(spec.initContainers ?? []), ...spec.containers]
    .map(({ name }) => name)
    .filter((name) => started.has(name));
}

export function sourceOf({ metadata }: Pod, container: string): Source {
  return { namespace: metadata.namespace ?? '', pod: metadata.name, container };
}
