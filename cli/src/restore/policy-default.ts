import { readFileSync, writeFileSync } from 'node:fs';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { hasConfirmedAllow, withoutAllow } from '@quorum-operator/common/policies/access.ts';

/**
 * Removes each `policyDefault: Allow` that may be the CRD's former default from an extracted resources.json. Applied
 * from the file, it would count as the user's choice, and open the accounts that no policy names.
 * @returns a note for each changed HsmSigner
 */
export function removeDefaultedAllow(file: string): string[] {
  const list: { items: HsmSigner[] } = { items: [], ...JSON.parse(readFileSync(file, 'utf8')) };
  const defaulted = list.items.filter(
    (item) => item.kind === 'HsmSigner' && item.spec.policyDefault === 'Allow' && !hasConfirmedAllow(item),
  );
  const items = list.items.map((item) => (defaulted.includes(item) ? withoutAllow(item) : item));
  if (defaulted.length > 0) writeFileSync(file, JSON.stringify({ ...list, items }));
  return defaulted.map(
    ({ metadata }) =>
      `HsmSigner ${metadata.name}: policyDefault: Allow was left out of resources.json, because it may be the CRD's former default. Add it if the signer has policies, and every user should use the accounts that they do not name.`,
  );
}
