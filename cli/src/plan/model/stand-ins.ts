/**
 * Stand-ins for the keys, certificates and addresses that a plan cannot read. Each depends only on a name, so it is the
 * same before and after a change, and cannot be the cause of a difference.
 */
import { generateKeyPairSync, hash } from 'node:crypto';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { TokenFile, TokenKey } from '@quorum-operator/common/contracts/token-file.ts';
import { identityOfPublicKey, type NodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import type { Service } from '@quorum-operator/common/kube/manifests.ts';
import { keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import { generationOf } from '@quorum-operator/operator/domain/tessera/key-names.ts';

type RecordedKey = NonNullable<NonNullable<TesseraNode['status']>['keys']>[number];

/** Stands for the address of an account whose key has not been generated, or not been read. */
export const UNKNOWN_ADDRESS_PREFIX = '0x00000000000000000000';

export function standInIdentity({ metadata, status }: Pick<QuorumNode, 'metadata' | 'status'>): NodeIdentity {
  const identity = identityOfPublicKey(hash('sha512', `${metadata.namespace}/${metadata.name}`));
  return { ...identity, address: status?.address?.toLowerCase() ?? identity.address };
}

export function standInCertificate(name: string): string {
  return `-----BEGIN CERTIFICATE-----\n${hash('sha256', name, 'base64')}\n-----END CERTIFICATE-----\n`;
}

/** The builder of Tessera's configuration parses the key of a database client. */
export const STAND_IN_KEY: string = generateKeyPairSync('ed25519')
  .privateKey.export({ format: 'pem', type: 'pkcs8' })
  .toString();

/** The external Service of a node or Tessera, with the address that the cluster would assign. */
export function standInService(resource: QuorumNode | TesseraNode): Service {
  const digest = hash('sha256', keyString(keyOf(resource)), 'buffer');
  const ip = `10.${digest[0]}.${digest[1]}.${digest[2]}`;
  const spec = {
    type: resource.spec.exposure?.type,
    clusterIP: ip,
    ports: [{ port: 1, nodePort: digest.readUInt16BE(3) }],
  };
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: keyOf(resource),
    spec,
    status: { loadBalancer: { ingress: [{ ip }] } },
  } as Service;
}

/** Lists the keys that a Tessera has once it serves with its spec: the recorded ones that remain, and new ones. */
export function assumedKeys(tessera: TesseraNode): RecordedKey[] {
  return tessera.spec.keys.flatMap(({ name, vault }) => {
    const recorded = (tessera.status?.keys ?? []).filter((key) => generationOf(key.name).lineage === name);
    if (recorded.length > 0 && !vault) return recorded;
    return { name, publicKey: vault?.publicKey ?? standInPublicKey(tessera, name) } as RecordedKey;
  });
}

export function standInPublicKey(tessera: TesseraNode, name: string): string {
  return hash('sha256', `${keyString(keyOf(tessera))}/${name}`, 'base64');
}

/** The token that the signer has once its Job has found or generated every key of the spec. */
export function assumedToken(signer: HsmSigner): TokenFile {
  const { spec, status } = signer;
  const keyOfName = (name: string, imported?: string): TokenKey => {
    const known = status?.accounts?.find((account) => account.name === name)?.address;
    const address = known ?? imported ?? UNKNOWN_ADDRESS_PREFIX + hash('sha256', name).slice(0, 20);
    return { name, address, id: name } as TokenKey;
  };
  const { replacements } = spec.token;
  return {
    version: 1,
    label: 'account',
    serial: 'account',
    keys: spec.keys.map(({ name, imported }) => keyOfName(name, imported?.address)),
    service: { label: 'service', serial: 'service', keys: [keyOfName('')] },
    ...(replacements?.length && {
      replacement: { declared: replacements, earlierSerials: [], accountProof: 'Signature' },
    }),
  } as TokenFile;
}
