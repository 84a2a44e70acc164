import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { isInFuture } from '@quorum-operator/common/kube/server-clock.ts';
import { timestamp } from '../../../base/timestamp.ts';
import { nameConflict } from '../../../runtime/ownership.ts';
import { type CertificateFields, inspect, matchesSubject } from '../inspect.ts';
import { lifetimeDays } from '../lifetime.ts';
import {
  CaMissingError,
  type CertificateDeps,
  type CertificateRequest,
  type EnsuredCertificate,
  ensured,
  RENEWED_ANNOTATION,
  renewalRequest,
} from '../request.ts';
import { secretText, tlsPair } from '../secrets.ts';
import { CERTIFICATES, type Certificate, type IssuerRef } from './issuer.ts';
import { certificateManifest } from './manifest.ts';

/** The minimum duration that cert-manager accepts. */
const SHORTEST_HOURS = 1;

/** cert-manager has not issued the certificate yet. */
export class CertificatePendingError extends CaMissingError {}

/**
 * Applies a cert-manager Certificate with the requested names, usages, lifetime and key. cert-manager handles renewal.
 * @throws CertificatePendingError with cert-manager's message, while the Secret lacks the requested certificate
 */
export async function ensureManagedCertificate(
  deps: CertificateDeps,
  request: CertificateRequest,
  source: { readonly issuer: IssuerRef; readonly bundle: string },
  readSecret: () => Promise<Secret | undefined>,
): Promise<EnsuredCertificate> {
  const { namespace, secretName: name, labels, owner } = request;
  const desired = certificateManifest({
    ...request,
    name,
    labels,
    owner,
    issuer: source.issuer,
    hours: Math.max(SHORTEST_HOURS, Math.ceil(lifetimeDays(request) * 24)),
  });
  const live = await deps.client.get(CERTIFICATES, { namespace, name });
  // cert-manager overwrites any Secret that a Certificate names.
  const target = live ? undefined : await readSecret();
  const conflict = target && nameConflict({ apiVersion: 'v1', kind: 'Secret', metadata: desired.metadata }, target);
  if (conflict) throw conflict;
  const { object: certificate } = await deps.applier.apply(CERTIFICATES, desired, live ?? null);
  const requested = await requestRenewal(deps, certificate, renewalRequest(request));
  const secret = await readSecret();
  const pair = tlsPair(secret);
  const facts = pair && readable(pair.certificatePem);
  if (!facts || requested || !matchesSubject(facts, request) || facts.notAfter <= deps.now()) {
    throw new CertificatePendingError(
      `waiting for cert-manager to issue Certificate ${namespace}/${name} from ${source.issuer.kind} ${source.issuer.name}${notReadyMessage(certificate)}`,
    );
  }
  if (isInFuture(facts.notBefore, deps.now())) {
    throw new CertificatePendingError(
      `cert-manager issued Certificate ${namespace}/${name}, but it is not valid before ${facts.notBefore.toISOString()}. Correct the issuer's clock, then run: cmctl renew -n ${namespace} ${name}`,
    );
  }
  const renewal = Date.parse(certificate.status?.renewalTime ?? '');
  // geth and Tessera trust the `ca.crt` that cert-manager wrote next to their certificate, so prefer it to the
  // organization's bundle.
  const trust = secretText(secret, 'ca.crt') ?? source.bundle;
  return ensured(name, facts, trust, false, Number.isNaN(renewal) ? undefined : new Date(renewal));
}

/** Treats a damaged certificate as missing. cert-manager repairs its Secret. */
function readable(pem: string): CertificateFields | undefined {
  try {
    return inspect(pem);
  } catch {
    return undefined;
  }
}

/** Requests a renewal by setting condition Issuing, as `cmctl renew` does. Returns true if this call requested one. */
async function requestRenewal(
  deps: CertificateDeps,
  certificate: Certificate,
  request: string | undefined,
): Promise<boolean> {
  const { name, namespace, annotations, resourceVersion } = certificate.metadata;
  if (request === undefined || annotations?.[RENEWED_ANNOTATION] === request) return false;
  const key = { name, namespace };
  const others = (certificate.status?.conditions ?? []).filter(({ type }) => type !== 'Issuing');
  const issuing = {
    type: 'Issuing',
    status: 'True',
    reason: 'ManuallyTriggered',
    message: 'Certificate re-issuance manually triggered',
    lastTransitionTime: timestamp(deps.now()),
    observedGeneration: certificate.metadata.generation,
  };
  await deps.client.patch(
    CERTIFICATES,
    key,
    { metadata: { resourceVersion }, status: { conditions: [...others, issuing] } },
    { subresource: 'status' },
  );
  await deps.client.patch(CERTIFICATES, key, { metadata: { annotations: { [RENEWED_ANNOTATION]: request } } });
  return true;
}

function notReadyMessage(certificate: Certificate): string {
  const ready = certificate.status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.message && ready.status !== 'True'
    ? `: ${ready.message}`
    : '. Check that the cert-manager controller is running';
}
