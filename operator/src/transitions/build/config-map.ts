import { genesisContent } from '../../consensus/genesis-file.ts';
import { organizationLabels, type Place } from '../../consortium/build/labels.ts';
import type { KubeObject } from '../../kube/types.ts';
import { objectNames } from '../../names.ts';
import { manifest } from '../../workload/manifest.ts';
import type { ChainConfiguration } from '../genesis.ts';

/** Name by content, so that each restart of a node takes the configuration that its pod's template names, and no other. */
export function configurationName(consortium: string, { sha256 }: Pick<ChainConfiguration, 'sha256'>): string {
  return `${objectNames.genesis(consortium)}-${sha256.slice(0, 12)}`;
}

/** ConfigMap `<consortium>-genesis-<digest>`: the genesis with transitions. Immutable, and kept: it proves what nodes were given. */
export function configurationConfigMap(place: Place, configuration: ChainConfiguration): KubeObject {
  return manifest(
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      name: configurationName(place.consortium, configuration),
      namespace: place.namespace,
      labels: organizationLabels(place.consortium, place.organization),
    },
    {
      immutable: true,
      ...genesisContent({ 'genesis.json': configuration.text, configHash: configuration.configHash }),
    },
  );
}
