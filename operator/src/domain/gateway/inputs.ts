/** Reads what a gateway is configured from: member directory, genesis, issuer keys and other gateways. */

import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { audience, ports } from '@quorum-operator/common/base/names.ts';
import type { OtherDoor } from '@quorum-operator/common/contracts/door-config.ts';
import type { EffectiveConfiguration } from '@quorum-operator/common/ethereum/effective-configuration.ts';
import { COMPRESSED_GENESIS_KEY, storedGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { parseImportedGenesis } from '@quorum-operator/common/ethereum/import.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import { MEMBERS_KEY, type MemberDirectory, parseDirectory } from '../directory/directory.ts';
import { type JwksReading, readJwks } from './jwks.ts';

export interface GenesisReading {
  /** ConfigMap that holds it. */
  readonly configMap?: string | undefined;
  /** UID of that ConfigMap. */
  readonly uid?: string | undefined;
  /** SHA-256 of the text of genesis.json, hex. */
  readonly sha256: string;
  readonly configHash: string;
  readonly chainId: number;
  /** Decimal string. */
  readonly gasLimit: string;
  /** The ConfigMap holds it compressed. */
  readonly compressed?: boolean | undefined;
  readonly effective?: EffectiveConfiguration | undefined;
}

/** One token issuer with the keys that were found for it. */
export interface IssuerReading {
  readonly issuer: string;
  readonly audience: string;
  /** Field that names the issuer, for messages. */
  readonly field: string;
  readonly keys: JwksReading;
}

type GatherDeps = Pick<ControllerDeps, 'client' | 'informers' | 'config'>;

/** The genesis as the Consortium's controller stored it. */
export function readGenesis(configMap: KubeObject | undefined): GenesisReading | undefined {
  const text = storedGenesis(configMap);
  const configHash: unknown = configMap?.data?.configHash;
  const genesis = text === undefined ? undefined : parseImportedGenesis(text);
  if (genesis?.kind !== 'genesis' || typeof configHash !== 'string') return undefined;
  const { sha256, chainId, gasLimit, effective } = genesis;
  const compressed = configMap!.binaryData?.[COMPRESSED_GENESIS_KEY] !== undefined;
  const { name, uid } = configMap!.metadata;
  return { configMap: name, uid, sha256, configHash, chainId, gasLimit, compressed, effective };
}

/** The member directory as the Consortium's controller delivered it. */
export function readDirectory(configMap: KubeObject | undefined): MemberDirectory | undefined {
  const text: unknown = configMap?.data?.[MEMBERS_KEY];
  return typeof text === 'string' ? parseDirectory(text) : undefined;
}

type IssuerSpec = QuorumNode['spec']['rpc']['issuers'][number];

/** Issuers with their keys; of two with one name the first counts. */
export function readJwksOf(
  deps: Pick<GatherDeps, 'client'>,
  of: { readonly namespace: string; readonly consortium: string; readonly organization: string },
  wanted: readonly { readonly spec: IssuerSpec; readonly field: string }[],
): Promise<IssuerReading[]> {
  const first = wanted.filter(
    ({ spec }, index) => wanted.findIndex((other) => other.spec.issuer === spec.issuer) === index,
  );
  const configMaps = new Map<string, Promise<KubeObject | undefined>>();
  const read = (name: string) => {
    const known = configMaps.get(name) ?? deps.client.get(CONFIGMAPS, { namespace: of.namespace, name });
    configMaps.set(name, known);
    return known;
  };
  return Promise.all(
    first.map(async ({ spec, field }) => ({
      issuer: spec.issuer,
      audience: spec.audience ?? audience(of.consortium, of.organization),
      field,
      keys: await readKeys(spec, read),
    })),
  );
}

async function readKeys(
  spec: IssuerSpec,
  read: (name: string) => Promise<KubeObject | undefined>,
): Promise<JwksReading> {
  const reference = spec.jwksConfigMapRef;
  if (!reference) return readJwks(spec.jwks ?? '', 'The field jwks');
  const source = `ConfigMap ${reference.name}, key ${reference.key}`;
  const text: unknown = (await read(reference.name))?.data?.[reference.key];
  return typeof text === 'string' ? readJwks(text, source) : { kind: 'missing', source };
}

/**
 * Gateways of an organization's nodes, which stand in for each other. A suspended node with Tessera stays listed: without it, the others
 * would conclude that the organization has no private state and answer from the public one.
 */
export function doorsOf(nodes: readonly QuorumNode[], organization: string, namespace: string): OtherDoor[] {
  return nodes
    .filter(({ metadata, spec }) => spec.organization === organization && metadata.namespace === namespace)
    .filter(({ metadata, spec }) => !metadata.deletionTimestamp && (!spec.suspend || spec.tesseraRef))
    .map(({ metadata, spec }) => ({
      name: metadata.name,
      url: `https://${metadata.name}.${namespace}.svc:${ports.door}`,
      ...(spec.tesseraRef ? { tessera: spec.tesseraRef.name } : {}),
    }));
}
