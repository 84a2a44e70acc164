/** Access to accounts that no policy names. See docs/adr/0085-policies-close-what-they-do-not-name.md. */
import type { HsmSigner } from '../api/hsm-signer.ts';
import { GROUP } from '../base/names.ts';

export type PolicyDefault = 'Allow' | 'Deny';

interface Rules {
  readonly policies: readonly { readonly accounts: Iterable<string> }[];
  readonly policyDefault?: PolicyDefault | undefined;
}

export const effectiveDefault = ({ policies, policyDefault }: Rules): PolicyDefault =>
  policyDefault ?? (policies.length === 0 ? 'Allow' : 'Deny');

/** Every user can sign anything with an `open` account, and no user can sign with a `closed` one. */
export function accountAccess(rules: Rules, name: string): 'named' | 'open' | 'closed' {
  if (rules.policies.some(({ accounts }) => [...accounts].some((each) => each === '*' || each === name)))
    return 'named';
  return effectiveDefault(rules) === 'Allow' ? 'open' : 'closed';
}

export const closedAccounts = (rules: Rules, names: readonly string[]): string[] =>
  names.filter((name) => accountAccess(rules, name) === 'closed');

/**
 * Annotation with the value `Allow`, which says that a user wrote `spec.policyDefault: Allow`. The CRD once had that
 * default, so the API server has stored it in HsmSigners whose manifests lack it.
 */
export const CONFIRM_POLICY_DEFAULT = `${GROUP}/confirm-policy-default`;

export const hasConfirmedAllow = ({ metadata }: Pick<HsmSigner, 'metadata'>): boolean =>
  metadata.annotations?.[CONFIRM_POLICY_DEFAULT] === 'Allow';

export function withoutAllow(signer: HsmSigner): HsmSigner {
  const { policyDefault, ...spec } = signer.spec;
  return policyDefault === 'Allow' ? { ...signer, spec } : signer;
}

/** Returns the HsmSigner without `policyDefault: Allow`, unless the operator has found that a user wrote it. */
export const asWritten = (signer: HsmSigner): HsmSigner =>
  signer.status?.policyDefaultIgnored === false ? signer : withoutAllow(signer);
