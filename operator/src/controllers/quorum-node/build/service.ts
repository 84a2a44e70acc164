import { GATEWAY, ports } from '@quorum-operator/common/base/names.ts';
import type { Service } from '@quorum-operator/common/kube/manifests.ts';
import { serviceSelector } from '../../../domain/workload/children/labels.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type NodeParent, nodeLabels } from '../../../domain/workload/children/node-parent.ts';
import { scrapeAnnotations } from '../../../domain/workload/pod-template/scrape.ts';

/** Includes unready pods: while geth is down, the gateway forwards to the organization's other nodes. */
export function gatewayService(parent: NodeParent): Service {
  return manifest(
    {
      kind: 'Service',
      name: parent.name,
      namespace: parent.namespace,
      labels: nodeLabels(parent),
      annotations: scrapeAnnotations,
      owner: parent.owner,
    },
    {
      spec: {
        type: 'ClusterIP',
        ipFamilyPolicy: 'PreferDualStack',
        publishNotReadyAddresses: true,
        selector: serviceSelector(parent, 'node'),
        ports: [
          { name: GATEWAY, port: ports.gateway, targetPort: ports.gateway, protocol: 'TCP' },
          { name: 'ops', port: ports.ops, targetPort: ports.ops, protocol: 'TCP' },
        ],
      },
    },
  );
}
