import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { Service } from '@quorum-operator/common/kube/manifests.ts';
import type { ExternalListener, GatewayOwner } from '../gateway/external-listener.ts';
import { signingPods } from '../gateway/signer.ts';
import { serviceSelector } from '../workload/children/labels.ts';
import { manifest } from '../workload/children/manifest.ts';
import { normalizeCidrs } from '../workload/networking/cidr.ts';
import { withSettings } from '../workload/networking/external-service.ts';

const HTTPS = 443;

/** Metadata that the Service and the Secrets of an exposure share. */
export interface ExposureParent {
  readonly owner: GatewayOwner;
  readonly namespace: string;
  readonly labels: Record<string, string>;
  /** Further labels that the Service's pods must have. */
  readonly only?: Record<string, string> | undefined;
}

/** Selects the same pods as the resource's Service in the cluster. */
export function gatewaySelector(owner: GatewayOwner): Record<string, string> {
  if (owner.kind === 'HsmSigner') return signingPods(owner);
  const {
    spec,
    metadata: { name },
  } = owner;
  return serviceSelector({ name, consortium: spec.consortiumRef.name, organization: spec.organization }, 'node');
}

export function externalGatewayService(parent: ExposureParent, listener: ExternalListener, live?: Service): Service {
  const { type, sourceRanges, proxy, port = HTTPS, nodePort, appProtocol } = listener.exposure;
  const isBalanced = type === 'LoadBalancer';
  const service = manifest(
    { ...parent, kind: 'Service', name: objectNames.externalGatewayService(listener.name) },
    {
      spec: {
        type: type === 'Proxy' ? 'ClusterIP' : type,
        // Preserves the source address, which the NetworkPolicy matches.
        externalTrafficPolicy: type === 'Proxy' ? undefined : 'Local',
        // The proxy is either this load balancer or in front of it.
        loadBalancerSourceRanges: isBalanced ? normalizeCidrs([...sourceRanges, ...(proxy?.cidrs ?? [])]) : undefined,
        // While geth is down, a node's gateway forwards to the organization's other nodes.
        publishNotReadyAddresses: listener.kind === 'QuorumNode' || undefined,
        selector: { ...gatewaySelector(parent.owner), ...parent.only },
        ports: [
          {
            name: 'https',
            port: isBalanced ? port : HTTPS,
            targetPort: listener.port,
            nodePort,
            protocol: 'TCP',
            appProtocol,
          },
        ],
      },
    },
  );
  return withSettings(service, listener.exposure, live);
}

/** Undefined until a node port is assigned. */
export function externalUrlOf({ exposure }: ExternalListener, service: Service | undefined): string | undefined {
  const port = exposure.port ?? (exposure.type === 'NodePort' ? service?.spec.ports?.[0]?.nodePort : HTTPS);
  return port === undefined ? undefined : `https://${exposure.hosts[0]}${port === HTTPS ? '' : `:${port}`}`;
}
