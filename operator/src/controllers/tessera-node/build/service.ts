import { objectNames, ports } from '@quorum-operator/common/base/names.ts';
import type { Service } from '@quorum-operator/common/kube/manifests.ts';
import { type TesseraParent, tesseraLabels } from '../../../domain/tessera/parent.ts';
import { serviceSelector } from '../../../domain/workload/children/labels.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { normalizeCidrs } from '../../../domain/workload/networking/cidr.ts';
import { scrapeAnnotations } from '../../../domain/workload/pod-template/scrape.ts';

interface ExternalServiceOptions {
  readonly type: 'LoadBalancer' | 'NodePort' | 'Address';
  /** Node port that the API server allocated. */
  readonly nodePort?: number | undefined;
  /** Source ranges for load balancers that support filtering. Empty allows any. */
  readonly sources: readonly string[];
}

/**
 * Builds Service `<tessera>-p2p-external` for Tesseras outside the cluster.
 *
 * Traffic policy `Local` preserves the source address, so the NetworkPolicy can admit only remote members. The port
 * matches Tessera's URL, because in-cluster peers use the same URL through the cluster IP. Type Address gets only a
 * cluster IP, and the user routes the address to it or to the pod.
 */
export function externalTesseraService(
  parent: TesseraParent,
  { type, nodePort, sources }: ExternalServiceOptions,
): Service {
  const { namespace, owner, external } = parent;
  const name = objectNames.externalPeerService(parent.name);
  const port = external?.port ?? ports.tesseraPeer;
  return manifest(
    { kind: 'Service', name, namespace, labels: tesseraLabels(parent), owner },
    {
      spec: {
        type: type === 'Address' ? 'ClusterIP' : type,
        externalTrafficPolicy: type === 'Address' ? undefined : 'Local',
        loadBalancerSourceRanges: type === 'LoadBalancer' && sources.length > 0 ? normalizeCidrs(sources) : undefined,
        selector: serviceSelector(parent, 'tessera'),
        ports: [{ name: 'p2p', port, targetPort: ports.tesseraPeer, protocol: 'TCP', nodePort: nodePort || undefined }],
      },
    },
  );
}

/** Serves P2P to other Tesseras, Q2T to the organization's nodes, and the sidecar's ops port for monitoring. */
export function tesseraService(parent: TesseraParent): Service {
  const { name, namespace, owner } = parent;
  return manifest(
    { kind: 'Service', name, namespace, labels: tesseraLabels(parent), annotations: scrapeAnnotations, owner },
    {
      spec: {
        type: 'ClusterIP',
        ipFamilyPolicy: 'PreferDualStack',
        selector: serviceSelector(parent, 'tessera'),
        ports: [
          { name: 'p2p', port: ports.tesseraPeer, targetPort: ports.tesseraPeer, protocol: 'TCP' },
          { name: 'q2t', port: ports.tesseraQ2T, targetPort: ports.tesseraQ2T, protocol: 'TCP' },
          { name: 'ops', port: ports.ops, targetPort: ports.ops, protocol: 'TCP' },
        ],
      },
    },
  );
}
