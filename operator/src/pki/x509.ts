import {
  createHash,
  createPrivateKey,
  generateKeyPair,
  generateKeyPairSync,
  hash,
  type KeyObject,
  X509Certificate as NodeCertificate,
  sign,
} from 'node:crypto';
import { promisify } from 'node:util';
import {
  bitString,
  boolean,
  context,
  derValues,
  implicit,
  octetString,
  oid,
  sequence,
  time,
  unsigned,
} from './x509-der.ts';
import {
  alternativeNames,
  DIGITAL_SIGNATURE,
  distinguishedName,
  extension,
  OID,
  pem,
  SIGNS_CERTIFICATES_AND_LISTS,
  serialNumber,
  validity,
} from './x509-fields.ts';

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

/** A fresh key. */
interface Keys {
  readonly privateKey: KeyObject;
  /** SubjectPublicKeyInfo. */
  readonly publicInfo: Buffer;
}

/** On the main thread: it takes thirty microseconds, less than the way to another thread and back. */
function generateKeys(): Keys {
  return keysOf(generateKeyPairSync('ec', { namedCurve: 'P-256' }));
}

/** On another thread: it takes up to seconds. */
async function generateRsaKeys(): Promise<Keys> {
  return keysOf(await promisify(generateKeyPair)('rsa', { modulusLength: RSA_BITS }));
}

function keysOf({ privateKey, publicKey }: { privateKey: KeyObject; publicKey: KeyObject }): Keys {
  return { privateKey, publicInfo: publicKey.export({ type: 'spki', format: 'der' }) };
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
  const name = distinguishedName(options.commonName, options.unit);
  const keys = generateKeys();
  return signed(
    {
      issuer: name,
      subject: name,
      ...validity(options.now, options.days),
      keys,
      extensions: [
        // May issue (TRUE), and nothing that issues in turn (0).
        extension(OID.basicConstraints, sequence(boolean(true), unsigned(Buffer.from([0]))), true),
        extension(OID.keyUsage, SIGNS_CERTIFICATES_AND_LISTS, true),
        extension(OID.subjectKeyIdentifier, octetString(keyIdentifier(keys.publicInfo))),
      ],
    },
    keys.privateKey,
  );
}

/**
 * Issues a leaf certificate with a new key. It never outlives its authority: its end is moved to the authority's.
 * @throws Error when the authority's key and certificate are unreadable or do not belong together, or the authority has expired.
 */
export async function issueCertificate(
  options: CertificateSubject & { authority: Authority; now: Date; days: number },
): Promise<IssuedCertificate> {
  const { certificate, key } = usableAuthority(options.authority);
  if (certificate.validToDate <= options.now) {
    throw new Error(
      `certificate authority "${certificate.subject}" expired at ${certificate.validToDate.toISOString()}; it issues nothing any more`,
    );
  }
  if (key.asymmetricKeyType !== 'ec') {
    throw new Error('tls.key of the certificate authority is no elliptic-curve key; only such authorities can issue');
  }
  const subject = distinguishedName(options.commonName);
  const alternatives = alternativeNames(options);
  const keys = options.keyKind === 'rsa' ? await generateRsaKeys() : generateKeys();
  const { notBefore, notAfter } = validity(options.now, options.days);
  const authority = issuerPart(certificate.raw);
  return signed(
    {
      issuer: authority.name,
      subject,
      notBefore,
      notAfter: new Date(Math.min(notAfter.getTime(), certificate.validToDate.getTime())),
      keys,
      extensions: [
        extension(OID.basicConstraints, sequence(), true),
        extension(OID.keyUsage, DIGITAL_SIGNATURE, true),
        extension(OID.extendedKeyUsage, sequence(...options.usages.map((usage) => oid(USAGE_OID[usage])))),
        ...(alternatives.length === 0 ? [] : [extension(OID.subjectAlternativeName, sequence(...alternatives))]),
        extension(OID.subjectKeyIdentifier, octetString(keyIdentifier(keys.publicInfo))),
        extension(OID.authorityKeyIdentifier, sequence(implicit(0, authority.keyIdentifier))),
      ],
    },
    key,
  );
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
    throw new Error('tls.crt of the certificate authority is no PEM certificate');
  }
  if (!certificate.ca)
    throw new Error('tls.crt of the certificate authority may not issue certificates (no CA basic constraint)');
  const key = keyOf(certificate, authority.keyPem);
  if (!key) throw new Error('tls.key of the certificate authority is no PKCS#8 PEM key or does not belong to tls.crt');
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

/** What a leaf repeats of its authority: the name, byte by byte, and the identifier of its key. */
function issuerPart(certificate: Buffer): { name: Buffer; keyIdentifier: Buffer } {
  const [whole] = derValues(certificate);
  const [toBeSigned] = derValues(whole!.content);
  // Version, serial number, algorithm, issuer, validity, subject, public key, then what is optional.
  const fields = derValues(toBeSigned!.content);
  const extensions = fields.find(({ tag }) => tag === 0xa3);
  const list = extensions ? derValues(derValues(extensions.content)[0]!.content) : [];
  const identifier = list
    .map(({ content }) => derValues(content))
    .find(([name]) => name!.bytes.equals(OID.subjectKeyIdentifier))
    ?.at(-1);
  return {
    name: fields[5]!.bytes,
    keyIdentifier: identifier ? derValues(identifier.content)[0]!.content : keyIdentifier(fields[6]!.bytes),
  };
}

/** SHA-1 of the public key's bits: RFC 5280, 4.2.1.2 (1). A name, not a protection. */
function keyIdentifier(publicInfo: Buffer): Buffer {
  const [whole] = derValues(publicInfo);
  const bits = derValues(whole!.content)[1]!.content.subarray(1);
  return createHash('sha1').update(bits).digest();
}

interface ToBeSigned {
  readonly issuer: Buffer;
  readonly subject: Buffer;
  readonly notBefore: Date;
  readonly notAfter: Date;
  readonly keys: Keys;
  readonly extensions: readonly Buffer[];
}

/** A certificate of version 3, signed by ECDSA with SHA-256. */
export function signed(what: ToBeSigned, signingKey: KeyObject): IssuedCertificate {
  const algorithm = sequence(OID.ecdsaWithSha256);
  const toBeSigned = sequence(
    context(0, unsigned(Buffer.from([2]))),
    unsigned(serialNumber()),
    algorithm,
    what.issuer,
    sequence(time(what.notBefore), time(what.notAfter)),
    what.subject,
    what.keys.publicInfo,
    context(3, sequence(...what.extensions)),
  );
  const certificate = sequence(toBeSigned, algorithm, bitString(sign('sha256', toBeSigned, signingKey)));
  return {
    certificatePem: pem('CERTIFICATE', certificate),
    keyPem: pem('PRIVATE KEY', what.keys.privateKey.export({ type: 'pkcs8', format: 'der' })),
  };
}
