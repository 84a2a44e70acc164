import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { isEmbedded } from '@quorum-operator/common/api/signer-database.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import {
  CONFIGMAPS,
  DEPLOYMENTS,
  JOBS,
  NETWORKPOLICIES,
  PERSISTENTVOLUMECLAIMS,
  PODDISRUPTIONBUDGETS,
  PODS,
  SECRETS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import { type Key, type KubeObject, keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { signersNaming } from '../../domain/gateway/tenancy.ts';
import { reportedRestoreProblem } from '../../domain/retention/restored-volumes.ts';
import { readsTesseraStates } from '../../domain/tessera/network-states.ts';
import { instanceKeys } from '../../domain/workload/children/labels.ts';
import { Controller, type Watch } from '../../runtime/controller.ts';
import { GatewayPolicyWatch } from './gateway-policies.ts';
import { reconcileSigner } from './reconcile.ts';

const CONCURRENCY = 4;

export function hsmSignerController(deps: ControllerDeps): Controller {
  const gateways = new GatewayPolicyWatch(deps);
  return new Controller({
    name: 'hsmsigner',
    primary: deps.informers.of(HSMSIGNERS),
    concurrency: CONCURRENCY,
    log: deps.log,
    now: deps.now,
    reconcile: (key) => reconcileSigner(deps, key, gateways),
    watches: watches(deps),
  });
}

function watches(deps: ControllerDeps): Watch[] {
  const signers = deps.informers.of(HSMSIGNERS);
  const all = (namespace: string | undefined, chosen: (signer: HsmSigner) => boolean): Key[] =>
    signers.list(namespace).filter(chosen).map(keyOf);
  const children: ResourceType[] = [
    ...[JOBS, SECRETS, STATEFULSETS, DEPLOYMENTS, PODS, SERVICES],
    ...[NETWORKPOLICIES, PODDISRUPTIONBUDGETS, PERSISTENTVOLUMECLAIMS],
  ];
  return [
    ...children.map((type) => ({ informer: deps.informers.of(type), keys: ownerKeys })),
    {
      informer: deps.informers.of(CONFIGMAPS),
      keys: (configMap: ConfigMap) => {
        const { name, namespace, labels: own = {} } = configMap.metadata;
        // The Consortium controller creates this ConfigMap first, so it signals that the namespace is prepared.
        if (name === objectNames.organizationCa)
          return [
            ...all(namespace, () => true),
            ...signersNaming(deps.informers, own[labels.consortium]!, own[labels.organization]!).map(keyOf),
          ];
        const directory = all(namespace, ({ spec }) => name === objectNames.members(spec.consortiumRef.name));
        return [...directory, ...ownerKeys(configMap)];
      },
    },
    {
      informer: deps.informers.of(QUORUMNODES),
      keys: (node: QuorumNode) =>
        reportedRestoreProblem(node) ? all(node.metadata.namespace, ({ spec }) => isEmbedded(spec.database)) : [],
    },
    {
      // Signers with their own Deployment call the gateways of their organization's nodes.
      informer: deps.informers.of(QUORUMNODES),
      keys: (node: KubeObject) => all(node.metadata.namespace, ({ spec }) => spec.placement === 'Deployment'),
    },
    {
      // They also record the state of the network's Tesseras.
      informer: deps.informers.of(TESSERANODES),
      keys: (tessera: TesseraNode) =>
        all(
          undefined,
          ({ spec }) =>
            spec.placement === 'Deployment' &&
            readsTesseraStates(spec) &&
            spec.consortiumRef.name === tessera.spec.consortiumRef.name,
        ),
    },
    {
      informer: deps.informers.of(QUORUMNODES),
      specOnly: true,
      keys: ({ spec }: QuorumNode) =>
        signersNaming(deps.informers, spec.consortiumRef.name, spec.organization).map(keyOf),
    },
    {
      informer: deps.informers.of(CONSORTIUMS),
      keys: (consortium: KubeObject) =>
        all(undefined, (signer) => signer.spec.consortiumRef.name === consortium.metadata.name),
    },
  ];
}

/** Node pods carry the label of the signer that they serve. */
function ownerKeys(child: KubeObject): Key[] {
  const carried = child.metadata.labels?.[labels.signer];
  if (carried) return [{ namespace: child.metadata.namespace, name: carried }];
  return instanceKeys(child, 'signer', 'signer-token', 'postgres');
}
