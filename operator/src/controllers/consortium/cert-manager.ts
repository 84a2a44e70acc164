import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { ControllerDeps, ReadDeps } from '../../domain/deps.ts';
import type { Claim } from '../../domain/directory/claims.ts';
import { ISSUER_PROBE_NAME } from '../../domain/pki/annotations.ts';
import { bundle } from '../../domain/pki/ca.ts';
import { CERTIFICATES, type Certificate } from '../../domain/pki/cert-manager/issuer.ts';
import { certificateManifest } from '../../domain/pki/cert-manager/manifest.ts';
import { certificatesOf, inspect } from '../../domain/pki/inspect.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { organizationLabels } from '../../domain/workload/children/organization-labels.ts';
import type { CertManagerCa } from './observation.ts';

/**
 * Lifetime of the probe certificate. It is renewed after about 14 hours, so a new CA behind the issuer is trusted well
 * before most certificates switch to it.
 */
const PROBE_HOURS = 24;

type ManagedDeps = Pick<ControllerDeps, 'client' | 'applier' | 'informers' | 'now'>;

/** Requests a probe certificate from a namespace's issuer, only for its `ca.crt`, which reveals the CA to trust. */
export async function applyProbe(deps: ManagedDeps, consortium: Consortium, claim: Claim): Promise<void> {
  const { issuerRef: issuer } = consortium.spec;
  if (!issuer || claim.isTesseraNamespace) return;
  const { namespace, organization } = claim;
  const name = consortium.metadata.name;
  const desired = certificateManifest({
    namespace,
    name: ISSUER_PROBE_NAME,
    labels: organizationLabels(name, organization.name),
    issuer,
    hours: PROBE_HOURS,
    commonName: `${name}/${organization.name}`,
    usages: ['server'],
  });
  try {
    const live = await deps.client.get(CERTIFICATES, { namespace, name: ISSUER_PROBE_NAME });
    await deps.applier.apply(CERTIFICATES, desired, live ?? null);
  } catch (error) {
    // `gatherCertManagerCa` gets the same error and reports it.
    if (!unavailable(error)) throw error;
  }
}

/**
 * Collects the CAs that an organization must trust under cert-manager: the probe's, and those of certificates still in
 * use.
 * @param namespaces the organization's namespace, which holds the probe, then its Tessera namespace
 */
export async function gatherCertManagerCa(
  deps: ReadDeps<'now'>,
  namespaces: readonly string[],
  issuer: NonNullable<Consortium['spec']['issuerRef']>,
): Promise<CertManagerCa> {
  const namespace = namespaces[0]!;
  let certificate: Certificate | undefined;
  try {
    certificate = await deps.client.get(CERTIFICATES, { namespace, name: ISSUER_PROBE_NAME });
  } catch (error) {
    if (!unavailable(error)) throw error;
    return { issuer, problem: `cert-manager cannot be used: ${(error as KubeApiError).message}` };
  }
  if (!certificate)
    return { issuer, problem: 'cert-manager is not installed: the API server has no Certificate resource.' };
  const secrets = namespaces
    .flatMap((one) => deps.informers.of(SECRETS).list(one))
    .filter(({ type }) => type === 'kubernetes.io/tls');
  const probe = secrets.find(({ metadata }) => metadata.name === ISSUER_PROBE_NAME);
  const trusted = certificatesOf(secretText(probe, 'ca.crt') ?? '');
  if (trusted.length === 0) return { issuer, problem: problemOf(certificate, probe, namespace) };
  const inUse = secrets.flatMap((secret) => certificatesOf(secretText(secret, 'ca.crt') ?? ''));
  const valid = (pem: string) => inspect(pem).notAfter > deps.now();
  return { issuer, bundle: bundle([...trusted, ...[...new Set(inUse)].filter(valid).sort()]) };
}

function problemOf(certificate: Certificate, secret: Secret | undefined, namespace: string): string {
  const where = `Certificate ${namespace}/${ISSUER_PROBE_NAME}`;
  if (secretText(secret, 'tls.crt')) {
    return `${where} was issued without ca.crt, so its CA is unknown. Use an issuer that provides ca.crt, such as CA or Vault.`;
  }
  const conditions = certificate.status?.conditions ?? [];
  const ready = conditions.find(({ type, status }) => type === 'Ready' && status !== 'True');
  return `waiting for cert-manager to issue ${where}${ready?.message ? `: ${ready.message}` : ''}`;
}

function unavailable(error: unknown): boolean {
  return error instanceof KubeApiError && (error.isNotFound || error.isForbidden);
}
