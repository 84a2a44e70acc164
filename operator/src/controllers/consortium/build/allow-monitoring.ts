import { labels, ports } from '@quorum-operator/common/base/names.ts';
import type { NetworkPolicy } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';
import { podsIn } from '../../../domain/workload/networking/network-policy.ts';

/** Opens the ops port, where the client certificate determines what a caller may request. Has no owner. */
export function allowMonitoring(scope: OrganizationScope, monitoringNamespace: string): NetworkPolicy {
  const components = ['node', 'tessera', 'signer'];
  return manifest(
    { kind: 'NetworkPolicy', name: 'allow-monitoring', ...inOrganization(scope) },
    {
      spec: {
        podSelector: { matchExpressions: [{ key: labels.component, operator: 'In', values: components }] },
        policyTypes: ['Ingress'],
        ingress: [{ from: [podsIn(monitoringNamespace)], ports: [{ port: ports.ops, protocol: 'TCP' }] }],
      },
    },
  );
}
