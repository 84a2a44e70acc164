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
  authorityKeyIdentifier,
  type CertificateFields,
  caExtensions,
  distinguishedName,
  fieldsOf,
  leafExtensions,
  publicKeyInfo,
  signCertificate,
  subjectKeyIdentifier,
} from './x509-encode.ts';

export const DAY_MS = 86_400_000;
/** Certificates are backdated by this much to tolerate clock skew between hosts. */
export const CLOCK_SKEW_MS = 5 * 60_000;

/** `keyPem` is the private key in PKCS#8. */
export interface Ca {
  readonly certificatePem: string;
  readonly keyPem: string;
}

/** A leaf certificate with its key. `keyPem` is secret (PKCS#8); `certificatePem` is the leaf alone. */
export interface IssuedCertificate {
  readonly certificatePem: string;
  readonly keyPem: string;
}

export type CertificateUsage = 'server' | 'client';

/** The default is `ec` (P-256). RSA is for programs that support no other key type. */
export type KeyKind = 'ec' | 'rsa';

export interface CertificateSubject {
  /** At most 64 characters, the limit of X.509. */
  readonly commonName: string;
  readonly dnsNames?: readonly string[] | undefined;
  readonly ipAddresses?: readonly string[] | undefined;
  readonly uris?: readonly string[] | undefined;
  readonly usages: readonly CertificateUsage[];
  readonly keyKind?: KeyKind | undefined;
}

export const USAGE_OID: Readonly<Record<CertificateUsage, string>> = {
  server: '1.3.6.1.5.5.7.3.1',
  client: '1.3.6.1.5.5.7.3.2',
};

/** As strong as P-256. */
export const RSA_BITS = 3072;

/** RSA generation can take seconds, so it runs on another thread. P-256 is faster than the handoff to a thread. */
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
 * Creates a self-signed CA (ECDSA P-256) that may issue only leaf certificates.
 * @param options.unit distinguishes the CA from its predecessor, which has the same common name and stays trusted
 * during a rotation
 */
export async function createCa(options: { commonName: string; unit?: string; now: Date; days: number }): Promise<Ca> {
  const name = distinguishedName(options.commonName, options.unit === undefined ? [] : [['OU', options.unit]]);
  const { privateKey, keyPem, subjectPublicKeyInfo } = await generateKeys();
  const extensions = [...caExtensions(), subjectKeyIdentifier(subjectPublicKeyInfo)];
  const fields = { issuer: name, subject: name, subjectPublicKeyInfo, extensions };
  return { certificatePem: signCertificate(fields, validity(options.now, options.days), privateKey), keyPem };
}

/**
 * Issues a leaf certificate with a new key. Its expiry is capped at the CA's.
 * @throws Error when the CA's key or certificate is unreadable, the two do not match, or the CA has expired
 */
export async function issueCertificate(
  options: CertificateSubject & { ca: Ca; now: Date; days: number },
): Promise<IssuedCertificate> {
  const ca = cachedCa(options.ca);
  const { certificate, key } = ca;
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
  ca.fields ??= fieldsOf(certificate);
  extensions.push(subjectKeyIdentifier(subjectPublicKeyInfo), authorityKeyIdentifier(ca.fields));
  const period = validity(options.now, options.days);
  if (period.notAfter > certificate.validToDate) period.notAfter = certificate.validToDate;
  const fields = { issuer: ca.fields.subject, subject, subjectPublicKeyInfo, extensions };
  return { certificatePem: signCertificate(fields, period, key), keyPem };
}

/** Throws, without quoting the key, unless the certificate is a CA and the key matches it. */
export function checkCa(ca: Ca): void {
  cachedCa(ca);
}

export function pemBytes(text: string): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.from(text.replace(/-----[A-Z ]+-----|\s/g, ''), 'base64'));
}

interface ParsedCa {
  readonly certificate: NodeCertificate;
  readonly key: KeyObject;
  /** Decoded when the first leaf is issued. */
  fields?: CertificateFields;
}

/** Parsed CAs by the hash of their PEM. A CA issues for many nodes in a row, so RECENT_MS is long enough. */
const recent = new Map<string, ParsedCa>();
const RECENT_MS = 10_000;

function cachedCa({ certificatePem, keyPem }: Ca): ParsedCa {
  const name = hash('sha256', `${certificatePem}\n${keyPem}`);
  const known = recent.get(name);
  if (known) return known;
  const checked = parseCa({ certificatePem, keyPem });
  if (recent.size === 0) setTimeout(() => recent.clear(), RECENT_MS).unref();
  recent.set(name, checked);
  return checked;
}

function parseCa(ca: Ca): ParsedCa {
  let certificate: NodeCertificate;
  try {
    certificate = new NodeCertificate(ca.certificatePem);
  } catch {
    throw new Error('tls.crt of the CA is not a PEM certificate');
  }
  if (!certificate.ca) throw new Error('tls.crt of the CA cannot issue certificates: it lacks the CA basic constraint');
  const key = keyOf(certificate, ca.keyPem);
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
