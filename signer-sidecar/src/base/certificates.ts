import { X509Certificate } from 'node:crypto';
import { badCertificate, type RpcError } from './errors.ts';

export type CertificateRole = 'node' | 'tessera' | 'signer' | 'postgres' | 'operator' | 'monitoring' | 'backup';

export interface CertificateIdentity {
  role: CertificateRole;
  consortium: string;
  organization: string;
  name: string;
  /** Milliseconds since 1970. */
  expiresAt: number;
  isTenant?: true;
}

export interface TrustedCas {
  /** PEM, one or several certificates. */
  operatorCa: string;
  organizationCa: string;
  /** PEM by organization. Given only at the listener that serves tenants. */
  tenantCas?: ReadonlyMap<string, string> | undefined;
}

const roles = new Set<string>(['node', 'tessera', 'signer', 'postgres', 'operator', 'monitoring', 'backup']);
const uriPattern = /^quorum-operator:\/\/([^/]+)\/([^/]+)\/([^/]+)\/([^/]+)$/;

export function parseBundle(pem: string): X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}

/** A damaged bundle issues nothing. Its error must not interrupt the loading of the other tenants. */
function parseTenantBundle(pem = ''): X509Certificate[] {
  try {
    return parseBundle(pem);
  } catch {
    return [];
  }
}

function valid(certificate: X509Certificate, now: number): boolean {
  return Date.parse(certificate.validFrom) <= now && now < Date.parse(certificate.validTo);
}

function isIssuedBy(leaf: X509Certificate, cas: X509Certificate[], now: number): boolean {
  return cas.some(
    (issuer) => issuer.ca && valid(issuer, now) && leaf.checkIssued(issuer) && leaf.verify(issuer.publicKey),
  );
}

/**
 * Identifies a client certificate and checks that the right CA issued its role. `operator` requires the operator's CA.
 * Certificates from the organization's CA must name this organization. TLS trusts both CAs, so without this check an
 * organization's CA could issue an operator certificate. Does not use TLS session state, which a resumed session may
 * lack.
 * @param raw DER
 */
export function identifyCertificate(
  raw: Uint8Array,
  trusted: TrustedCas,
  own: { consortium: string; organization: string },
  now = Date.now(),
): CertificateIdentity | RpcError {
  const leaf = new X509Certificate(raw);
  if (!valid(leaf, now)) return badCertificate('it has expired or is not valid yet');
  const uris = (leaf.subjectAltName ?? '')
    .split(', ')
    .flatMap((name) => (name.startsWith('URI:') ? [name.slice(4)] : []));
  const parsed = uris.map((uri) => uriPattern.exec(uri)).filter((match) => match !== null);
  if (parsed.length !== 1) return badCertificate('it needs exactly one URI SAN quorum-operator://…');
  const [, consortium, organization, role, name] = parsed[0] as unknown as [string, string, string, string, string];
  if (!roles.has(role)) return badCertificate('its URI SAN names an unknown role');
  const identity = {
    role: role as CertificateRole,
    consortium,
    organization,
    name,
    expiresAt: Date.parse(leaf.validTo),
  };
  if (isIssuedBy(leaf, parseBundle(trusted.operatorCa), now)) {
    return role === 'operator' || role === 'monitoring'
      ? identity
      : badCertificate("the operator's CA can issue only the roles operator and monitoring");
  }
  if (isIssuedBy(leaf, parseTenantBundle(trusted.tenantCas?.get(organization)), now)) {
    return role === 'node' && consortium === own.consortium
      ? { ...identity, isTenant: true }
      : badCertificate("a tenant's CA is trusted only for that tenant's gateways");
  }
  if (!isIssuedBy(leaf, parseBundle(trusted.organizationCa), now))
    return badCertificate('it was not issued by a trusted CA');
  if (role === 'operator') return badCertificate("the role operator requires a certificate from the operator's CA");
  if (consortium !== own.consortium || organization !== own.organization) {
    return badCertificate('it belongs to another organization');
  }
  return identity;
}
