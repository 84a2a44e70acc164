import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import { type SealedKey, sealKey } from '@quorum-operator/common/formats/sealed-key.ts';
import type { Authority } from '@quorum-operator/common/formats/x509.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { base64Values, manifest } from '../workload/manifest.ts';
import { frameLabels, type TesseraFrame, type TesseraIdentity } from './frame.ts';
import { KEY_LABEL, ROTATED_FOR_ANNOTATION } from './key-names.ts';
import type { TesseraKey } from './keys.ts';

export interface KeySecretOptions {
  readonly secretName: string;
  /** Name of the key, and of its entry in spec.keys. */
  readonly name: string;
  readonly lineage: string;
  /** The request that it answers. */
  readonly request?: string | undefined;
}

/** Secrets of keys are immutable, and owned by nobody, because old payloads can be read with them alone. */
function keySecretOf(frame: TesseraIdentity, options: KeySecretOptions, texts: Record<string, string>): KubeObject {
  const { secretName: name, lineage, request } = options;
  return manifest(
    {
      apiVersion: 'v1',
      kind: 'Secret',
      name,
      namespace: frame.namespace,
      labels: { ...frameLabels(frame), [KEY_LABEL]: lineage },
      annotations: { ...NO_PRUNE_MARKS, ...(request === undefined ? {} : { [ROTATED_FOR_ANNOTATION]: request }) },
    },
    { type: 'Opaque', immutable: true, data: base64Values(texts) },
  );
}

/** Secret of a generated key in the clear, for Development. Created once. */
export function keySecret(frame: TesseraFrame, options: KeySecretOptions, key: TesseraKey): KubeObject {
  const privateKey = key.privateKey.toString('base64');
  return keySecretOf(frame, options, { privateKey, publicKey: key.publicKey });
}

/**
 * Secret of a key as ciphertext: `<key name>.json`, see SealedKey. Created once.
 * @param sealingKey PEM of the public key of the organization's service token
 */
export function sealedKeySecret(
  frame: TesseraIdentity,
  options: KeySecretOptions,
  key: TesseraKey,
  sealingKey: string,
): KubeObject {
  const { organization, name: tesseraNode } = frame;
  const owner = { organization, tesseraNode, name: options.name, publicKey: key.publicKey };
  const sealed: SealedKey = sealKey(owner, key.privateKey, sealingKey);
  return keySecretOf(frame, options, { [`${options.name}.json`]: JSON.stringify(sealed) });
}

export const databasePasswordName = (name: string) => `${name}-database`;

/** Password of the embedded database. Created once; it belongs to the volume, and stays with it. */
export function databasePasswordSecret(frame: TesseraFrame, password: string): KubeObject {
  return manifest(
    {
      apiVersion: 'v1',
      kind: 'Secret',
      name: databasePasswordName(frame.name),
      namespace: frame.namespace,
      labels: frameLabels(frame),
      annotations: NO_PRUNE_MARKS,
    },
    { type: 'Opaque', data: base64Values({ password }) },
  );
}

export const nodesAuthorityName = (name: string) => `${name}-nodes-ca`;

/**
 * The authority that issues the client certificates of the organization's own GoQuorum nodes, and nothing else. Tessera's port for
 * nodes trusts it alone: the organization's authority vouches for databases, signers and other managers as well, and Tessera
 * compares no names. Its type is no kubernetes.io/tls, since it is no certificate that somebody shows.
 */
export function nodesAuthoritySecret(frame: TesseraFrame, authority: Authority): KubeObject {
  const { namespace, owner } = frame;
  return manifest(
    {
      apiVersion: 'v1',
      kind: 'Secret',
      name: nodesAuthorityName(frame.name),
      namespace,
      labels: frameLabels(frame),
      owner,
    },
    { type: 'Opaque', data: base64Values({ 'tls.crt': authority.certificatePem, 'tls.key': authority.keyPem }) },
  );
}
