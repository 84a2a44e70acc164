import type { BackupContent } from '@quorum-operator/common/api/backup.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { organizationOf, tesseraNamespaceOf } from '../../domain/workload/membership.ts';
import type { BackupObservation } from './observation.ts';

type Members = Pick<BackupObservation, 'backup' | 'consortium' | 'nodes' | 'leaving' | 'tesseras' | 'signers'>;

export interface WantedObject {
  readonly content: BackupContent;
  readonly kind: 'Secret' | 'ConfigMap';
  readonly name: string;
  /** Backed up when it is there, and not missed when it is not. */
  readonly optional?: boolean;
}

export function wants({ spec }: BackupObservation['backup'], content: BackupContent): boolean {
  return spec.contents?.includes(content) ?? true;
}

/** Names of what rotation and transitions made besides, by labels and names. */
export interface MadeSince {
  /** Secrets with keys of TesseraNodes of this organization. */
  readonly tesseraKeys: readonly string[];
  /** ConfigMaps with a genesis that transitions made. */
  readonly genesis: readonly string[];
}

/** `<consortium>-genesis-<digest>`. */
export function isLaterGenesis(consortium: string, name: string): boolean {
  const before = `${objectNames.genesis(consortium)}-`;
  return name.startsWith(before) && /^[0-9a-f]{12}$/.test(name.slice(before.length));
}

/** Every Secret and ConfigMap that the backup holds, by name: the Job mounts these, and can read no other. */
export function wantedObjects(members: Members, since: MadeSince): WantedObject[] {
  const { backup, nodes, leaving = [], tesseras, signers } = members;
  const consortium = backup.spec.consortiumRef.name;
  const absent = neverThere(members);
  const all: WantedObject[] = [
    { content: 'Genesis', kind: 'ConfigMap', name: objectNames.genesis(consortium), optional: absent.genesis },
    { content: 'Genesis', kind: 'ConfigMap', name: objectNames.members(consortium), optional: true },
    { content: 'Authority', kind: 'Secret', name: objectNames.organizationCa, optional: absent.authority },
    ...nodes.map(nodeKey),
    // one that was voted out a moment ago may have taken its key along
    ...leaving.map((node): WantedObject => ({ ...nodeKey(node), optional: true })),
    ...tesseras.flatMap(tesseraSecrets),
    ...since.tesseraKeys.map((name): WantedObject => ({ content: 'TesseraKeys', kind: 'Secret', name })),
    ...since.genesis.map((name): WantedObject => ({ content: 'Genesis', kind: 'ConfigMap', name })),
    ...signers.flatMap(signerSecrets),
  ];
  const seen = new Set<string>();
  return all.filter(({ content, kind, name }) => {
    const id = `${kind}/${name}`;
    if (!wants(backup, content) || seen.has(id)) return false;
    seen.add(id);
    return true;
  });
}

/**
 * Transaction managers in a namespace of their own have neither chain nor authority beside them, and the key of an issuer's authority is the
 * issuer's. What `spec.contents` names is missed all the same.
 */
function neverThere({ backup, consortium }: Members): { genesis: boolean; authority: boolean } {
  if (backup.spec.contents) return { genesis: false, authority: false };
  const managers = tesseraNamespaceOf(consortium, organizationOf(backup, consortium));
  const genesis = backup.metadata.namespace === managers;
  return { genesis, authority: genesis || consortium?.spec.issuerRef !== undefined };
}

function nodeKey({ metadata }: QuorumNode): WantedObject {
  return { content: 'NodeKeys', kind: 'Secret', name: objectNames.nodeKey(metadata.name) };
}

/** Keys as they lie in their Secrets: sealed ones stay sealed. A vault has its own backup. */
function tesseraSecrets({ metadata, spec }: TesseraNode): WantedObject[] {
  const keys = spec.keys.flatMap((key) => {
    const name =
      key.secretRef?.name ??
      (key.hsmSealed && (key.hsmSealed.secretRef?.name ?? `${metadata.name}-${key.name}-sealed`));
    return name === undefined ? [] : [name];
  });
  // an embedded database opens with its password alone, so that goes wherever it does
  const password = {
    content: 'TesseraDatabase',
    kind: 'Secret',
    name: `${metadata.name}-database`,
    optional: true,
  } as const;
  return [
    ...keys.map((name): WantedObject => ({ content: 'TesseraKeys', kind: 'Secret', name })),
    ...(spec.database.embedded ? [password] : []),
  ];
}

/** A SoftHSM token, packed and under its PINs; of a device there is nothing to copy but what tells of its keys. */
function signerSecrets({ metadata, spec }: HsmSigner): WantedObject[] {
  const secret = (name: string): WantedObject => ({ content: 'SignerToken', kind: 'Secret', name });
  return [
    secret(objectNames.token(metadata.name)),
    secret(spec.token.pinSecretRef?.name ?? objectNames.pin(metadata.name)),
  ];
}

/** A signer has a database once some door carries it. */
export function hasDoor(signer: HsmSigner, { nodes }: Pick<Members, 'nodes'>): boolean {
  return (
    signer.spec.placement === 'Deployment' || nodes.some((node) => node.spec.signerRef?.name === signer.metadata.name)
  );
}
