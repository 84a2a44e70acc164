import { objectNames } from '@quorum-operator/common/base/names.ts';
import { genesisContent } from '@quorum-operator/common/ethereum/genesis-file.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { manifest } from '../../../domain/workload/manifest.ts';
import { organizationLabels, type Place } from '../../../domain/workload/organization-labels.ts';

/** ConfigMap `<consortium>-genesis`: created once, immutable, without owner, because all blocks build on it. */
export function genesisConfigMap(place: Place, data: Record<string, string>): KubeObject {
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
