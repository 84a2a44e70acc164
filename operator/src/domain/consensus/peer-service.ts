import { objectNames, ports } from '@quorum-operator/common/base/names.ts';
import type { Service } from '@quorum-operator/common/kube/manifests.ts';
import { childLabels, serviceSelector } from '../workload/children/labels.ts';
import { manifest } from '../workload/children/manifest.ts';

export interface PeerServiceNode {
  readonly node: string;
  readonly namespace: string;
  readonly consortium: string;
  readonly organization: string;
}

/**
 * Builds Service `<node>-p2p`, the stable address in a node's enode URL. geth resolves an enode's host name only once,
 * so peers get the cluster IP.
 *
 * The Consortium controller applies it for validators before their QuorumNodes exist, and the QuorumNode controller for
 * every node. It depends only on these four names, so both write the same manifest. It has no owner, so the address
 * survives the node's deletion. Unready addresses are published, because a validator needs peers to become ready.
 */
export function peerService(of: PeerServiceNode): Service {
  return manifest(
    {
      kind: 'Service',
      name: objectNames.peerService(of.node),
      namespace: of.namespace,
      labels: childLabels({
        program: 'goquorum',
        instance: of.node,
        consortium: of.consortium,
        organization: of.organization,
        component: 'node',
      }),
    },
    {
      spec: {
        type: 'ClusterIP',
        publishNotReadyAddresses: true,
        selector: serviceSelector({ ...of, name: of.node }, 'node'),
        ports: [{ name: 'p2p', port: ports.peer, protocol: 'TCP', targetPort: ports.peer }],
      },
    },
  );
}
