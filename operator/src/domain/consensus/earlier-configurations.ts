import { objectNames } from '@quorum-operator/common/base/names.ts';
import { storedGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { sha256Hex } from '@quorum-operator/common/ethereum/genesis-json.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { type Fork, forkKey, forkKeys } from './forks.ts';

/**
 * Lists the chain configurations that nodes had before the current one, as `<SHA-256>/<configHash>`. A signer's database
 * is bound to the configuration that it first ran with, and must still match after a transition is added or dropped.
 * @param recorded the Consortium's `status.transitions`
 */
export function earlierConfigurations(
  consortium: string,
  current: string,
  configMaps: readonly ConfigMap[],
  recorded: readonly Fork[] = [],
): string[] {
  const first = objectNames.genesis(consortium);
  const named = (name: string) => configMaps.find(({ metadata }) => metadata.name === name);
  const keysOf = (configMap: ConfigMap | undefined) => forkKeys(storedGenesis(configMap) ?? '');
  const known = new Set([...keysOf(named(first)), ...recorded.map(forkKey)]);
  const until = current === first ? '' : (named(current)?.metadata.creationTimestamp ?? '');
  // Skip a newer ConfigMap that the status does not show yet. Listing it would restart nodes twice.
  const isEarlier = (configMap: ConfigMap): boolean => {
    const { name, creationTimestamp = '' } = configMap.metadata;
    if (!name.startsWith(`${first}-`)) return name === first;
    return creationTimestamp <= until || (recorded.length > 0 && keysOf(configMap).every((key) => known.has(key)));
  };
  return configMaps
    .filter(({ metadata }) => metadata.name !== current)
    .filter((configMap) => isEarlier(configMap) && storedGenesis(configMap) !== undefined)
    .map((configMap) => `${sha256Hex(storedGenesis(configMap) ?? '')}/${configMap.data?.configHash}`)
    .sort();
}
