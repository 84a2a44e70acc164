import { parseJson } from '@quorum-operator/common/base/json.ts';
import { MEMBER_CAS_ANNOTATION } from '../../domain/pki/annotations.ts';
import { bundle, stableTrustBundle, trustBundle } from '../../domain/pki/ca.ts';
import { certificatesOf, shortFingerprint } from '../../domain/pki/inspect.ts';
import type { Observation, ObservedOrganization } from './observation.ts';
import { isPeerBlocked, peerOrganizations, tenantOrganizations } from './observation.ts';

/** PEM bundle that an organization's own pods trust, with the issuing CA first. Undefined while it has no CA. */
export function organizationBundle({ ca, rotation, managed }: ObservedOrganization): string | undefined {
  if (ca.kind !== 'present') return undefined;
  if (managed) return managed.bundle;
  return bundle([rotation ? trustBundle(rotation.state) : ca.value]);
}

/**
 * Returns each peer organization's CA bundle by name. Undefined while one of them is unknown, so that the bundle never
 * shrinks by accident. A tenant keeps its stored bundle instead. The order stays the same when a new CA starts issuing, to avoid restarting Tessera.
 */
export function memberBundles(observation: Observation): Map<string, string> | undefined {
  const peers = peerOrganizations(observation);
  const organizations = observation.organizations.filter(({ name }) => peers.has(name));
  const tenants = tenantOrganizations(observation);
  if (isPeerBlocked(observation) || organizations.some(({ name, ca }) => ca.kind !== 'present' && !tenants.has(name)))
    return undefined;
  const pems = observation.consortium.spec.organizations
    .filter(({ name }) => peers.has(name))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, remote }): [string, string] => {
      const hosted = organizations.find((organization) => organization.name === name);
      if (remote) return [name, remote.caBundle ?? ''];
      if (hosted?.ca.kind !== 'present') return [name, storedBundle(observation, name)];
      return [name, hosted.rotation ? stableTrustBundle(hosted.rotation.state) : (organizationBundle(hosted) ?? '')];
    });
  return new Map(pems);
}

function storedBundle({ storedMembersCa: stored }: Observation, organization: string): string {
  const owners = Object(parseJson(stored?.metadata.annotations?.[MEMBER_CAS_ANNOTATION] ?? '{}'));
  const fingerprints = String(owners[organization]).split('-');
  return bundle(
    certificatesOf(stored?.data?.['ca.crt'] ?? '').filter((pem) => fingerprints.includes(shortFingerprint(pem))),
  );
}
