import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import {
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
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
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { type Key, type KubeObject, keyOf } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { nodesListing } from '../../domain/gateway/tenancy.ts';
import type { ConsortiumLock } from '../../domain/rollout/consortium-lock.ts';
import { onCordonedKubeNode } from '../../domain/rollout/cordoned-nodes.ts';
import { BY_CONSORTIUM } from '../../domain/rollout/other-nodes.ts';
import type { PairedStops } from '../../domain/rollout/paired-stops.ts';
import type { RemovalLock } from '../../domain/voting/removal-lock.ts';
import { instanceKeys } from '../../domain/workload/children/labels.ts';
import { Controller, type Watch } from '../../runtime/controller.ts';
import { QuorumNodeReconciler } from './reconciler.ts';

/** Reconciles run in parallel because each may wait for its node's gateway. */
const CONCURRENCY = 16;

/** @param paired coordinates stops of a node and its Tessera */
export function quorumNodeController(
  deps: ControllerDeps,
  lock?: ConsortiumLock,
  removals?: RemovalLock,
  paired?: PairedStops,
): Controller {
  const nodes = deps.informers.of(QUORUMNODES);
  nodes.addIndexer(BY_CONSORTIUM, (node) => [node.spec.consortiumRef.name]);
  const reconciler = new QuorumNodeReconciler(deps, lock, removals, paired);
  return new Controller({
    name: 'quorumnode',
    primary: nodes,
    concurrency: CONCURRENCY,
    log: deps.log,
    now: deps.now,
    reconcile: (key, context) => reconciler.reconcile(key, context),
    watches: watches(deps),
  });
}

function watches(deps: ControllerDeps): Watch[] {
  const nodes = deps.informers.of(QUORUMNODES);
  const inNamespace = (namespace: string | undefined, named: (node: QuorumNode) => boolean): Key[] =>
    nodes.list(namespace).filter(named).map(keyOf);
  const children: ResourceType[] = [
    STATEFULSETS,
    PODS,
    SERVICES,
    SECRETS,
    NETWORKPOLICIES,
    PODDISRUPTIONBUDGETS,
    PERSISTENTVOLUMECLAIMS,
  ];
  return [
    ...children.map((type) => ({ informer: deps.informers.of(type), keys: ownerKeys })),
    {
      informer: deps.informers.of(CONFIGMAPS),
      keys: (configMap: ConfigMap) =>
        isShared(configMap) ? inNamespace(configMap.metadata.namespace, () => true) : ownerKeys(configMap),
    },
    {
      // A tenant's CA.
      informer: deps.informers.of(CONFIGMAPS),
      keys: ({ metadata: { name, labels: own = {} } }: ConfigMap) =>
        name === objectNames.organizationCa
          ? nodesListing(deps.informers, own[labels.consortium]!, own[labels.organization]!).map(keyOf)
          : [],
    },
    {
      informer: deps.informers.of(CONSORTIUMS),
      keys: (consortium: KubeObject) => nodes.byIndex(BY_CONSORTIUM, consortium.metadata.name).map(keyOf),
    },
    {
      // A cordoned Kubernetes node is about to be drained.
      informer: deps.informers.of(NODES),
      keys: onCordonedKubeNode(deps.informers, ownerKeys),
    },
    {
      informer: deps.informers.of(HSMSIGNERS),
      keys: ({ metadata }: KubeObject) =>
        inNamespace(metadata.namespace, (node) => node.spec.signerRef?.name === metadata.name),
    },
    {
      informer: deps.informers.of(HSMSIGNERS),
      specOnly: true,
      keys: ({ spec }: HsmSigner) =>
        nodesListing(deps.informers, spec.consortiumRef.name, spec.organization).map(keyOf),
    },
    {
      // A backup that requests or finishes a copy of the chain data.
      informer: deps.informers.of(QUORUMBACKUPS),
      keys: ({ metadata, spec }: QuorumBackup) =>
        inNamespace(metadata.namespace, (node) => node.metadata.name === spec?.chainData?.nodeRef?.name),
    },
    {
      informer: deps.informers.of(TESSERANODES),
      keys: ({ metadata }: KubeObject) =>
        inNamespace(undefined, ({ spec: { tesseraRef }, metadata: own }) => {
          const namespace = tesseraRef?.namespace ?? own.namespace;
          return tesseraRef?.name === metadata.name && namespace === metadata.namespace;
        }),
    },
  ];
}

const ownerKeys = (child: KubeObject): Key[] => instanceKeys(child, 'node');

/** Whether every node in the namespace reads this Consortium ConfigMap. */
function isShared({ metadata }: KubeObject): boolean {
  const consortium = metadata.labels?.[labels.consortium] ?? '';
  const { organizationCa, operatorCa, genesis, members } = objectNames;
  return [organizationCa, operatorCa, genesis(consortium), members(consortium)].includes(metadata.name);
}
