import { ORGANIZATION_CLUSTER_ROLE } from '@quorum-operator/common/base/names.ts';
import type { RoleBinding } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type OrganizationScope, organizationLabels } from '../../../domain/workload/children/organization-labels.ts';

/** Grants the operator its permissions in one namespace. Secrets are never readable cluster-wide. */
export function roleBinding(
  scope: OrganizationScope,
  operator: { namespace: string; serviceAccount: string },
): RoleBinding {
  return manifest(
    {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'RoleBinding',
      name: 'quorum-operator',
      namespace: scope.namespace,
      labels: organizationLabels(scope.consortium, scope.organization),
    },
    {
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: ORGANIZATION_CLUSTER_ROLE },
      subjects: [{ kind: 'ServiceAccount', name: operator.serviceAccount, namespace: operator.namespace }],
    },
  );
}
