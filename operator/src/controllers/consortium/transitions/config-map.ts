import { objectNames } from '@quorum-operator/common/base/names.ts';
import { genesisContent } from '@quorum-operator/common/ethereum/genesis-file.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import type { ChainConfiguration } from '../../../domain/consensus/forks.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';

/** Names a chain configuration by its content, so that a restarted pod gets exactly the one in its template. */
export function configurationName(consortium: string, { sha256 }: Pick<ChainConfiguration, 'sha256'>): string {
  return `${objectNames.genesis(consortium)}-${sha256.slice(0, 12)}`;
}

/** The genesis with transitions. Immutable, and kept as a record of the configuration that nodes received. */
export function configurationConfigMap(scope: OrganizationScope, configuration: ChainConfiguration): ConfigMap {
  return manifest(
    { kind: 'ConfigMap', name: configurationName(scope.consortium, configuration), ...inOrganization(scope) },
    {
      immutable: true,
      ...genesisContent({ 'genesis.json': configuration.text, configHash: configuration.configHash }),
    },
  );
}
