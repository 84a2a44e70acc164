/** A token locks after a few wrong PINs, so only a change of the PINs themselves may run a refused Job again. */

import { randomBytes } from 'node:crypto';
import type { Job, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { secretData, secretText } from '../../domain/pki/secrets.ts';
import { type ContentVersion, contentVersion } from '../../domain/workload/children/content-version.ts';
import { manifest } from '../../domain/workload/children/manifest.ts';
import { PIN_RECORD_ANNOTATION } from './observation.ts';
import { type SignerParent, signerLabels } from './parent.ts';
import { PIN_KEYS } from './readings.ts';

/** Admission keeps client pods from mounting a Secret whose name ends in -keys. */
export const pinVersionKeyName = (signer: string): string => `${signer}-pin-version-keys`;

/** Builds the Secret that keys the token Job's record of its PINs. No pod mounts it, and it is deleted with the Job. */
export function pinVersionKeySecret(parent: SignerParent): Secret {
  const { namespace, owner } = parent;
  const labels = signerLabels(parent, 'signer-token');
  return manifest(
    { kind: 'Secret', name: pinVersionKeyName(parent.name), namespace, labels, owner },
    { type: 'Opaque', data: secretData({ key: randomBytes(32).toString('base64url') }) },
  );
}

/** @param job keeps its version for as long as the Secret has the PINs with which it was created */
export function pinVersion(pins: Secret, versionKey: Secret | undefined, job?: Job): ContentVersion {
  const content = JSON.stringify(PIN_KEYS.map((key) => secretText(pins, key)?.trim() ?? ''));
  const previous = job?.metadata.annotations?.[PIN_RECORD_ANNOTATION];
  const { resourceVersion = '' } = pins.metadata;
  return contentVersion({ content, resourceVersion }, secretText(versionKey, 'key'), previous);
}
