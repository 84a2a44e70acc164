import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { MEMBERS_KEY } from '../../../domain/directory/directory.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';

export function membersConfigMap(scope: OrganizationScope, directoryJson: string): ConfigMap {
  return manifest(
    { kind: 'ConfigMap', name: objectNames.members(scope.consortium), ...inOrganization(scope) },
    { data: { [MEMBERS_KEY]: directoryJson } },
  );
}
