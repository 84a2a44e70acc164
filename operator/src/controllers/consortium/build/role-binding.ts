import { ORGANIZATION_CLUSTER_ROLE } from '@quorum-operator/common/base/names.ts';
import type { RoleBinding } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';

/** Grants the operator its permissions in one namespace. Secrets are never readable cluster-wide. */
export function roleBinding(
  scope: OrganizationScope,
  operator: { namespace: string; serviceAccount: string },
): RoleBinding {
  return manifest(
    { kind: 'RoleBinding', name: 'quorum-operator', ...inOrganization(scope) },
    {
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: ORGANIZATION_CLUSTER_ROLE },
      subjects: [{ kind: 'ServiceAccount', name: operator.serviceAccount, namespace: operator.namespace }],
    },
  );
}
