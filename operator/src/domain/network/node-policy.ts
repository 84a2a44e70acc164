import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { organizationOf, tesseraNamespaceOf } from '@quorum-operator/common/api/membership.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { labels, ports } from '@quorum-operator/common/base/names.ts';
import { parseEnode } from '@quorum-operator/common/ethereum/node-key.ts';
import type { NetworkPolicy } from '@quorum-operator/common/kube/manifests.ts';
import type { MemberDirectory } from '../directory/directory.ts';
import { type ExternalListener, externalListeners, listenerRule } from '../gateway/external-listener.ts';
import { moduleSettings } from '../gateway/module.ts';
import { databaseAccess, inPodSigner } from '../gateway/signer.ts';
import { tenantsOf } from '../gateway/tenancy.ts';
import { selectorLabels } from '../workload/children/labels.ts';
import { manifest } from '../workload/children/manifest.ts';
import { type NodeParent, nodeChild, nodePodSelector } from '../workload/children/node-parent.ts';
import {
  addressRange,
  consortiumPods,
  operatorPods,
  type PolicyPeer,
  type PolicyRule,
  podsIn,
  podsInOwnNamespace,
  policySpec,
  type RemotePeers,
  remotePeers,
} from '../workload/networking/network-policy.ts';

export interface NodeAccess {
  readonly operatorNamespace: string;
  readonly rpcClients: readonly {
    readonly namespace: string;
    readonly podLabels?: Readonly<Record<string, string>> | undefined;
  }[];
  readonly tenants?: readonly { readonly organization: string; readonly namespace: string }[] | undefined;
  readonly external?: readonly ExternalListener[] | undefined;
  readonly remote: RemotePeers;
  /** Whether the node accepts peers from outside the cluster. */
  readonly exposed: boolean;
  /** TesseraNodes that the node uses. There are two while it switches between them. */
  readonly tesseras: readonly { readonly name: string; readonly namespace: string }[];
  readonly tesseraNamespace?: string | undefined;
  readonly database?: { readonly peers: readonly PolicyPeer[]; readonly port: number } | undefined;
  readonly hsm: readonly PolicyRule[];
}

/**
 * Builds NetworkPolicy `<node>`, on top of the namespace's default-deny and DNS policies. Kubelet probes are host
 * traffic and need no rule. It allows no access to the internet, the API server or other organizations' gateways.
 * Outside the cluster, peer traffic is limited to remote members' address ranges and enodes.
 */
export function nodeNetworkPolicy(parent: NodeParent, access: NodeAccess): NetworkPolicy {
  const own = (component: string) =>
    podsInOwnNamespace({ [labels.component]: component, [labels.organization]: parent.organization });
  const tesseraPeers = [
    own('tessera'),
    ...(access.tesseraNamespace === undefined
      ? []
      : [podsIn(access.tesseraNamespace, own('tessera').podSelector?.matchLabels)]),
  ];
  const ownNodes = own('node');
  const members = consortiumPods(parent.consortium, 'node');
  const remote = access.exposed ? access.remote.cidrs.map(addressRange) : [];
  const clients = access.rpcClients.map((client) => podsIn(client.namespace, client.podLabels));
  const tenants = (access.tenants ?? []).map(({ organization, namespace }) =>
    podsIn(namespace, { [labels.component]: 'signer', [labels.organization]: organization }),
  );
  return manifest(
    { kind: 'NetworkPolicy', name: parent.name, ...nodeChild(parent) },
    {
      spec: policySpec(
        nodePodSelector(parent),
        [
          { port: ports.gateway, peers: [...clients, ownNodes, own('signer'), ...tenants] },
          // A signing gateway unseals keys for its organization's Tessera and serves its database to backups.
          {
            port: ports.ops,
            peers: [operatorPods(access.operatorNamespace), ...(parent.signer ? [...tesseraPeers, own('backup')] : [])],
          },
          { port: ports.peer, peers: [members, ...remote] },
          ...(access.external ?? []).map(listenerRule),
        ],
        [
          { port: ports.peer, peers: [members] },
          ...remotePeers(access.remote),
          { port: ports.gateway, peers: [ownNodes] },
          { port: ports.tesseraQ2T, peers: access.tesseras.map((tessera) => tesseraPods(parent, tessera)) },
          ...(access.database ? [{ port: access.database.port, peers: access.database.peers }] : []),
          ...access.hsm,
        ],
      ),
    },
  );
}

function tesseraPods(parent: NodeParent, { name, namespace }: NodeAccess['tesseras'][number]): PolicyPeer {
  const podLabels = selectorLabels({ instance: name, component: 'tessera' });
  return namespace === parent.namespace ? podsInOwnNamespace(podLabels) : podsIn(namespace, podLabels);
}

interface NodeAccessInputs {
  readonly node: QuorumNode;
  readonly operator: { readonly namespace: string };
  readonly consortium?: Consortium | undefined;
  readonly signer?: HsmSigner | undefined;
  readonly directory?: MemberDirectory | undefined;
}

export function nodeAccess(inputs: NodeAccessInputs, tesseras: NodeAccess['tesseras']): NodeAccess {
  const { node, consortium, operator, directory } = inputs;
  const signer = inPodSigner(inputs) ? inputs.signer : undefined;
  return {
    operatorNamespace: operator.namespace,
    rpcClients: node.spec.rpc.clients.map((client) => ({
      namespace: client.namespace,
      podLabels: client.podSelector?.matchLabels,
    })),
    tenants: tenantsOf(node, consortium),
    external: externalListeners(node, signer),
    remote: consortium ? remoteMembers(consortium, directory) : { cidrs: [], peers: [] },
    exposed: (node.spec.exposure?.type ?? 'None') !== 'None',
    tesseras,
    tesseraNamespace: tesseraNamespaceOf(consortium, organizationOf(node, consortium)),
    database: signer ? databaseAccess(signer) : undefined,
    hsm: signer ? moduleSettings(signer).egress : [],
  };
}

function remoteMembers({ spec }: Consortium, directory: MemberDirectory | undefined): NodeAccess['remote'] {
  const remote = spec.organizations.flatMap((organization) => organization.remote ?? []);
  // Validators removed from the spec remain peers until they are voted out.
  const leaving = (directory?.organizations ?? [])
    .filter(({ hosted }) => !hosted)
    .map(({ nodes, cidrs }) => ({ cidrs, enodes: nodes.flatMap((node) => (node.leaving ? node.enode : [])) }))
    .filter(({ enodes }) => enodes.length > 0);
  const enodes = [
    ...[...remote, ...leaving].flatMap((organization) => organization.enodes),
    ...spec.validators.flatMap((validator) => validator.enode ?? []),
  ];
  const peers = enodes.flatMap((enode) => {
    const { host, port } = parseEnode(enode) ?? {};
    return host === undefined || port === undefined ? [] : [{ host, port }];
  });
  return { cidrs: [...new Set([...remote, ...leaving].flatMap(({ cidrs }) => cidrs))].sort(), peers };
}
