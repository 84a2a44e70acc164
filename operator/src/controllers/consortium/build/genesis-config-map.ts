import { objectNames } from '@quorum-operator/common/base/names.ts';
import { genesisContent } from '@quorum-operator/common/ethereum/genesis-file.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/manifest.ts';
import { type OrganizationScope, organizationLabels } from '../../../domain/workload/organization-labels.ts';

/**
 * Builds ConfigMap `<consortium>-genesis`. Every block depends on it, so it is created once, immutable and has no
 * owner.
 */
export function genesisConfigMap(place: OrganizationScope, data: Record<string, string>): ConfigMap {
  return manifest(
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      name: objectNames.genesis(place.consortium),
      namespace: place.namespace,
      labels: organizationLabels(place.consortium, place.organization),
    },
    { immutable: true, ...genesisContent(data) },
  );
}
