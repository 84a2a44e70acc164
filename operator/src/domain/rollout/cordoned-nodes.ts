import type { KubeNode, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { NODES, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import { isDraining } from '../node-drain.ts';

type Informers = Pick<ControllerDeps['informers'], 'of'>;

/** The name of the pod's Kubernetes node, if that is cordoned or being removed. */
export function cordonedKubeNode(informers: Informers, pod: Pod | undefined): string | undefined {
  const name = pod?.spec?.nodeName;
  if (typeof name !== 'string') return undefined;
  return isDraining(informers.of(NODES).get({ name })) ? name : undefined;
}

/** Maps a Kubernetes node that is cordoned or being removed to the owners of its pods, for a watch. */
export function onCordonedKubeNode(informers: Informers, keysOf: (pod: Pod) => Key[]): (kubeNode: KubeNode) => Key[] {
  return (kubeNode) =>
    isDraining(kubeNode)
      ? informers
          .of(PODS)
          .list()
          .filter((pod) => pod.spec?.nodeName === kubeNode.metadata.name)
          .flatMap(keysOf)
      : [];
}
