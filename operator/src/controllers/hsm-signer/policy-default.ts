/**
 * Tells a `policyDefault: Allow` that a user wrote from one that the CRD's former default has stored. The operator may
 * not edit a spec, so it ignores the stored default and keeps that decision in the status.
 */
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import { CONFIRM_POLICY_DEFAULT, hasConfirmedAllow } from '@quorum-operator/common/policies/access.ts';
import type { ReadDeps } from '../../domain/deps.ts';
import { managersOf } from '../../runtime/managed-fields.ts';

export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

export const IGNORED_ALLOW = `spec.policyDefault: Allow is ignored, because it may be the CRD's former default. Remove the field, or to open unnamed accounts to every user, add the annotation ${CONFIRM_POLICY_DEFAULT}=Allow.`;

/** @param hasToken whether the signer's keys exist */
export async function ignoresAllow({ client }: ReadDeps, signer: HsmSigner, hasToken: boolean): Promise<boolean> {
  if (signer.spec.policyDefault !== 'Allow' || signer.status?.policyDefaultIgnored === false) return false;
  // The cache drops managedFields.
  const live = await client.get(HSMSIGNERS, keyOf(signer));
  if (live?.spec.policyDefault !== 'Allow') return true;
  // A resource that is restored from a copy has no status, but finds its keys.
  const mayBeDefault = live.status?.policyDefaultIgnored ?? (Boolean(live.status?.conditions?.length) || hasToken);
  return mayBeDefault && !hasConfirmedAllow(live) && !isInManifest(live);
}

/** Only an apply records what the user sent. After a create or an update, the field manager also owns the defaults. */
function isInManifest(signer: HsmSigner): boolean {
  const applied = parseJson(signer.metadata.annotations?.[LAST_APPLIED] ?? '') as Partial<HsmSigner> | undefined;
  return (
    applied?.spec?.policyDefault === 'Allow' ||
    managersOf(signer).some(
      ({ operation, fieldsV1 }) => operation === 'Apply' && fieldsV1?.['f:spec']?.['f:policyDefault'],
    )
  );
}
