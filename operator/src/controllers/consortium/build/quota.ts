import type { ResourceQuota } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';

/** Object counts for dozens of nodes. The platform team can limit CPU and memory with a second ResourceQuota. */
export function quota(scope: OrganizationScope): ResourceQuota {
  return manifest(
    { kind: 'ResourceQuota', name: 'organization', ...inOrganization(scope) },
    {
      spec: {
        hard: {
          pods: '100',
          'count/jobs.batch': '100',
          persistentvolumeclaims: '100',
          services: '200',
          'services.loadbalancers': '20',
          secrets: '1000',
          configmaps: '500',
        },
      },
    },
  );
}
