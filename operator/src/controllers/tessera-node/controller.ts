import { CONSORTIUMS, HSMSIGNERS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { labels, objectNames, segmentNamespace } from '@quorum-operator/common/base/names.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import {
  CONFIGMAPS,
  NETWORKPOLICIES,
  NODES,
  PERSISTENTVOLUMECLAIMS,
  PODDISRUPTIONBUDGETS,
  PODS,
  SECRETS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import {
  type Key,
  type KubeObject,
  keyOf,
  type Namespaced,
  type ResourceType,
} from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { onCordonedKubeNode } from '../../domain/rollout/cordoned-nodes.ts';
import { PairedStops } from '../../domain/rollout/paired-stops.ts';
import { instanceKeys } from '../../domain/workload/children/labels.ts';
import { Controller } from '../../runtime/controller.ts';
import { BY_CONSORTIUM, tesserasOf } from './gather.ts';
import { TesseraNodeReconciler } from './reconciler.ts';

const CONCURRENCY = 4;

/** @param paired record of planned Tessera and geth stops, shared with the QuorumNode controller */
export function tesseraNodeController(deps: ControllerDeps, paired = new PairedStops(deps)): Controller {
  const tesseras = deps.informers.of(TESSERANODES);
  tesseras.addIndexer(BY_CONSORTIUM, (tessera) => [tessera.spec.consortiumRef.name]);
  const reconciler = new TesseraNodeReconciler(deps, paired);
  const children: ResourceType[] = [
    STATEFULSETS,
    PODS,
    SERVICES,
    SECRETS,
    NETWORKPOLICIES,
    PODDISRUPTIONBUDGETS,
    PERSISTENTVOLUMECLAIMS,
  ];
  return new Controller({
    name: 'tesseranode',
    primary: tesseras,
    concurrency: CONCURRENCY,
    log: deps.log,
    now: deps.now,
    reconcile: (key) => reconciler.reconcile(key),
    watches: [
      ...children.map((type) => ({ informer: deps.informers.of(type), keys: ownerKeys })),
      { informer: deps.informers.of(NODES), keys: onCordonedKubeNode(deps.informers, ownerKeys) },
      {
        informer: deps.informers.of(CONFIGMAPS),
        keys: (configMap: ConfigMap) =>
          isShared(configMap) ? tesseras.list(configMap.metadata.namespace).map(keyOf) : ownerKeys(configMap),
      },
      {
        // A signer's status has the sealing key.
        informer: deps.informers.of(HSMSIGNERS),
        keys: (signer: Namespaced) =>
          tesseras
            .list()
            .filter(({ metadata }) => tesseraNamespaces(signer.metadata.namespace).includes(metadata.namespace))
            .filter(({ spec }) => spec.keys.some(({ hsmSealed }) => hsmSealed?.signerRef.name === signer.metadata.name))
            .map(keyOf),
      },
      {
        informer: deps.informers.of(CONSORTIUMS),
        keys: (consortium: KubeObject) => tesserasOf(tesseras, consortium.metadata.name).map(keyOf),
      },
    ],
  });
}

function tesseraNamespaces(namespace: string): string[] {
  return [namespace, segmentNamespace(namespace)];
}

const ownerKeys = (child: KubeObject): Key[] => instanceKeys(child, 'tessera');

/** Whether this is one of the Consortium's ConfigMaps that every TesseraNode in the namespace reads. */
function isShared({ metadata }: KubeObject): boolean {
  const { organizationCa, operatorCa, membersCa, members } = objectNames;
  const directory = members(metadata.labels?.[labels.consortium] ?? '');
  return [organizationCa, operatorCa, membersCa, directory].includes(metadata.name);
}
