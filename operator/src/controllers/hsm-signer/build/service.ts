import { GATEWAY, objectNames, ports } from '@quorum-operator/common/base/names.ts';
import type { Service } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type SignerParent, signerChild } from '../parent.ts';

/** Selects all ready signing gateways, so that no client depends on one node. */
export function signerService(parent: SignerParent, selector: Record<string, string>): Service {
  return manifest(
    { kind: 'Service', name: parent.name, ...signerChild(parent, 'signer-token') },
    {
      spec: {
        type: 'ClusterIP',
        ipFamilyPolicy: 'PreferDualStack',
        selector,
        ports: [{ name: GATEWAY, port: ports.gateway, targetPort: ports.gateway, protocol: 'TCP' }],
      },
    },
  );
}

/**
 * Builds Service `<signer>-ops` for the ops ports of all signing gateways, ready or not. Tessera has its keys unsealed
 * there, and a node is not ready until its Tessera is. The Service is headless so that a client can try each gateway.
 */
export function signerOpsService(parent: SignerParent, selector: Record<string, string>): Service {
  return manifest(
    { kind: 'Service', name: objectNames.signerOps(parent.name), ...signerChild(parent, 'signer-token') },
    {
      spec: {
        type: 'ClusterIP',
        clusterIP: 'None',
        publishNotReadyAddresses: true,
        selector,
        ports: [{ name: 'ops', port: ports.ops, targetPort: ports.ops, protocol: 'TCP' }],
      },
    },
  );
}
