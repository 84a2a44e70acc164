import { bundle, stableTrustBundle, trustBundle } from '../../domain/pki/ca.ts';
import type { Observation, ObservedOrganization } from './observation.ts';
import { isPeerBlocked, peerOrganizations } from './observation.ts';

/** PEM bundle that an organization's own pods trust, with the issuing CA first. Undefined while it has no CA. */
export function organizationBundle({ ca, rotation, managed }: ObservedOrganization): string | undefined {
  if (ca.kind !== 'present') return undefined;
  if (managed) return managed.bundle;
  return bundle([rotation ? trustBundle(rotation.state) : ca.value]);
}

/**
 * Returns each peer organization's CA bundle by name. Undefined while one of them is unknown, so that the bundle never
 * shrinks by accident. The order stays the same when a new CA starts issuing, to avoid restarting Tessera.
 */
export function memberBundles(observation: Observation): Map<string, string> | undefined {
  const peers = peerOrganizations(observation);
  const organizations = observation.organizations.filter(({ name }) => peers.has(name));
  if (isPeerBlocked(observation) || organizations.some(({ ca }) => ca.kind !== 'present')) return undefined;
  const pems = observation.consortium.spec.organizations
    .filter(({ name }) => peers.has(name))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, remote }): [string, string] => {
      const hosted = organizations.find((organization) => organization.name === name);
      if (!hosted) return [name, remote?.caBundle ?? ''];
      return [name, hosted.rotation ? stableTrustBundle(hosted.rotation.state) : (organizationBundle(hosted) ?? '')];
    });
  return new Map(pems);
}
