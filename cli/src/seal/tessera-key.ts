import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { type TesseraNode, tesseraKeyName } from '@quorum-operator/common/api/tessera-node.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { baseSecretName } from '@quorum-operator/operator/domain/tessera/key-names.ts';
import type { TesseraKey } from '@quorum-operator/operator/domain/tessera/keys.ts';
import { sealedKeySecret } from '@quorum-operator/operator/domain/tessera/secrets.ts';

export interface SealTarget {
  /** Name of the TesseraNode. */
  readonly name: string;
  readonly namespace: string;
  /** Name of the entry in spec.keys. */
  readonly keyName: string;
  readonly signer: HsmSigner;
  /** Absent until the TesseraNode is created. */
  readonly tessera?: TesseraNode | undefined;
}

/**
 * Builds the Secret that the operator would have created if it had generated this key.
 * @throws Error when the TesseraNode could not use the Secret
 */
export function sealTesseraKey(target: SealTarget, key: TesseraKey): Secret {
  const { name, namespace, keyName, signer, tessera } = target;
  const { organization, consortiumRef } = signer.spec;
  const signerRef = { name: signer.metadata.name };
  if (!tesseraKeyName.safeParse(keyName).success)
    throw new Error(`--key ${keyName}: use a short DNS label that does not end in -g and a number`);
  const { sealingKey, sealingKeyProblem } = signer.status?.service ?? {};
  if (!sealingKey) {
    const cause = sealingKeyProblem ?? 'wait until status.service.sealingKey is set';
    throw new Error(`HsmSigner ${signerRef.name} has no sealing key yet: ${cause}`);
  }
  if (tessera && tessera.spec.organization !== organization) {
    throw new Error(
      `HsmSigner ${signerRef.name} belongs to organization ${organization}. Use a signer of ${tessera.spec.organization}`,
    );
  }
  const used = tessera?.status?.keys?.find((one) => one.name === keyName)?.publicKey ?? key.publicKey;
  if (used !== key.publicKey) {
    throw new Error(
      `key ${keyName} of TesseraNode ${name} already exists with public key ${used}. Choose another name with --key, create the Secret, then add that name to spec.keys`,
    );
  }
  const declared = tessera?.spec.keys.find((one) => one.name === keyName)?.hsmSealed;
  if (declared && declared.signerRef.name !== signerRef.name)
    throw new Error(
      `key ${keyName} of TesseraNode ${name} refers to a different HsmSigner. Use --signer ${declared.signerRef.name}`,
    );
  const secretName = baseSecretName(name, { name: keyName, hsmSealed: declared ?? { signerRef } })!;
  const identity = { name, namespace, organization, consortium: consortiumRef.name };
  return sealedKeySecret(identity, { secretName, name: keyName, lineage: keyName }, key, sealingKey);
}
