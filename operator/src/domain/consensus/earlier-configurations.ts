import { objectNames } from '@quorum-operator/common/base/names.ts';
import { storedGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { sha256Hex } from '@quorum-operator/common/ethereum/genesis-json.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';

/**
 * The configurations that nodes were given before `given`, as `<SHA-256>/<configHash>`. A signer's database is bound to the one that it first ran
 * with, and a transition does not make the chain another one.
 * @param configMaps the operator's ConfigMaps in the namespace
 */
export function earlierConfigurations(consortium: string, given: string, configMaps: readonly KubeObject[]): string[] {
  const first = objectNames.genesis(consortium);
  if (given === first) return [];
  // A later one exists a moment before nodes are given it, and listing it would restart them twice.
  const until = configMaps.find(({ metadata }) => metadata.name === given)?.metadata.creationTimestamp ?? '';
  const isEarlier = ({ metadata: { name, creationTimestamp = '' } }: KubeObject): boolean =>
    name === first || (name !== given && name.startsWith(`${first}-`) && creationTimestamp <= until);
  return configMaps
    .filter(isEarlier)
    .map((configMap) => `${sha256Hex(storedGenesis(configMap) ?? '')}/${configMap.data?.configHash}`)
    .sort();
}
