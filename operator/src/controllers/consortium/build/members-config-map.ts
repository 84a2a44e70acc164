import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { MEMBERS_KEY, type MemberDirectory, renderDirectory } from '../../../domain/directory/directory.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type OrganizationScope, organizationLabels } from '../../../domain/workload/children/organization-labels.ts';

export function membersConfigMap(scope: OrganizationScope, directory: MemberDirectory): ConfigMap {
  return manifest(
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      name: objectNames.members(scope.consortium),
      namespace: scope.namespace,
      labels: organizationLabels(scope.consortium, scope.organization),
    },
    { data: { [MEMBERS_KEY]: renderDirectory(directory) } },
  );
}
