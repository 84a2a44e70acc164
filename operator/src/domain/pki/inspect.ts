import { createHash, createPrivateKey, X509Certificate as NodeCertificate } from 'node:crypto';
import { memoize } from '@quorum-operator/common/base/memoize.ts';
import {
  type CertificateSubject,
  type CertificateUsage,
  type KeyKind,
  pemBytes,
  USAGE_OID,
} from '@quorum-operator/common/formats/x509.ts';
import { normalAddress } from '@quorum-operator/common/formats/x509-encode.ts';

/** The fields of a certificate, not verified. */
export interface CertificateFields {
  readonly commonName: string;
  /** `CN=…`, parts in the certificate's order, separated by a comma and a space. */
  readonly issuer: string;
  readonly notBefore: Date;
  readonly notAfter: Date;
  /** SHA-256 of the DER bytes, 64 lower-case hex digits. */
  readonly fingerprint: string;
  readonly authority: boolean;
  /** Sorted; host names in lower case. */
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
  readonly uris: readonly string[];
  readonly usages: readonly CertificateUsage[];
  readonly keyKind: KeyKind | undefined;
}

/** Fraction of the lifetime after which a certificate is renewed: before two thirds, with room for a retry. */
const RENEW_AFTER = 0.6;

/**
 * Parses the first certificate of a PEM text. Memoized, because every reconcile inspects the same few certificates.
 * @throws Error if the text contains no certificate
 */
export const inspect: (pem: string) => CertificateFields = memoize(readCertificate);

function readCertificate(pem: string): CertificateFields {
  const certificate = new NodeCertificate(firstCertificate(pem));
  const names = (kind: AlternativeNameKind): string[] => alternativeNames(certificate, kind);
  // Node's types say `string[]`, but it is undefined when the extension is missing.
  const purposes: readonly string[] = certificate.keyUsage ?? [];
  return {
    commonName: [certificate.toLegacyObject().subject?.CN].flat()[0] ?? '',
    issuer: (certificate.issuer ?? '').split('\n').join(', '),
    notBefore: certificate.validFromDate,
    notAfter: certificate.validToDate,
    fingerprint: certificate.fingerprint256.replaceAll(':', '').toLowerCase(),
    authority: certificate.ca,
    dnsNames: names('DNS')
      .map((name) => name.toLowerCase())
      .sort(),
    ipAddresses: names('IP Address').map(normalAddress).sort(),
    uris: names('URI').sort(),
    usages: (['server', 'client'] as const).filter((usage) => purposes.includes(USAGE_OID[usage])),
    keyKind: (['ec', 'rsa'] as const).find((kind) => kind === certificate.publicKey.asymmetricKeyType),
  };
}

type AlternativeNameKind = 'DNS' | 'IP Address' | 'URI';

/**
 * Reads the names of one kind from Node.js's `KIND:value, …` text. A value with a comma or a quote is a JSON string whose
 * commas are escaped, so a name cannot pose as two. An ASN.1 library would take longer than issuing the certificate.
 */
function alternativeNames({ subjectAltName = '' }: NodeCertificate, kind: AlternativeNameKind): string[] {
  return subjectAltName
    .split(', ')
    .filter((entry) => entry.startsWith(`${kind}:`))
    .map((entry) => entry.slice(kind.length + 1))
    .map((value) => (value.startsWith('"') ? (JSON.parse(value) as string) : value));
}

export function renewalTime(certificate: Pick<CertificateFields, 'notBefore' | 'notAfter'>): Date {
  const [start, end] = [certificate.notBefore.getTime(), certificate.notAfter.getTime()];
  return new Date(start + (end - start) * RENEW_AFTER);
}

export function needsRenewal(certificate: Pick<CertificateFields, 'notBefore' | 'notAfter'>, now: Date): boolean {
  return now >= renewalTime(certificate);
}

/** From 1 second to a day, so that timers stay in range and a changed clock is noticed. */
export function secondsUntil(time: Date, now: Date): number {
  return Math.min(86_400, Math.max(1, Math.ceil((time.getTime() - now.getTime()) / 1000)));
}

/** Names, addresses, URIs and usages must match exactly, in any order. */
export function matchesSubject(facts: CertificateFields, subject: CertificateSubject): boolean {
  return (
    facts.commonName === subject.commonName &&
    same(
      facts.dnsNames,
      (subject.dnsNames ?? []).map((name) => name.toLowerCase()),
    ) &&
    same(facts.ipAddresses, (subject.ipAddresses ?? []).map(normalAddress)) &&
    same(facts.uris, subject.uris ?? []) &&
    same(facts.usages, subject.usages) &&
    (subject.keyKind === undefined || facts.keyKind === subject.keyKind)
  );
}

/** Whether the CA signed the leaf and the key matches it. Uses the first certificate of each PEM. Memoized. */
export function isValidPair(leafPem: string, keyPem: string, caPem: string): boolean {
  return checkPair(JSON.stringify([leafPem, keyPem, caPem]));
}

/** Seeds the cache of `isValidPair` with a leaf that was just issued, to skip its verification. */
export function rememberValidPair(leafPem: string, keyPem: string, caPem: string): void {
  checkPair.seed(JSON.stringify([leafPem, keyPem, caPem]), true);
}

const checkPair = memoize((texts) => {
  const [leafPem, keyPem, caPem] = JSON.parse(texts) as [string, string, string];
  try {
    const leaf = new NodeCertificate(firstCertificate(leafPem));
    const ca = new NodeCertificate(firstCertificate(caPem));
    return leaf.checkIssued(ca) && leaf.verify(ca.publicKey) && leaf.checkPrivateKey(createPrivateKey(keyPem));
  } catch {
    return false;
  }
});

/** Splits a PEM text into certificates, each with a trailing newline. */
export function certificatesOf(pem: string): string[] {
  return (pem.match(/-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g) ?? []).map(
    (block) => `${block}\n`,
  );
}

/** The first 16 hex digits of the SHA-256, which identify a certificate in messages and annotations. */
export function shortFingerprint(pem: string): string {
  return createHash('sha256')
    .update(pemBytes(firstCertificate(pem)))
    .digest('hex')
    .slice(0, 16);
}

/** Uses the first certificate of each PEM. */
export function issuedBy(leafPem: string, caPem: string): boolean {
  try {
    const leaf = new NodeCertificate(firstCertificate(leafPem));
    const ca = new NodeCertificate(firstCertificate(caPem));
    return leaf.checkIssued(ca) && leaf.verify(ca.publicKey);
  } catch {
    return false;
  }
}

function firstCertificate(pem: string): string {
  const [first] = certificatesOf(pem);
  if (first === undefined) throw new Error('the text contains no PEM certificate');
  return first;
}

function same(a: readonly string[], b: readonly string[]): boolean {
  const [left, right] = [[...new Set(a)].sort(), [...new Set(b)].sort()];
  return left.length === right.length && left.every((value, index) => value === right[index]);
}
