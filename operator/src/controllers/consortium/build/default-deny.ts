import type { NetworkPolicy } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';

/**
 * Has no owner: if it were garbage-collected with the Consortium, running nodes would be open to the whole cluster.
 * Policies, quota and limits therefore remain until the namespace is deleted or the user removes them.
 */
export function defaultDeny(scope: OrganizationScope): NetworkPolicy {
  return manifest(
    { kind: 'NetworkPolicy', name: 'default-deny', ...inOrganization(scope) },
    { spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'] } },
  );
}
