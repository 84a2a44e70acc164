import { AGE, type Control, type Verdict } from '../control.ts';
import type { Seen, TesseraSeen } from '../observations.ts';
import { attestation, seenAndAttested } from './attestations.ts';
import { tesseraVaultIsolated } from './tessera-vault-isolated.ts';

/** Probes whether the vault is reachable. Its administrators' access needs an attestation. */
export const tesseraAllowlistMfa: Control = {
  id: 'tessera.allowlist-mfa',
  sentence: 'Access to the secret storage requires an allowed address and multi-factor authentication.',
  enforcedBy: 'A policy restricts the source address ranges. Multi-factor authentication needs an attestation.',
  maxAgeSeconds: AGE.ingressProbe,
  restsOnPolicies: true,
  verify: { TesseraNode: verify },
};

function verify(tessera: TesseraSeen, seen: Seen): Verdict {
  const isolated = tesseraVaultIsolated.verify.TesseraNode!(tessera, seen)!;
  if (isolated.verdict === 'Fail') return isolated;
  const asks = 'that administrators of the secret storage use MFA, from allowed addresses';
  return seenAndAttested(isolated, attestation(seen, 'tessera.allowlist-mfa', tessera.organization, asks));
}
