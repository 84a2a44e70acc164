import { issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { type CertificateFacts, inspect, renewalTime } from '@quorum-operator/operator/domain/pki/inspect.ts';
import { secretData } from '@quorum-operator/operator/domain/pki/secrets.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { secretTexts } from './manager-calls.ts';

const DAY_MS = 86_400_000;

export interface AgedCertificate {
  readonly pem: string;
  /** When the operator replaces it by age, ms since 1970. */
  readonly due: number;
}

interface Place {
  readonly namespace: string;
  readonly name: string;
  /** Secret of the authority that issues it, in the same namespace. */
  readonly authority: string;
}

/**
 * Puts a certificate into a Secret that differs from the one there by its age alone: its authority issues it as if that had been so long ago that the operator
 * replaces it soon.
 * @param dueInMs time until then
 */
export async function ageCertificate(cluster: Cluster, place: Place, dueInMs: number): Promise<AgedCertificate> {
  const pem = await issueEarlier(cluster, place, (facts) => Date.now() + dueInMs - renewalTime(facts).getTime());
  return { pem, due: renewalTime(inspect(pem)).getTime() };
}

/**
 * The same, of such an age that it ends soon. An operator that runs replaces it at once.
 * @returns when it ends
 */
export async function endCertificate(cluster: Cluster, place: Place, inMs: number): Promise<Date> {
  return inspect(await issueEarlier(cluster, place, ({ notAfter }) => Date.now() + inMs - notAfter.getTime())).notAfter;
}

/** @param shiftOf ms by which its life is moved */
async function issueEarlier(
  cluster: Cluster,
  { namespace, name, authority }: Place,
  shiftOf: (facts: CertificateFacts) => number,
): Promise<string> {
  const [own, issuer] = await Promise.all([name, authority].map((one) => secretTexts(cluster, one, namespace)));
  const facts = inspect(own!('tls.crt'));
  const end = facts.notAfter.getTime();
  // beginning a few minutes before its issue, it lives a little longer than that
  const days = Math.floor((end - facts.notBefore.getTime()) / DAY_MS);
  const { certificatePem: pem, keyPem } = await issueCertificate({
    ...facts,
    authority: { certificatePem: issuer!('tls.crt'), keyPem: issuer!('tls.key') },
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
