import { NODES, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';

type Informers = Pick<ControllerDeps['informers'], 'of'>;

/** The machine under a pod, when it is closed to new pods: somebody is about to drain it. */
export function cordonedMachine(informers: Informers, pod: KubeObject | undefined): string | undefined {
  const name: unknown = pod?.spec?.nodeName;
  if (typeof name !== 'string') return undefined;
  return informers.of(NODES).get({ name })?.spec?.unschedulable === true ? name : undefined;
}

/** For a watch of machines: what belongs to the pods on one that is closed to new pods. */
export function onCordonedMachine(
  informers: Informers,
  keysOf: (pod: KubeObject) => Key[],
): (machine: KubeObject) => Key[] {
  return ({ metadata, spec }) =>
    spec?.unschedulable === true
      ? informers
          .of(PODS)
          .list()
          .filter((pod) => pod.spec?.nodeName === metadata.name)
          .flatMap(keysOf)
      : [];
}
