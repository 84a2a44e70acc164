import { bundle, stableTrustBundle, trustBundle } from '../../domain/pki/ca.ts';
import type { Observation, ObservedOrganization } from './observation.ts';

/** PEM bundle that an organization's own pods trust, with the issuing CA first. Undefined while it has no CA. */
export function organizationBundle({ ca, rotation, managed }: ObservedOrganization): string | undefined {
  if (ca.kind !== 'present') return undefined;
  if (managed) return managed.bundle;
  return bundle([rotation ? trustBundle(rotation.state) : ca.value]);
}

/**
 * Returns each organization's CA bundle by name. Undefined while a hosted CA is unknown, so that the bundle never
 * shrinks by accident. The order stays the same when a new CA starts issuing, to avoid restarting Tessera.
 */
export function memberBundles({ consortium, organizations, claims }: Observation): Map<string, string> | undefined {
  if (claims.length !== organizations.length || organizations.some(({ ca }) => ca.kind !== 'present')) return undefined;
  const pems = [...consortium.spec.organizations]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, remote }): [string, string] => {
      const hosted = organizations.find((organization) => organization.name === name);
      if (!hosted) return [name, remote?.caBundle ?? ''];
      return [name, hosted.rotation ? stableTrustBundle(hosted.rotation.state) : (organizationBundle(hosted) ?? '')];
    });
  return new Map(pems);
}
