import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { ports } from '@quorum-operator/common/base/names.ts';
import type { OtherGateway } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { EffectiveConfiguration } from '@quorum-operator/common/ethereum/effective-configuration.ts';
import { COMPRESSED_GENESIS_KEY, storedGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { parseImportedGenesis } from '@quorum-operator/common/ethereum/import.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { MEMBERS_KEY, type MemberDirectory, parseDirectory } from '../directory/directory.ts';

export interface GenesisReading {
  /** Name of the ConfigMap with the genesis. */
  readonly configMap?: string | undefined;
  /** UID of that ConfigMap. */
  readonly uid?: string | undefined;
  /** SHA-256 of the text of genesis.json, hex. */
  readonly sha256: string;
  readonly configHash: string;
  readonly chainId: number;
  /** Decimal string. */
  readonly gasLimit: string;
  readonly compressed?: boolean | undefined;
  readonly effective?: EffectiveConfiguration | undefined;
}

export function readGenesis(configMap: ConfigMap | undefined): GenesisReading | undefined {
  const text = storedGenesis(configMap);
  const configHash = configMap?.data?.configHash;
  const genesis = text === undefined ? undefined : parseImportedGenesis(text);
  if (genesis?.kind !== 'genesis' || configHash === undefined) return undefined;
  const { sha256, chainId, gasLimit, effective } = genesis;
  const compressed = configMap!.binaryData?.[COMPRESSED_GENESIS_KEY] !== undefined;
  const { name, uid } = configMap!.metadata;
  return { configMap: name, uid, sha256, configHash, chainId, gasLimit, compressed, effective };
}

/** Names the validators of block 0, as `organization/node`. Empty if the genesis ConfigMap does not record them. */
export function readGenesisValidators(configMap: ConfigMap | undefined): string[] {
  return Object.keys(Object(parseJson(configMap?.data?.['validators.json'] ?? '{}')));
}

export function readDirectory(configMap: ConfigMap | undefined): MemberDirectory | undefined {
  const text = configMap?.data?.[MEMBERS_KEY];
  return text === undefined ? undefined : parseDirectory(text);
}

/**
 * Lists the gateways of an organization's nodes, which fail over to each other. A suspended node with Tessera stays
 * listed: without it, the others would conclude that the organization has no private state and respond from the public
 * state.
 */
export function gatewaysOf(nodes: readonly QuorumNode[], organization: string, namespace: string): OtherGateway[] {
  return nodes
    .filter(({ metadata, spec }) => spec.organization === organization && metadata.namespace === namespace)
    .filter(({ metadata, spec }) => !metadata.deletionTimestamp && (!spec.suspend || spec.tesseraRef))
    .map(({ metadata, spec }) => ({
      name: metadata.name,
      url: `https://${metadata.name}.${namespace}.svc:${ports.gateway}`,
      ...(spec.tesseraRef ? { tessera: spec.tesseraRef.name } : {}),
    }));
}
