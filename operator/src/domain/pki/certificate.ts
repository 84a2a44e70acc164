import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { type IssuedCertificate, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject } from '@quorum-operator/common/kube/types.ts';
import { controllerOf } from '../../runtime/ownership.ts';
import { manifest } from '../workload/children/manifest.ts';
import { type IssuingCa, issuingCa } from './ca.ts';
import { ensureManagedCertificate } from './cert-manager/certificate.ts';
import { type IssuerRef, issuerOf } from './cert-manager/issuer.ts';
import {
  type CertificateFields,
  inspect,
  isValidPair,
  matchesSubject,
  needsRenewal,
  rememberValidPair,
} from './inspect.ts';
import { lifetimeDays } from './lifetime.ts';
import {
  CaMissingError,
  CaUnusableError,
  type CertificateDeps,
  type CertificateRequest,
  type EnsuredCertificate,
  ensured,
  RENEWED_ANNOTATION,
  renewalRequest,
} from './request.ts';
import { secretData, secretText, tlsPair } from './secrets.ts';

export {
  CaMissingError,
  CaUnusableError,
  type CertificateDeps,
  type CertificateRequest,
  type EnsuredCertificate,
} from './request.ts';

/** Validity may exceed the requested lifetime by this much, because `notBefore` is backdated for clock skew. */
const LIFETIME_TOLERANCE_MS = 10 * 60_000;

/**
 * Ensures that a kubernetes.io/tls Secret contains a valid certificate: the leaf in `tls.crt`, its PKCS#8 key in
 * `tls.key` and the trusted CAs in `ca.crt`.
 *
 * A certificate is issued when it is missing, not yet valid or due for renewal. It is also issued when its names,
 * usages or CA changed, when a shorter lifetime or a renewal is requested, or when the Secret's contents do not match.
 * If only the trusted CAs changed, only `ca.crt` is updated. Otherwise nothing is written.
 * @throws CaMissingError if the CA's Secret is missing, or its subclass CaUnusableError if the CA cannot issue
 */
export async function ensureCertificate(
  deps: CertificateDeps,
  request: CertificateRequest,
): Promise<EnsuredCertificate> {
  const source = request.ca ?? (await certificateSource(deps, request));
  const key = { namespace: request.namespace, name: request.secretName };
  if ('issuer' in source) return ensureManagedCertificate(deps, request, source, () => readSecret(deps, key));
  const cached = deps.informers?.of(SECRETS).get(key);
  const isNew = cached === undefined && deps.informers?.isFollowing?.(request.namespace) === true;
  const live = cached ?? (isNew ? undefined : await deps.client.get(SECRETS, key));
  return isNew ? issueFirst(deps, request, source) : renew(deps, request, source, live);
}

/**
 * Keeps renewing a certificate that the spec no longer needs. Pods that have not restarted or were rolled back still
 * mount it, and a CA rotation waits for every certificate of the old CA. The common name is kept. Does nothing if the
 * Secret is missing or the user now supplies one with that name.
 */
export async function keepCertificate(
  deps: CertificateDeps,
  request: Omit<CertificateRequest, 'commonName'> & { readonly owner?: (KubeObject & { spec?: unknown }) | undefined },
): Promise<EnsuredCertificate | undefined> {
  const { namespace, secretName, owner } = request;
  const live = deps.informers?.of(SECRETS).get({ namespace, name: secretName });
  if (!live?.metadata.ownerReferences?.some(({ uid }) => uid === owner?.metadata.uid)) return undefined;
  if (JSON.stringify(owner?.spec).includes(`"${secretName}"`)) return undefined;
  return ensureCertificate(deps, { ...request, commonName: commonNameOf(live) ?? secretName });
}

function commonNameOf(secret: Secret): string | undefined {
  try {
    return inspect(secretText(secret, 'tls.crt') ?? '').commonName;
  } catch {
    return undefined; // a damaged certificate is reissued
  }
}

/** Does not read the Secret first. If the cache lagged and the Secret exists, it is checked as usual. */
async function issueFirst(
  deps: CertificateDeps,
  request: CertificateRequest,
  ca: IssuingCa,
): Promise<EnsuredCertificate> {
  const trust = ca.bundle ?? ca.certificatePem;
  const leaf = await issue(request, ca, deps.now());
  const { object, created } = await deps.applier.createOnly(SECRETS, certificateSecret(request, leaf, trust), null);
  return created
    ? ensured(request.secretName, inspect(leaf.certificatePem), trust, true)
    : renew(deps, request, ca, object);
}

async function renew(
  deps: CertificateDeps,
  request: CertificateRequest,
  source: IssuingCa,
  live: Secret | undefined,
): Promise<EnsuredCertificate> {
  const trust = source.bundle ?? source.certificatePem;
  const existing = reusableLeaf(live, request, source, deps.now());
  const isOrphan = live && request.owner && controllerOf(live)?.uid !== request.owner.metadata.uid;
  if (existing && secretText(live, 'ca.crt') === trust && !isOrphan)
    return ensured(request.secretName, existing.facts, trust, false);

  const leaf = existing?.pair ?? (await issue(request, source, deps.now()));
  await deps.applier.apply(SECRETS, certificateSecret(request, leaf, trust), live ?? null);
  return ensured(request.secretName, inspect(leaf.certificatePem), trust, existing === undefined);
}

function certificateSecret(request: CertificateRequest, leaf: IssuedCertificate, trust: string): Secret {
  const { namespace, secretName: name, labels, owner } = request;
  const renewedFor = renewalRequest(request);
  const annotations = renewedFor === undefined ? undefined : { [RENEWED_ANNOTATION]: renewedFor };
  return manifest(
    { kind: 'Secret', name, namespace, labels, annotations, owner },
    {
      type: 'kubernetes.io/tls',
      data: secretData({ 'tls.crt': leaf.certificatePem, 'tls.key': leaf.keyPem, 'ca.crt': trust }),
    },
  );
}

async function certificateSource(
  deps: Pick<CertificateDeps, 'client' | 'informers'>,
  { namespace, caNamespace = namespace }: CertificateRequest,
): Promise<IssuingCa | { readonly issuer: IssuerRef; readonly bundle: string }> {
  const key = { namespace, name: objectNames.organizationCa };
  const configMap = deps.informers?.of(CONFIGMAPS).get(key) ?? (await deps.client.get(CONFIGMAPS, key));
  const issuer = configMap && issuerOf(configMap);
  if (issuer) return { issuer, bundle: configMap.data?.['ca.crt'] ?? '' };
  const ca = issuingCa(await readSecret(deps, { ...key, namespace: caNamespace }));
  if (ca) return ca;
  throw new CaMissingError(
    `waiting for Secret ${caNamespace}/${objectNames.organizationCa}, the CA that the Consortium controller creates`,
  );
}

/** Falls back to the API server, so that a lagging cache cannot cause a second issuance. */
async function readSecret(deps: Pick<CertificateDeps, 'client' | 'informers'>, key: Key): Promise<Secret | undefined> {
  return deps.informers?.of(SECRETS).get(key) ?? (await deps.client.get(SECRETS, key));
}

async function issue(request: CertificateRequest, ca: IssuingCa, now: Date): Promise<IssuedCertificate> {
  try {
    const leaf = await issueCertificate({ ...request, ca, now, days: lifetimeDays(request) });
    rememberValidPair(leaf.certificatePem, leaf.keyPem, ca.certificatePem);
    return leaf;
  } catch (error) {
    const { namespace, secretName } = request;
    const cause = messageOf(error);
    throw new CaUnusableError(
      `Secret ${namespace}/${secretName} needs a new certificate, but issuing it failed: ${cause}`,
    );
  }
}

/** Returns the Secret's leaf, or undefined if it must be reissued. */
function reusableLeaf(
  live: Secret | undefined,
  request: CertificateRequest,
  ca: IssuingCa,
  now: Date,
): { pair: { certificatePem: string; keyPem: string }; facts: CertificateFields } | undefined {
  const pair = tlsPair(live);
  if (!pair || !isValidPair(pair.certificatePem, pair.keyPem, ca.certificatePem)) return undefined;
  const requested = renewalRequest(request);
  if (requested !== undefined && live?.metadata.annotations?.[RENEWED_ANNOTATION] !== requested) return undefined;
  const facts = inspect(pair.certificatePem);
  const validityMs = facts.notAfter.getTime() - facts.notBefore.getTime();
  if (validityMs > lifetimeDays(request) * 86_400_000 + LIFETIME_TOLERANCE_MS) return undefined;
  // Issued under a fast clock.
  if (facts.notBefore > now) return undefined;
  return needsRenewal(facts, now) || !matchesSubject(facts, request) ? undefined : { pair, facts };
}
