import { certificatesOf, shortFingerprint } from '../../../domain/pki/inspect.ts';
import { type Observation, type ObservedOrganization, tenantOrganizations } from '../observation.ts';

/**
 * Withholds the cert-manager CAs of a tenant that presents another organization's CA, so that only the tenant is
 * stalled. Any namespace can copy a CA's certificate, so between two tenants the status decides who had it first.
 */
export function withoutSharedCas(observation: Observation): Observation {
  const { spec, status } = observation.consortium;
  if (spec.issuerRef?.kind !== 'Issuer' || spec.environment === 'Development') return observation;
  const tenants = tenantOrganizations(observation);
  const recorded = new Map(status?.organizations?.map(({ name, cas }) => [name, cas]));
  const holders = Map.groupBy(
    observation.organizations.flatMap(({ name, managed }) =>
      certificatesOf(managed?.bundle ?? '').map((pem) => ({ name, ca: shortFingerprint(pem) })),
    ),
    ({ ca }) => ca,
  );
  const refused = new Map<string, string>();
  for (const [ca, all] of holders) {
    const names = all.map(({ name }) => name);
    const earlier = names.filter((name) => recorded.get(name)?.includes(ca));
    const owner = names.find((name) => !tenants.has(name)) ?? (earlier.length === 1 ? earlier[0] : undefined);
    for (const name of names.filter((one) => tenants.has(one) && one !== owner)) {
      const other = owner ?? names.find((one) => one !== name);
      if (other !== undefined) refused.set(name, other);
    }
  }
  const withheld = (one: ObservedOrganization): ObservedOrganization =>
    refused.has(one.name)
      ? { ...one, ca: { kind: 'absent' }, managed: { issuer: one.managed!.issuer, sharedWith: refused.get(one.name) } }
      : one;
  return { ...observation, organizations: observation.organizations.map(withheld) };
}
