import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';

export function pinSecretName(signer: HsmSigner): string {
  return signer.spec.token.pinSecretRef?.name ?? objectNames.pin(signer.metadata.name);
}

export function tokenLabel(signer: HsmSigner): string {
  return signer.spec.token.label ?? signer.metadata.name.slice(0, 32);
}

/** PKCS#11 limits labels to 32 bytes, so the account token's label is truncated to make room for the suffix. */
export function serviceTokenLabel(signer: HsmSigner): string {
  return signer.spec.token.service.label ?? `${tokenLabel(signer).slice(0, 24)}-service`;
}
