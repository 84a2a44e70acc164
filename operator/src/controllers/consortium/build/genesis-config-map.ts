import { GROUP, objectNames } from '@quorum-operator/common/base/names.ts';
import { genesisContent } from '@quorum-operator/common/ethereum/genesis-file.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';

/** UID of the Consortium that stored the genesis. A restored copy keeps it, and a restored Consortium has another. */
export const STORED_BY_ANNOTATION = `${GROUP}/stored-by`;

/** Every block depends on the genesis, so this ConfigMap is created once, is immutable and has no owner. */
export function genesisConfigMap(scope: OrganizationScope, data: Record<string, string>, uid?: string): ConfigMap {
  return manifest(
    {
      kind: 'ConfigMap',
      name: objectNames.genesis(scope.consortium),
      ...inOrganization(scope),
      annotations: uid ? { [STORED_BY_ANNOTATION]: uid } : undefined,
    },
    { immutable: true, ...genesisContent(data) },
  );
}
