import { labels, ports } from '@quorum-operator/common/base/names.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { selectorLabels } from '../../../domain/workload/labels.ts';
import { manifest } from '../../../domain/workload/manifest.ts';
import {
  addressRange,
  consortiumPods,
  operatorPods,
  type PolicyPeer,
  type PolicyRule,
  podsHere,
  podsIn,
  policySpec,
  type RemotePeers,
  remotePeers,
} from '../../../domain/workload/network-policy.ts';
import { frameLabels, frameSelector, type NodeFrame } from '../../../domain/workload/node-frame.ts';

export interface NodeAccess {
  /** Where the operator runs. */
  readonly operatorNamespace: string;
  /** `spec.rpc.clients`. */
  readonly rpcClients: readonly {
    readonly namespace: string;
    readonly podLabels?: Readonly<Record<string, string>> | undefined;
  }[];
  /** The consortium's members outside this cluster. */
  readonly remote: RemotePeers;
  /** The node is to be reached from outside the cluster. */
  readonly exposed: boolean;
  /** TesseraNodes that it uses: two while it changes from one to the other. */
  readonly managers: readonly { readonly name: string; readonly namespace: string }[];
  /** Namespace of the organization's transaction managers, where they have one of their own. */
  readonly tesseraNamespace?: string | undefined;
  /** Where the signer's database is. */
  readonly database?: { readonly peers: readonly PolicyPeer[]; readonly port: number } | undefined;
  /** Where the signer's HSM is. */
  readonly hsm: readonly PolicyRule[];
}

/**
 * NetworkPolicy `<node>`. Beside it the namespace denies everything, both ways, and allows DNS. The kubelet's probes are
 * host traffic, which no policy stops. Nothing reaches the internet, the API server or another organization's doors; the world
 * outside the cluster is the address ranges and the enodes of remote members.
 */
export function nodeNetworkPolicy(frame: NodeFrame, access: NodeAccess): KubeObject {
  const own = (component: string) =>
    podsHere({ [labels.component]: component, [labels.organization]: frame.organization });
  const managers = [
    own('tessera'),
    ...(access.tesseraNamespace === undefined
      ? []
      : [podsIn(access.tesseraNamespace, own('tessera').podSelector?.matchLabels)]),
  ];
  const ownNodes = own('node');
  const members = consortiumPods(frame.consortium, 'node');
  const remote = access.exposed ? access.remote.cidrs.map(addressRange) : [];
  const clients = access.rpcClients.map((client) => podsIn(client.namespace, client.podLabels));
  return manifest(
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      name: frame.name,
      namespace: frame.namespace,
      labels: frameLabels(frame),
      owner: frame.owner,
    },
    {
      spec: policySpec(
        frameSelector(frame),
        [
          { port: ports.door, peers: [...clients, ownNodes, own('signer')] },
          // a door that signs opens the keys of its organization's transaction managers, and hands its database to backups
          {
            port: ports.ops,
            peers: [operatorPods(access.operatorNamespace), ...(frame.signer ? [...managers, own('backup')] : [])],
          },
          { port: ports.peer, peers: [members, ...remote] },
        ],
        [
          { port: ports.peer, peers: [members] },
          ...remotePeers(access.remote),
          { port: ports.door, peers: [ownNodes] },
          { port: ports.tesseraQ2T, peers: access.managers.map((manager) => managerPods(frame, manager)) },
          ...(access.database ? [{ port: access.database.port, peers: access.database.peers }] : []),
          ...access.hsm,
        ],
      ),
    },
  );
}

function managerPods(frame: NodeFrame, { name, namespace }: NodeAccess['managers'][number]): PolicyPeer {
  const podLabels = selectorLabels({ instance: name, component: 'tessera' });
  return namespace === frame.namespace ? podsHere(podLabels) : podsIn(namespace, podLabels);
}
