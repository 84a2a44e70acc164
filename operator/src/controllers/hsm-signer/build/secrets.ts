import { randomBytes } from 'node:crypto';
import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { secretData } from '../../../domain/pki/secrets.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type SignerParent, signerLabels } from '../parent.ts';
import { PIN_KEYS } from '../readings.ts';

/** Generates a 192-bit PIN from characters that every token accepts. */
export function generatePin(): string {
  return randomBytes(24).toString('base64url');
}

/** Created once and never overwritten. Outlives the HsmSigner unless `deletionPolicy` is Delete. */
export function pinSecret(parent: SignerParent, pin: () => string = generatePin): Secret {
  return manifest(
    {
      kind: 'Secret',
      name: objectNames.pin(parent.name),
      namespace: parent.namespace,
      labels: signerLabels(parent, 'signer-token'),
      annotations: NO_PRUNE_MARKS,
      owner: parent.keyOwner,
    },
    { type: 'Opaque', data: secretData(Object.fromEntries(PIN_KEYS.map((key) => [key, pin()]))) },
  );
}

/** Created empty, because the token Job may patch this Secret but cannot create any. */
export function tokenSecret(parent: SignerParent): Secret {
  return manifest(
    {
      kind: 'Secret',
      name: objectNames.token(parent.name),
      namespace: parent.namespace,
      labels: signerLabels(parent, 'signer-token'),
      annotations: NO_PRUNE_MARKS,
      owner: parent.keyOwner,
    },
    { type: 'Opaque' },
  );
}
