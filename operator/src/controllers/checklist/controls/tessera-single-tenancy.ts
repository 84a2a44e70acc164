import { type Control, fail, listed, MAX_AGE, pass, pending, type Verdict } from '../control.ts';
import type { Observations } from '../observations.ts';
import { unknownIfSilent } from '../silence.ts';
import { isTransient, podsOf } from '../transient.ts';
import { attestation, observedAndAttested } from './attestations.ts';
import { keysArePrivate } from './key-access.ts';
import { readAll } from './lookups.ts';
import { tokensOf } from './signers.ts';
import {
  certificateLogins,
  formatOwners,
  isShared,
  keysAndDatabases,
  secretStores,
  type TenantResource,
  withOwners,
} from './tenant-resources.ts';

export const tesseraSingleTenancy: Control = {
  id: 'tessera.single-tenancy',
  sentence: 'The secret storage has a single tenant.',
  enforcedBy:
    'Organizations do not share a Tessera, vault path, token, key, CA, database, or a backup recipient or role. A database server that trusts the CAs of several organizations needs an attestation. Admission keeps applications from referenced Secrets and claims. No binding may open the keys to everyone or to another organization.',
  notObserved:
    "Permissions inside a vault, HSM, database server or bucket. Shared access keys of a bucket. One server under two names. Other consortia and applications. Access to Secrets by named users and groups, by the organization's or the platform's ServiceAccounts, or through impersonation or cloud IAM. Copies of Secrets and volumes. Workloads that have no pod now.",
  maxAgeSeconds: MAX_AGE.observation,
  verify: { Consortium: (_, observed) => verify(observed), Organization: keysArePrivate },
};

function verify(observed: Observations): Verdict {
  const status = readAll([...observed.tesseras, ...observed.nodes].flatMap(podsOf), ({ pod }) => pod, 'the pods');
  if (!status.known) return status.verdict;
  const credentials = vaultCredentials(observed);
  const resources = withOwners([...secretStores(observed), ...(credentials.known ? credentials.value : [])]);
  const shared = [...resources, ...withOwners(keysAndDatabases(observed))].filter(isShared);
  const evidence = listed((shared.length > 0 ? shared : resources).map(formatOwners));
  if (shared.length > 0) {
    return fail(
      `organizations share ${listed(shared.map(({ what }) => what))}`,
      'Give each organization its own. Rotate any key that another organization has held. Keep the old key, because earlier payloads are unreadable without it.',
      evidence,
      status.at,
    );
  }
  if (!credentials.known) return credentials.verdict;
  const silent = observed.signers.filter(({ gateways }) =>
    gateways.some((gateway) => !isTransient(gateway) && !tokensOf(gateway).token),
  );
  if (silent.length > 0)
    return unknownIfSilent(
      silent.flatMap(({ gateways }) => gateways),
      pending(
        'a gateway does not report its token',
        'Check why its sidecar returns no evidence.',
        listed(silent.map(({ name }) => name)),
        status.at,
      ),
    );
  const separate = pass(
    'no vault path, credential or token is shared by two organizations',
    evidence || 'no vault or token is in use',
    status.at,
    ...credentials.at,
  );
  const servers = withOwners(certificateLogins(observed)).filter(isShared);
  if (servers.length === 0) return separate;
  const claim = `that ${listed(servers.map(({ what }) => what))} refuses one organization's certificates for another's roles`;
  const verdict = attestation(observed, tesseraSingleTenancy.id, '', claim);
  const remedy = verdict.remedy && { remedy: `${verdict.remedy} Or give each organization its own server.` };
  return observedAndAttested({ ...separate, evidence: listed(servers.map(formatOwners)) }, { ...verdict, ...remedy });
}

function vaultCredentials({ tesseras }: Observations) {
  const users = tesseras.filter(({ declared }) => declared.spec.keys.some(({ vault }) => vault !== undefined));
  if (users.length === 0) return { known: true as const, at: [], value: [] };
  const all = readAll(users, (tessera) => tessera.credentials, 'the vault credentials');
  if (!all.known) return all;
  const value = all.value.flatMap(({ of: { organization }, value: own }) =>
    own.map(({ what, fingerprint }): TenantResource => ({ id: fingerprint, what, organization })),
  );
  return { known: true as const, at: [all.at], value };
}
