import { createPrivateKey, X509Certificate } from 'node:crypto';
import { inspect } from './inspect.ts';
import { type Authority, signed } from './x509.ts';
import { derValues } from './x509-der.ts';
import { CLOCK_SKEW_MS, DAY_MS } from './x509-fields.ts';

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
export function backdated({ certificatePem, keyPem }: Authority, now: Date): string {
  const { validFromDate, validToDate: notAfter, raw } = new X509Certificate(certificatePem);
  const days = Math.ceil((validFromDate.getTime() - now.getTime() + CLOCK_SKEW_MS) / DAY_MS);
  const notBefore = new Date(validFromDate.getTime() - days * DAY_MS);
  const [toBeSigned] = derValues(derValues(raw)[0]!.content);
  // Version, serial number, algorithm, issuer, validity, subject, public key, extensions: RFC 5280, 4.1.
  const [, , , , , subject, publicInfo, extensions] = derValues(toBeSigned!.content);
  const privateKey = createPrivateKey(keyPem);
  return signed(
    {
      issuer: subject!.bytes,
      subject: subject!.bytes,
      notBefore,
      notAfter,
      keys: { privateKey, publicInfo: publicInfo!.bytes },
      extensions: derValues(derValues(extensions!.content)[0]!.content).map(({ bytes }) => bytes),
    },
    privateKey,
  ).certificatePem;
}
