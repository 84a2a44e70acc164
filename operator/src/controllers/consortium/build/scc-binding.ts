import type { RoleBinding } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';

/** The chart's ClusterRole that allows the nonroot-v2 SCC. */
const SCC_CLUSTER_ROLE = 'quorum-operator-scc';

/** On OpenShift, lets every pod of the namespace run with a fixed non-root uid. Pod Security `restricted` still applies. */
export function sccBinding(scope: OrganizationScope): RoleBinding {
  const apiGroup = 'rbac.authorization.k8s.io';
  return manifest(
    { kind: 'RoleBinding', name: SCC_CLUSTER_ROLE, ...inOrganization(scope) },
    {
      roleRef: { apiGroup, kind: 'ClusterRole', name: SCC_CLUSTER_ROLE },
      subjects: [{ apiGroup, kind: 'Group', name: `system:serviceaccounts:${scope.namespace}` }],
    },
  );
}
