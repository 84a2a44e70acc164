import {
  createPrivateKey,
  generateKeyPair,
  generateKeyPairSync,
  hash,
  type KeyObject,
  X509Certificate as NodeCertificate,
} from 'node:crypto';
import { promisify } from 'node:util';
import {
  authorityExtensions,
  authorityKeyIdentifier,
  type CertificateFields,
  distinguishedName,
  fieldsOf,
  leafExtensions,
  publicKeyInfo,
  signCertificate,
  subjectKeyIdentifier,
} from './x509-encode.ts';

export const DAY_MS = 86_400_000;
/** A certificate is valid a little before it is issued, because the clocks of hosts differ. */
export const CLOCK_SKEW_MS = 5 * 60_000;

/** A certificate authority. `keyPem` is secret (PKCS#8). */
export interface Authority {
  readonly certificatePem: string;
  readonly keyPem: string;
}

/** A leaf certificate with its key. `keyPem` is secret (PKCS#8); `certificatePem` is the leaf alone. */
export interface IssuedCertificate {
  readonly certificatePem: string;
  readonly keyPem: string;
}

export type CertificateUsage = 'server' | 'client';

/** Where nothing is said, a key is P-256; RSA is for programs that read no other. */
export type KeyKind = 'ec' | 'rsa';

/** What a leaf certificate says. */
export interface CertificateSubject {
  /** At most 64 characters, the limit of X.509. */
  readonly commonName: string;
  readonly dnsNames?: readonly string[] | undefined;
  readonly ipAddresses?: readonly string[] | undefined;
  readonly uris?: readonly string[] | undefined;
  readonly usages: readonly CertificateUsage[];
  readonly keyKind?: KeyKind | undefined;
}

/** Object identifiers of the extended key usages. */
export const USAGE_OID: Readonly<Record<CertificateUsage, string>> = {
  server: '1.3.6.1.5.5.7.3.1',
  client: '1.3.6.1.5.5.7.3.2',
};

/** As strong as P-256. */
export const RSA_BITS = 3072;

/** RSA takes up to seconds, so it runs on another thread; P-256 takes less time than the handover would. */
async function generateKeys(kind: KeyKind = 'ec') {
  const { privateKey, publicKey } =
    kind === 'rsa'
      ? await promisify(generateKeyPair)('rsa', { modulusLength: RSA_BITS })
      : generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const keyPem = privateKey.export({ type: 'pkcs8', format: 'pem' }) as string;
  return { privateKey, keyPem, subjectPublicKeyInfo: publicKeyInfo(publicKey) };
}

/** X.509 counts whole seconds. */
function validity(now: Date, days: number): { notBefore: Date; notAfter: Date } {
  const start = Math.floor(now.getTime() / 1000) * 1000;
  return { notBefore: new Date(start - CLOCK_SKEW_MS), notAfter: new Date(start + days * DAY_MS) };
}

/**
 * Makes a self-signed authority (ECDSA P-256) that may issue leaf certificates only.
 * @param options.unit tells an authority from the one that it replaces: both are trusted for a while, under the same common name
 */
export async function createAuthority(options: {
  commonName: string;
  unit?: string;
  now: Date;
  days: number;
}): Promise<Authority> {
  const name = distinguishedName(options.commonName, options.unit === undefined ? [] : [['OU', options.unit]]);
  const { privateKey, keyPem, subjectPublicKeyInfo } = await generateKeys();
  const extensions = [...authorityExtensions(), subjectKeyIdentifier(subjectPublicKeyInfo)];
  const fields = { issuer: name, subject: name, subjectPublicKeyInfo, extensions };
  return { certificatePem: signCertificate(fields, validity(options.now, options.days), privateKey), keyPem };
}

/**
 * Issues a leaf certificate with a new key. It never outlives its authority: its end is moved to the authority's.
 * @throws Error when the authority's key and certificate are unreadable or do not belong together, or the authority has expired.
 */
export async function issueCertificate(
  options: CertificateSubject & { authority: Authority; now: Date; days: number },
): Promise<IssuedCertificate> {
  const authority = usableAuthority(options.authority);
  const { certificate, key } = authority;
  if (certificate.validToDate <= options.now) {
    throw new Error(
      `CA "${certificate.subject}" expired at ${certificate.validToDate.toISOString()} and cannot issue certificates`,
    );
  }
  if (key.asymmetricKeyType !== 'ec') {
    throw new Error('tls.key of the CA is not an elliptic-curve key; other key types are not supported');
  }
  const subject = distinguishedName(options.commonName);
  const purposes = options.usages.map((usage) => USAGE_OID[usage]);
  const extensions = leafExtensions(purposes, options);
  const { keyPem, subjectPublicKeyInfo } = await generateKeys(options.keyKind);
  authority.fields ??= fieldsOf(certificate);
  extensions.push(subjectKeyIdentifier(subjectPublicKeyInfo), authorityKeyIdentifier(authority.fields));
  const period = validity(options.now, options.days);
  if (period.notAfter > certificate.validToDate) period.notAfter = certificate.validToDate;
  const fields = { issuer: authority.fields.subject, subject, subjectPublicKeyInfo, extensions };
  return { certificatePem: signCertificate(fields, period, key), keyPem };
}

/**
 * Checks that a key belongs to a certificate that may issue others.
 * @throws Error that says what is wrong and quotes no key.
 */
export function checkAuthority(authority: Authority): void {
  usableAuthority(authority);
}

export function pemBytes(text: string): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.from(text.replace(/-----[A-Z ]+-----|\s/g, ''), 'base64'));
}

interface UsableAuthority {
  readonly certificate: NodeCertificate;
  readonly key: KeyObject;
  /** Decoded when the first leaf is issued. */
  fields?: CertificateFields;
}

/** Authorities by a hash of their texts. An authority issues for many nodes in a row; none is kept for longer than that. */
const recent = new Map<string, UsableAuthority>();
const RECENT_MS = 10_000;

function usableAuthority({ certificatePem, keyPem }: Authority): UsableAuthority {
  const name = hash('sha256', `${certificatePem}\n${keyPem}`);
  const known = recent.get(name);
  if (known) return known;
  const checked = checkedAuthority({ certificatePem, keyPem });
  if (recent.size === 0) setTimeout(() => recent.clear(), RECENT_MS).unref();
  recent.set(name, checked);
  return checked;
}

function checkedAuthority(authority: Authority): UsableAuthority {
  let certificate: NodeCertificate;
  try {
    certificate = new NodeCertificate(authority.certificatePem);
  } catch {
    throw new Error('tls.crt of the CA is not a PEM certificate');
  }
  if (!certificate.ca) throw new Error('tls.crt of the CA cannot issue certificates: it lacks the CA basic constraint');
  const key = keyOf(certificate, authority.keyPem);
  if (!key) throw new Error('tls.key of the CA is not a PKCS#8 PEM key, or does not match tls.crt');
  return { certificate, key };
}

function keyOf(certificate: NodeCertificate, keyPem: string): KeyObject | undefined {
  try {
    const key = createPrivateKey(keyPem);
    return certificate.checkPrivateKey(key) ? key : undefined;
  } catch {
    return undefined;
  }
}
