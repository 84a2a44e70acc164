import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { type SealedKey, sealKey } from '@quorum-operator/common/formats/sealed-key.ts';
import type { Ca } from '@quorum-operator/common/formats/x509.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { secretData } from '../pki/secrets.ts';
import { manifest } from '../workload/children/manifest.ts';
import { baseSecretName, KEY_LABEL, ROTATED_FOR_ANNOTATION } from './key-names.ts';
import type { TesseraKey } from './keys.ts';
import { type TesseraIdentity, type TesseraParent, tesseraLabels } from './parent.ts';

export interface KeySecretOptions {
  readonly secretName: string;
  readonly name: string;
  readonly lineage: string;
  /** Value of the rotation annotation that requested this key. */
  readonly request?: string | undefined;
}

/** Key Secrets are immutable and have no owner unless `deletionPolicy` is Delete, because old payloads need them. */
function keySecretOf(parent: TesseraIdentity, options: KeySecretOptions, texts: Record<string, string>): Secret {
  const { secretName: name, lineage, request } = options;
  return manifest(
    {
      kind: 'Secret',
      name,
      namespace: parent.namespace,
      labels: { ...tesseraLabels(parent), [KEY_LABEL]: lineage },
      annotations: { ...NO_PRUNE_MARKS, ...(request === undefined ? {} : { [ROTATED_FOR_ANNOTATION]: request }) },
    },
    { type: 'Opaque', immutable: true, data: secretData(texts) },
  );
}

/** Holds an unencrypted generated key (Development only). */
export function keySecret(parent: TesseraParent, options: KeySecretOptions, key: TesseraKey): Secret {
  const privateKey = key.privateKey.toString('base64');
  return keySecretOf(parent, options, { privateKey, publicKey: key.publicKey });
}

/**
 * Builds the Secret for a sealed key, stored as `<key name>.json` (see `SealedKey`). It is created once.
 * @param sealingKey public sealing key of the organization's service token, in PEM format
 */
export function sealedKeySecret(
  parent: TesseraIdentity,
  options: KeySecretOptions,
  key: TesseraKey,
  sealingKey: string,
): Secret {
  const { organization, name: tesseraNode } = parent;
  const owner = { organization, tesseraNode, name: options.name, publicKey: key.publicKey };
  const sealed: SealedKey = sealKey(owner, key.privateKey, sealingKey);
  return keySecretOf(parent, options, { [`${options.name}.json`]: JSON.stringify(sealed) });
}

export const databasePasswordName = (name: string) => `${name}-database`;

/** Lists the Secrets of a TesseraNode's keys and embedded database. Some may not exist. */
export function tesseraSecrets({ metadata, spec, status }: TesseraNode): string[] {
  return [
    ...spec.keys.flatMap((key) => baseSecretName(metadata.name, key) ?? []),
    ...(status?.keys ?? []).flatMap(({ secretName }) => secretName ?? []),
    ...(spec.database.embedded ? [databasePasswordName(metadata.name)] : []),
  ];
}

/** Created once. Like the embedded database's volume, it outlives the TesseraNode. */
export function databasePasswordSecret(parent: TesseraParent, password: string): Secret {
  return manifest(
    {
      kind: 'Secret',
      name: databasePasswordName(parent.name),
      namespace: parent.namespace,
      labels: tesseraLabels(parent),
      annotations: NO_PRUNE_MARKS,
    },
    { type: 'Opaque', data: secretData({ password }) },
  );
}

export const nodesCaName = (name: string) => `${name}-nodes-ca`;

/**
 * Builds the Secret of the CA that issues client certificates only to the organization's GoQuorum nodes.
 *
 * Tessera's Q2T port trusts only this CA, because Tessera does not check names and the organization's CA also signs for
 * databases, signers and other Tesseras. The type is not kubernetes.io/tls, because no workload presents this
 * certificate.
 */
export function nodesCaSecret(parent: TesseraParent, ca: Ca): Secret {
  const { namespace, owner } = parent;
  return manifest(
    { kind: 'Secret', name: nodesCaName(parent.name), namespace, labels: tesseraLabels(parent), owner },
    { type: 'Opaque', data: secretData({ 'tls.crt': ca.certificatePem, 'tls.key': ca.keyPem }) },
  );
}
