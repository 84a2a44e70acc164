/**
 * Builds certificates from the ASN.1 types of @peculiar/x509 and signs them with node:crypto. The library's own
 * generator is not used: it is asynchronous, and it decodes and re-encodes the issuer name.
 */
import { hash, type KeyObject, randomBytes, sign, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { AsnConvert, AsnProp, AsnPropTypes, OctetString } from '@peculiar/asn1-schema';
import * as asn from '@peculiar/asn1-x509';

const ATTRIBUTE = { CN: '2.5.4.3', O: '2.5.4.10', OU: '2.5.4.11' } as const;
const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';

/** Names are DER. Go matches a leaf's issuer to its CA's subject byte for byte, so they are never decoded. */
export interface CertificateFields {
  readonly issuer: ArrayBuffer;
  readonly subject: ArrayBuffer;
  readonly subjectPublicKeyInfo: asn.SubjectPublicKeyInfo;
  readonly extensions?: readonly asn.Extension[];
}

class TbsWithDerNames extends asn.TBSCertificate {}
for (const name of ['issuer', 'subject']) AsnProp({ type: AsnPropTypes.Any })(TbsWithDerNames.prototype, name);

export function fieldsOf({ raw }: X509Certificate): CertificateFields {
  const { tbsCertificateRaw } = AsnConvert.parse(raw, asn.Certificate);
  return AsnConvert.parse(tbsCertificateRaw!, TbsWithDerNames) as unknown as CertificateFields;
}

/** @returns PEM of a version 3 certificate with a random serial number, signed by ECDSA with SHA-256 */
export function signCertificate(
  { issuer, subject, subjectPublicKeyInfo, extensions = [] }: CertificateFields,
  validity: { notBefore: Date; notAfter: Date },
  signingKey: KeyObject,
): string {
  const serial = new Uint8Array(randomBytes(16));
  // Positive, and without a leading zero.
  serial[0] = (serial[0]! & 0x7f) | 0x40;
  const signatureAlgorithm = new asn.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
  const tbsCertificate = new TbsWithDerNames({
    version: asn.Version.v3,
    serialNumber: serial.buffer,
    signature: signatureAlgorithm,
    validity: new asn.Validity(validity),
    subjectPublicKeyInfo,
    extensions: new asn.Extensions([...extensions]),
  });
  const signed = Buffer.from(AsnConvert.serialize(Object.assign(tbsCertificate, { issuer, subject })));
  const signatureValue = new Uint8Array(sign('sha256', signed, signingKey)).buffer;
  const certificate = new asn.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue });
  return new X509Certificate(Buffer.from(AsnConvert.serialize(certificate))).toString();
}

/**
 * @param before attributes that precede the common name
 * @throws Error for a common name that X.509 does not allow
 */
export function distinguishedName(commonName: string, before: [keyof typeof ATTRIBUTE, string][] = []): ArrayBuffer {
  if (commonName.length < 1 || commonName.length > 64) {
    throw new Error(`common name ${JSON.stringify(commonName)} must have 1 to 64 characters`);
  }
  const parts = [...before, ['CN', commonName] as const].map(([type, utf8String]) => {
    const value = new asn.AttributeValue({ utf8String });
    return new asn.RelativeDistinguishedName([new asn.AttributeTypeAndValue({ type: ATTRIBUTE[type], value })]);
  });
  return AsnConvert.serialize(new asn.Name(parts));
}

export function publicKeyInfo(publicKey: KeyObject): asn.SubjectPublicKeyInfo {
  return AsnConvert.parse(publicKey.export({ type: 'spki', format: 'der' }), asn.SubjectPublicKeyInfo);
}

/** Extensions of a CA that may issue only leaf certificates. */
export function caExtensions(): asn.Extension[] {
  return [
    extension(asn.id_ce_basicConstraints, new asn.BasicConstraints({ cA: true, pathLenConstraint: 0 }), true),
    extension(asn.id_ce_keyUsage, new asn.KeyUsage(asn.KeyUsageFlags.keyCertSign | asn.KeyUsageFlags.cRLSign), true),
  ];
}

/**
 * @param purposes object identifiers of the extended key usages
 * @throws Error for a name that a certificate cannot hold
 */
export function leafExtensions(
  purposes: string[],
  {
    dnsNames = [],
    ipAddresses = [],
    uris = [],
  }: { [K in 'dnsNames' | 'ipAddresses' | 'uris']?: readonly string[] | undefined },
): asn.Extension[] {
  const names = [
    ...dnsNames.map((name) => ({ dNSName: ascii(name) })),
    ...ipAddresses.map((address) => ({ iPAddress: normalAddress(checkedAddress(address)) })),
    ...uris.map((uri) => ({ uniformResourceIdentifier: ascii(uri) })),
  ].map((name) => new asn.GeneralName(name));
  return [
    extension(asn.id_ce_basicConstraints, new asn.BasicConstraints(), true),
    extension(asn.id_ce_keyUsage, new asn.KeyUsage(asn.KeyUsageFlags.digitalSignature), true),
    extension(asn.id_ce_extKeyUsage, new asn.ExtendedKeyUsage(purposes)),
    ...(names.length === 0 ? [] : [extension(asn.id_ce_subjectAltName, new asn.SubjectAlternativeName(names))]),
  ];
}

export function subjectKeyIdentifier(key: asn.SubjectPublicKeyInfo): asn.Extension {
  return extension(asn.id_ce_subjectKeyIdentifier, keyIdentifier(key));
}

/** Copies the CA's subject key identifier, regardless of how it was derived. */
export function authorityKeyIdentifier({ extensions, subjectPublicKeyInfo }: CertificateFields): asn.Extension {
  const own = extensions?.find(({ extnID }) => extnID === asn.id_ce_subjectKeyIdentifier);
  const identifier = own ? AsnConvert.parse(own.extnValue, asn.KeyIdentifier) : keyIdentifier(subjectPublicKeyInfo);
  return extension(asn.id_ce_authorityKeyIdentifier, new asn.AuthorityKeyIdentifier({ keyIdentifier: identifier }));
}

/** Normalizes an IPv6 address. The library would misread the dotted end of `::ffff:10.0.0.1`. */
export function normalAddress(address: string): string {
  return address.includes(':') ? new URL(`http://[${address}]`).hostname.slice(1, -1) : address;
}

/** SHA-1 of the public key's bits: RFC 5280, 4.2.1.2 (1). */
function keyIdentifier({ subjectPublicKey }: asn.SubjectPublicKeyInfo): asn.KeyIdentifier {
  return new asn.KeyIdentifier(hash('sha1', Buffer.from(subjectPublicKey), 'buffer'));
}

function extension(extnID: string, value: object, critical = false): asn.Extension {
  return new asn.Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
}

function ascii(text: string): string {
  if (/[^\x20-\x7e]/.test(text))
    throw new Error(`${JSON.stringify(text)} cannot be used in a certificate: it is not ASCII`);
  return text;
}

function checkedAddress(address: string): string {
  if (!isIP(address)) throw new Error(`${JSON.stringify(address)} is not an IP address`);
  return address;
}
