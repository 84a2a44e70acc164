import { randomBytes } from 'node:crypto';
import type { CertificateSubject } from './x509.ts';
import {
  addressBytes,
  bitString,
  boolean,
  ia5Name,
  implicit,
  octetString,
  oid,
  sequence,
  set,
  utf8String,
} from './x509-der.ts';

export const OID = {
  commonName: oid('2.5.4.3'),
  organizationalUnit: oid('2.5.4.11'),
  ecdsaWithSha256: oid('1.2.840.10045.4.3.2'),
  subjectKeyIdentifier: oid('2.5.29.14'),
  keyUsage: oid('2.5.29.15'),
  subjectAlternativeName: oid('2.5.29.17'),
  basicConstraints: oid('2.5.29.19'),
  authorityKeyIdentifier: oid('2.5.29.35'),
  extendedKeyUsage: oid('2.5.29.37'),
} as const;

/** Numbers of GeneralName's alternatives. */
const GENERAL_NAME = { dns: 2, uri: 6, ip: 7 } as const;

/** Bits of KeyUsage, the first being the highest of the byte. */
export const DIGITAL_SIGNATURE = bitString(Buffer.from([0b1000_0000]), 7);
export const SIGNS_CERTIFICATES_AND_LISTS = bitString(Buffer.from([0b0000_0110]), 1);

export const DAY_MS = 86_400_000;
/** A certificate is valid a little before its issue, because clocks of two machines differ. */
export const CLOCK_SKEW_MS = 5 * 60_000;

/** @param value DER of what the extension says */
export function extension(name: Buffer, value: Buffer, critical = false): Buffer {
  return sequence(name, ...(critical ? [boolean(true)] : []), octetString(value));
}

/** GeneralNames of a subject. @throws Error for a name that cannot stand in a certificate */
export function alternativeNames(subject: CertificateSubject): Buffer[] {
  return [
    ...(subject.dnsNames ?? []).map((name) => ia5Name(GENERAL_NAME.dns, name)),
    ...(subject.ipAddresses ?? []).map((address) => implicit(GENERAL_NAME.ip, addressBytes(address))),
    ...(subject.uris ?? []).map((uri) => ia5Name(GENERAL_NAME.uri, uri)),
  ];
}

/** @throws Error when the common name is empty or longer than X.509 allows */
export function distinguishedName(commonName: string, unit?: string): Buffer {
  if (commonName.length < 1 || commonName.length > 64) {
    throw new Error(`common name ${JSON.stringify(commonName)} must have 1 to 64 characters`);
  }
  const part = (name: Buffer, text: string) => set(sequence(name, utf8String(text)));
  return sequence(
    ...(unit === undefined ? [] : [part(OID.organizationalUnit, unit)]),
    part(OID.commonName, commonName),
  );
}

/** From a little before now, in whole seconds. */
export function validity(now: Date, days: number): { notBefore: Date; notAfter: Date } {
  // X.509 counts whole seconds.
  const start = Math.floor(now.getTime() / 1000) * 1000;
  return { notBefore: new Date(start - CLOCK_SKEW_MS), notAfter: new Date(start + days * DAY_MS) };
}

/** 16 random bytes, positive: a zero bit in front, and never all zero. */
export function serialNumber(): Buffer {
  const bytes = randomBytes(16);
  bytes[0] = (bytes[0]! & 0x7f) | 0x40;
  return bytes;
}

export function pem(label: string, der: Buffer): string {
  return `-----BEGIN ${label}-----\n${der.toString('base64').replace(/.{64}(?=.)/g, '$&\n')}\n-----END ${label}-----\n`;
}
