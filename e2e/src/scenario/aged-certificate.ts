import { issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { type CertificateFields, inspect, renewalTime } from '@quorum-operator/operator/domain/pki/inspect.ts';
import { secretData } from '@quorum-operator/operator/domain/pki/secrets.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { secretTexts } from './tessera-calls.ts';

const DAY_MS = 86_400_000;

export interface AgedCertificate {
  readonly pem: string;
  /** Unix time in milliseconds at which the operator renews the certificate. */
  readonly due: number;
}

interface CertificateRef {
  readonly namespace: string;
  readonly name: string;
  /** Name of the issuing CA's Secret, in the same namespace. */
  readonly caSecret: string;
}

/** Replaces a Secret's certificate with a backdated copy from the same CA, due for renewal in `dueInMs`. */
export async function ageCertificate(cluster: Cluster, ref: CertificateRef, dueInMs: number): Promise<AgedCertificate> {
  const pem = await issueEarlier(cluster, ref, (facts) => Date.now() + dueInMs - renewalTime(facts).getTime());
  return { pem, due: renewalTime(inspect(pem)).getTime() };
}

/** Backdates the certificate to expire in `inMs`, and returns the expiry. A running operator renews it at once. */
export async function expireCertificate(cluster: Cluster, ref: CertificateRef, inMs: number): Promise<Date> {
  return inspect(await issueEarlier(cluster, ref, ({ notAfter }) => Date.now() + inMs - notAfter.getTime())).notAfter;
}

/** `shiftOf` returns the milliseconds by which to move the validity period. */
async function issueEarlier(
  cluster: Cluster,
  { namespace, name, caSecret }: CertificateRef,
  shiftOf: (facts: CertificateFields) => number,
): Promise<string> {
  const [own, issuer] = await Promise.all([name, caSecret].map((one) => secretTexts(cluster, one, namespace)));
  const facts = inspect(own!('tls.crt'));
  const end = facts.notAfter.getTime();
  // Round down, because notBefore is a few minutes before the time of issue.
  const days = Math.floor((end - facts.notBefore.getTime()) / DAY_MS);
  const { certificatePem: pem, keyPem } = await issueCertificate({
    ...facts,
    ca: { certificatePem: issuer!('tls.crt'), keyPem: issuer!('tls.key') },
    now: new Date(end - days * DAY_MS + shiftOf(facts)),
    days,
  });
  await applyManifests(cluster, [
    {
      apiVersion: 'v1',
      kind: 'Secret',
      type: 'kubernetes.io/tls',
      metadata: { name, namespace },
      data: secretData({ 'tls.crt': pem, 'tls.key': keyPem }),
    },
  ]);
  return pem;
}
