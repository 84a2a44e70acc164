import { type Control, MAX_AGE, type Verdict, worstOf } from '../control.ts';
import type { Observations, OrganizationObservation } from '../observations.ts';
import { backedUp, sourceOf, tokenBackedUp } from './backups.ts';
import { nodesOfOrganization } from './lookups.ts';

export const userKeyBackup: Control = {
  id: 'user.key-backup',
  sentence: 'Encrypted private keys are backed up.',
  enforcedBy:
    "A scheduled QuorumBackup encrypts the node keys and each signer's token and database. Keys in an HSM need the attestation of hsm.redundancy.",
  notObserved:
    "Whether the destination survives the cluster, and whether anyone still has a recipient's identity. The HSM's own backup. Accounts and users added since the last backup. Keys that applications hold.",
  maxAgeSeconds: MAX_AGE.store,
  verify: { Organization: verify },
};

/** Restoring an account takes its token, and the signer's database, which holds each user's encrypted PIN. */
function verify(organization: OrganizationObservation, observed: Observations): Verdict {
  const signers = observed.signers.filter((signer) => signer.organization === organization.name);
  // A signer has no database to back up until a gateway uses it.
  const inUse = signers.filter(
    ({ gateways, declared }) => gateways.length > 0 || declared.spec.placement === 'Deployment',
  );
  const nodes = nodesOfOrganization(observed, organization.name);
  const isTenant = nodes.length === 0 && signers.length > 0;
  return worstOf(
    backedUp(organization, isTenant ? 'SignerToken' : 'NodeKeys', nodes.map(sourceOf)),
    ...signers.map((signer) => tokenBackedUp(organization, signer, observed)),
    ...inUse.map((signer) => backedUp(organization, 'SignerDatabase', [sourceOf(signer)])),
  );
}
