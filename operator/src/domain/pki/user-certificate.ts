import { createPrivateKey, X509Certificate } from 'node:crypto';
import { memoize } from '@quorum-operator/common/base/memoize.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { isInFuture } from '@quorum-operator/common/kube/server-clock.ts';
import { tlsPair } from './secrets.ts';

/** A certificate from a user's Secret, without its key. The operator neither issues nor replaces it. */
export type UserCertificate =
  | {
      readonly kind: 'usable';
      readonly secretName: string;
      readonly notAfter: Date;
      /** CloudNativePG created the certificate and renews it. */
      readonly renewed?: boolean;
    }
  | { readonly kind: 'unusable'; readonly secretName: string; readonly message: string };

/**
 * Reads the certificate in a user's Secret. Error messages never quote the Secret.
 * @param now if given, a certificate that is not yet valid is unusable
 */
export function userCertificate(secretName: string, secret: Secret | undefined, now?: Date): UserCertificate {
  const unusable = (message: string): UserCertificate => ({ kind: 'unusable', secretName, message });
  if (!secret) return unusable('does not exist');
  const pair = tlsPair(secret);
  if (!pair) return unusable('is missing tls.crt or tls.key');
  const read = readPair(JSON.stringify([pair.certificatePem, pair.keyPem]));
  if (typeof read === 'string') return unusable(read);
  if (now && isInFuture(read.notBefore, now))
    return unusable(`contains a certificate that is not valid before ${read.notBefore.toISOString()}`);
  return {
    kind: 'usable',
    secretName,
    notAfter: read.notAfter,
    ...(isOfCloudNativePg(secret) ? { renewed: true } : {}),
  };
}

function isOfCloudNativePg({ metadata }: Secret): boolean {
  return metadata.ownerReferences?.some(({ apiVersion }) => apiVersion.startsWith('postgresql.cnpg.io/')) === true;
}

const readPair = memoize((texts): { notBefore: Date; notAfter: Date } | string => {
  const [certificatePem, keyPem] = JSON.parse(texts) as [string, string];
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(certificatePem);
  } catch {
    return 'has a tls.crt that is not a PEM certificate';
  }
  try {
    if (certificate.checkPrivateKey(createPrivateKey(keyPem)))
      return { notBefore: certificate.validFromDate, notAfter: certificate.validToDate };
  } catch {
    // An unreadable key gets the same message as a mismatched one.
  }
  return 'has a tls.key that is not an unencrypted PEM key or does not match tls.crt';
});
