import { createHash } from 'node:crypto';
import { pemBytes } from '@quorum-operator/common/formats/x509.ts';

const MAGIC = 0xfeedfeed;
const VERSION = 2;
const TRUSTED_CERTIFICATE = 2;
/** Entries have a zero date, so that the same certificates always give the same file. */
const NO_DATE = Buffer.alloc(8);

/** Computes the JKS integrity digest. "Mighty Aphrodite" is a constant of the format. */
export function digestOf(content: Buffer, password: string): Buffer {
  const characters = Buffer.from(password, 'utf16le').swap16();
  return createHash('sha1').update(characters).update('Mighty Aphrodite').update(content).digest();
}

/**
 * Encodes certificates as a Java truststore (JKS).
 * @param certificates one PEM text per certificate
 * @param password protects only the file's integrity and encrypts nothing
 */
export function trustStore(certificates: readonly string[], password: string): Buffer {
  const number = (value: number) => {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32BE(value);
    return bytes;
  };
  const text = (value: string) => Buffer.concat([number(value.length).subarray(2), Buffer.from(value)]);
  const entries = certificates.flatMap((pem, index) => {
    const der = Buffer.from(pemBytes(pem));
    return [number(TRUSTED_CERTIFICATE), text(`ca-${index}`), NO_DATE, text('X.509'), number(der.length), der];
  });
  const content = Buffer.concat([number(MAGIC), number(VERSION), number(certificates.length), ...entries]);
  return Buffer.concat([content, digestOf(content, password)]);
}
