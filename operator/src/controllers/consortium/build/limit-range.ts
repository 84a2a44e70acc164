import type { LimitRange } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';

/**
 * Builds the default container requests and memory limit, so that an unrelated pod cannot starve the nodes. There is no
 * default CPU limit: it would throttle containers that deliberately set only a request.
 */
export function limitRange(scope: OrganizationScope): LimitRange {
  return manifest(
    { kind: 'LimitRange', name: 'organization', ...inOrganization(scope) },
    {
      spec: {
        limits: [{ type: 'Container', default: { memory: '512Mi' }, defaultRequest: { cpu: '20m', memory: '64Mi' } }],
      },
    },
  );
}
