import type { BackupContent } from '@quorum-operator/common/api/backup.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { organizationOf, tesseraNamespaceOf } from '@quorum-operator/common/api/membership.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { databaseRecordName } from '../../domain/retention/database-record.ts';
import type { BackupObservation } from './observation.ts';

type Members = Pick<BackupObservation, 'backup' | 'consortium' | 'nodes' | 'leaving' | 'tesseras' | 'signers'> & {
  /** Resources that were rejected before their first start. A missing Secret of theirs does not block the backup. */
  readonly invalid?: readonly (QuorumNode | TesseraNode | HsmSigner)[];
};

export interface BackupSource {
  readonly content: BackupContent;
  readonly kind: 'Secret' | 'ConfigMap';
  readonly name: string;
  readonly optional?: boolean;
}

export function includesContent({ spec }: BackupObservation['backup'], content: BackupContent): boolean {
  return spec.contents?.includes(content) ?? true;
}

/** Names of objects created by key rotation and transitions, which are not in any spec. */
export interface GeneratedObjectNames {
  readonly tesseraKeys: readonly string[];
  readonly genesis: readonly string[];
}

export function isTransitionGenesis(consortium: string, name: string): boolean {
  const prefix = `${objectNames.genesis(consortium)}-`;
  return name.startsWith(prefix) && /^[0-9a-f]{12}$/.test(name.slice(prefix.length));
}

/** Lists the Secrets and ConfigMaps to back up. The Job mounts these and can read no others. */
export function backupSources(members: Members, generated: GeneratedObjectNames): BackupSource[] {
  const { backup, nodes, leaving = [], tesseras, signers, invalid = [] } = members;
  const consortium = backup.spec.consortiumRef.name;
  const absent = expectedAbsent(members);
  const all: BackupSource[] = [
    { content: 'Genesis', kind: 'ConfigMap', name: objectNames.genesis(consortium), optional: absent.genesis },
    { content: 'Genesis', kind: 'ConfigMap', name: objectNames.members(consortium), optional: true },
    { content: 'Authority', kind: 'Secret', name: objectNames.organizationCa, optional: absent.ca },
    ...nodes.map(nodeKey),
    // The key of a validator that was just voted out may already be deleted.
    ...leaving.map((node): BackupSource => ({ ...nodeKey(node), optional: true })),
    ...tesseras.flatMap(tesseraSecrets),
    ...tesseras.flatMap(identityRecord),
    ...generated.tesseraKeys.map((name): BackupSource => ({ content: 'TesseraKeys', kind: 'Secret', name })),
    ...generated.genesis.map((name): BackupSource => ({ content: 'Genesis', kind: 'ConfigMap', name })),
    ...signers.flatMap(signerSecrets),
    ...invalid.flatMap(secretsOf).map((source): BackupSource => ({ ...source, optional: true })),
  ];
  const seen = new Set<string>();
  return all.filter(({ content, kind, name }) => {
    const id = `${kind}/${name}`;
    if (!includesContent(backup, content) || seen.has(id)) return false;
    seen.add(id);
    return true;
  });
}

/**
 * Determines which objects are not expected to exist. A dedicated Tessera namespace has no genesis or CA, and an
 * external issuer keeps its own CA key. Contents listed in `spec.contents` are always required.
 */
function expectedAbsent({ backup, consortium }: Members): { genesis: boolean; ca: boolean } {
  if (backup.spec.contents) return { genesis: false, ca: false };
  const tesseraNamespace = tesseraNamespaceOf(consortium, organizationOf(backup, consortium));
  const genesis = backup.metadata.namespace === tesseraNamespace;
  return { genesis, ca: genesis || consortium?.spec.issuerRef !== undefined };
}

export function secretsOf(resource: QuorumNode | TesseraNode | HsmSigner): BackupSource[] {
  if (resource.kind === 'QuorumNode') return [nodeKey(resource)];
  return resource.kind === 'TesseraNode' ? tesseraSecrets(resource) : signerSecrets(resource);
}

function nodeKey({ metadata }: QuorumNode): BackupSource {
  return { content: 'NodeKeys', kind: 'Secret', name: objectNames.nodeKey(metadata.name) };
}

/** Lists a Tessera's Secrets. Sealed keys stay sealed, and keys in a vault are left to the vault's own backup. */
function tesseraSecrets({ metadata, spec }: TesseraNode): BackupSource[] {
  const keys = spec.keys.flatMap((key) => {
    const name =
      key.secretRef?.name ??
      (key.hsmSealed && (key.hsmSealed.secretRef?.name ?? `${metadata.name}-${key.name}-sealed`));
    return name === undefined ? [] : [name];
  });
  // An embedded database cannot be opened without its password, so the two are backed up together.
  const password = {
    content: 'TesseraDatabase',
    kind: 'Secret',
    name: `${metadata.name}-database`,
    optional: true,
  } as const;
  return [
    ...keys.map((name): BackupSource => ({ content: 'TesseraKeys', kind: 'Secret', name })),
    ...(spec.database.embedded ? [password] : []),
  ];
}

/** The identity of a Tessera's database goes with its keys. A record without one would let a restore start empty. */
function identityRecord(tessera: TesseraNode): BackupSource[] {
  if (tessera.status?.database?.id === undefined) return [];
  return [{ content: 'TesseraKeys', kind: 'ConfigMap', name: databaseRecordName(tessera), optional: true }];
}

/**
 * Lists a signer's token and PIN Secrets. The token Secret holds the packed token for SoftHSM, and only key metadata
 * for a hardware HSM.
 */
function signerSecrets({ metadata, spec }: HsmSigner): BackupSource[] {
  const secret = (name: string): BackupSource => ({ content: 'SignerToken', kind: 'Secret', name });
  return [
    secret(objectNames.token(metadata.name)),
    secret(spec.token.pinSecretRef?.name ?? objectNames.pin(metadata.name)),
  ];
}

/** Whether any gateway serves the signer. Until then, the signer has no data to back up. */
export function hasGateway(signer: HsmSigner, { nodes }: Pick<Members, 'nodes'>): boolean {
  return (
    signer.spec.placement === 'Deployment' || nodes.some((node) => node.spec.signerRef?.name === signer.metadata.name)
  );
}
