import { objectNames, ports } from '@quorum-operator/common/base/names.ts';
import type { Service } from '@quorum-operator/common/kube/manifests.ts';
import { serviceSelector } from '../../../domain/workload/children/labels.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type NodeParent, nodeChild } from '../../../domain/workload/children/node-parent.ts';
import { normalizeCidrs } from '../../../domain/workload/networking/cidr.ts';
import { type ServiceSettings, withSettings } from '../../../domain/workload/networking/external-service.ts';

/**
 * `externalTrafficPolicy: Local` preserves the peer's source address, which the NetworkPolicy matches against remote
 * members' ranges. Otherwise every peer would appear as a Kubernetes node. Unready addresses are published, because a
 * node needs peers to become ready.
 */
export function externalPeerService(
  parent: NodeParent,
  type: 'LoadBalancer' | 'NodePort',
  remoteCidrs: readonly string[],
  settings?: ServiceSettings,
  live?: Service,
): Service {
  const service = manifest(
    { kind: 'Service', name: objectNames.externalPeerService(parent.name), ...nodeChild(parent) },
    {
      spec: {
        type,
        externalTrafficPolicy: 'Local',
        // Also filter at the load balancer, if it supports that. An empty list would allow every source.
        loadBalancerSourceRanges:
          type === 'LoadBalancer' && remoteCidrs.length > 0 ? normalizeCidrs(remoteCidrs) : undefined,
        publishNotReadyAddresses: true,
        selector: serviceSelector(parent, 'node'),
        ports: [{ name: 'p2p', port: ports.peer, protocol: 'TCP', targetPort: ports.peer }],
      },
    },
  );
  return withSettings(service, settings, live);
}
