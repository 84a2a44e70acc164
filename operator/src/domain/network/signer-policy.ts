import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { organizationOf, tesseraNamespaceOf } from '@quorum-operator/common/api/membership.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { labels, ports } from '@quorum-operator/common/base/names.ts';
import type { NetworkPolicy } from '@quorum-operator/common/kube/manifests.ts';
import { externalListeners, listenerRule } from '../gateway/external-listener.ts';
import { moduleSettings } from '../gateway/module.ts';
import { databaseAccess } from '../gateway/signer.ts';
import { selectorLabels } from '../workload/children/labels.ts';
import { operatorPods, podsIn, podsInOwnNamespace, policySpec } from '../workload/networking/network-policy.ts';

export interface SignerAccessInputs {
  readonly signer: HsmSigner;
  readonly operator: { readonly namespace: string };
  readonly consortium?: Consortium | undefined;
  readonly hostNodes?: readonly QuorumNode[] | undefined;
}

/** Rules for the pods of a signer with placement Deployment. */
export function signerPolicySpec({
  signer,
  consortium,
  operator,
  hostNodes = [],
}: SignerAccessInputs): NetworkPolicy['spec'] {
  const database = databaseAccess(signer);
  if (database === undefined) throw new Error(`HsmSigner ${signer.metadata.name} has an embedded database`);
  const own = (component: string): Record<string, string> => ({
    [labels.component]: component,
    [labels.organization]: signer.spec.organization,
  });
  const clients = signer.spec.rpc.clients.map(({ namespace, podSelector }) =>
    podsIn(namespace, podSelector?.matchLabels),
  );
  const tesseraNamespace = tesseraNamespaceOf(consortium, organizationOf(signer, consortium));
  // Tessera pods call the signer to unseal their keys.
  const tesseraPods = [
    podsInOwnNamespace(own('tessera')),
    ...(tesseraNamespace === undefined ? [] : [podsIn(tesseraNamespace, own('tessera'))]),
  ];
  const host = hostNodes.map(({ metadata }) =>
    podsIn(metadata.namespace, selectorLabels({ instance: metadata.name, component: 'node' })),
  );
  return policySpec(
    selectorLabels({ instance: signer.metadata.name, component: 'signer' }),
    [
      { port: ports.gateway, peers: clients },
      { port: ports.ops, peers: [operatorPods(operator.namespace), ...tesseraPods, podsInOwnNamespace(own('backup'))] },
      ...externalListeners(signer).map(listenerRule),
    ],
    [
      { port: ports.gateway, peers: [podsInOwnNamespace(own('node')), ...host] },
      database,
      ...moduleSettings(signer).egress,
    ],
  );
}

/** Rules for the Postgres that the operator runs for a signer. */
export function postgresPolicySpec(signer: string): NetworkPolicy['spec'] {
  const gateways = podsInOwnNamespace({ [labels.signer]: signer });
  const pods = selectorLabels({ instance: signer, component: 'postgres' });
  return policySpec(pods, [{ port: ports.postgres, peers: [gateways] }], []);
}
