import { createPrivateKey, X509Certificate } from 'node:crypto';
import { type Ca, CLOCK_SKEW_MS, DAY_MS } from '@quorum-operator/common/formats/x509.ts';
import { fieldsOf, signCertificate } from '@quorum-operator/common/formats/x509-encode.ts';
import { inspect } from './inspect.ts';

/**
 * Whether a CA certificate was created by the operator under a fast clock and is not yet valid. The operator's CAs are recognized by their
 * validity period: whole days plus the allowance for clock skew. A user's CA is reported instead.
 */
export function needsBackdating(certificatePem: string, now: Date): boolean {
  const { notBefore, notAfter, keyKind } = inspect(certificatePem);
  return notBefore > now && keyKind !== 'rsa' && (notAfter.getTime() - notBefore.getTime()) % DAY_MS === CLOCK_SKEW_MS;
}

/**
 * Signs a CA certificate again with an earlier `notBefore`. Key, name and extensions stay, so everything that the CA issued verifies under
 * the new certificate, and no overlap is needed. `notAfter` stays too: a clock that is behind cannot shorten the CA's life.
 * @returns PEM of the new certificate
 */
export function backdated({ certificatePem, keyPem }: Ca, now: Date): string {
  const certificate = new X509Certificate(certificatePem);
  const { validFromDate, validToDate: notAfter } = certificate;
  const days = Math.ceil((validFromDate.getTime() - now.getTime() + CLOCK_SKEW_MS) / DAY_MS);
  const notBefore = new Date(validFromDate.getTime() - days * DAY_MS);
  const fields = fieldsOf(certificate);
  return signCertificate({ ...fields, issuer: fields.subject }, { notBefore, notAfter }, createPrivateKey(keyPem));
}
