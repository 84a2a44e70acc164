import { randomBytes } from 'node:crypto';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { secretData, secretText } from '../../domain/pki/secrets.ts';
import { type Finding, reasons } from '../../domain/reasons/hsm-signer.ts';
import { manifest } from '../../domain/workload/children/manifest.ts';
import type { SignerObservation } from './observation.ts';
import { type SignerParent, signerChild } from './parent.ts';

type PasswordReading = NonNullable<SignerObservation['databasePassword']>;

export function readPassword(secret: Secret | undefined, key: string): PasswordReading {
  if (!secret) return 'noSecret';
  return secretText(secret, key)?.trim() ? 'present' : 'noKey';
}

/** A missing password blocks nothing: the volume is optional, so pods start and connect once it exists. */
export function databasePasswordProvided({ signer, databasePassword }: SignerObservation): Finding | undefined {
  const reference = signer.spec.database.postgres?.passwordSecretRef;
  if (!reference || databasePassword === 'present') return undefined;
  const problem = databasePassword === 'noKey' ? `has no value for key ${reference.key}` : 'does not exist';
  return {
    kind: 'waiting',
    reason: reasons.DatabaseCredentialsNotFound,
    message: `Secret ${reference.name}, named by spec.database.postgres.passwordSecretRef, ${problem}. Store the database password in its key ${reference.key}.`,
    blocks: 'nothing',
  };
}

/**
 * Builds the Secret that keys the fingerprints of PINs and wrong passwords, which gateways store in the database. With
 * a client certificate, its private key serves instead. The database password cannot, because the database
 * administrator may know it. Losing this Secret loses only the fingerprints.
 */
export function fingerprintKeySecret(parent: SignerParent): Secret {
  return manifest(
    { kind: 'Secret', name: objectNames.fingerprintKey(parent.name), ...signerChild(parent, 'postgres') },
    { type: 'Opaque', data: secretData({ key: randomBytes(32).toString('base64url') }) },
  );
}
