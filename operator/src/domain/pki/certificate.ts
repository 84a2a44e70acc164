import { objectNames } from '@quorum-operator/common/base/names.ts';
import { type IssuedCertificate, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { CONFIGMAPS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject } from '@quorum-operator/common/kube/types.ts';
import { manifest } from '../workload/manifest.ts';
import { type IssuingAuthority, issuingAuthority } from './authority.ts';
import { ensureManagedCertificate } from './cert-manager/certificate.ts';
import { type IssuerRef, issuerOf } from './cert-manager/issuer.ts';
import { belongsTogether, type CertificateFacts, inspect, knowTogether, needsRenewal, saysExactly } from './inspect.ts';
import { lifeOf } from './life.ts';
import {
  AuthorityMissingError,
  AuthorityUnusableError,
  type CertificateDeps,
  type CertificateRequest,
  type EnsuredCertificate,
  ensured,
  RENEWED_ANNOTATION,
  renewalRequest,
} from './request.ts';
import { secretData, secretText, tlsPair } from './secrets.ts';

export {
  AuthorityMissingError,
  AuthorityUnusableError,
  type CertificateDeps,
  type CertificateRequest,
  type EnsuredCertificate,
} from './request.ts';

/** A certificate may live this much longer than is asked for: it begins before its issue, since clocks differ. */
const LIFE_TOLERANCE_MS = 10 * 60_000;

/**
 * Sees to it that a Secret (kubernetes.io/tls: `tls.crt` leaf, `tls.key` PKCS#8, `ca.crt` authorities to trust) holds a good certificate.
 *
 * It is issued when missing or not yet valid, and again when two thirds of its life are nearly used, its names or usages changed, a shorter life is asked for,
 * another authority issues now, a person asks by annotation of the owner, or what the Secret holds does not belong together. When only the trusted
 * authorities changed, `ca.crt` follows and the leaf stays. Otherwise nothing is written.
 * @throws AuthorityMissingError when the authority's Secret is not there; AuthorityUnusableError, a kind of it, when it issues nothing.
 */
export async function ensureCertificate(
  deps: CertificateDeps,
  request: CertificateRequest,
): Promise<EnsuredCertificate> {
  const source = request.authority ?? (await certificateSource(deps, request));
  const key = { namespace: request.namespace, name: request.secretName };
  if ('issuer' in source) return ensureManagedCertificate(deps, request, source, () => readSecret(deps, key));
  const cached = deps.informers?.of(SECRETS).get(key);
  const isNew = cached === undefined && deps.informers?.isFollowing?.(request.namespace) === true;
  const live = cached ?? (isNew ? undefined : await deps.client.get(SECRETS, key));
  return isNew ? first(deps, request, source) : renew(deps, request, source, live);
}

/**
 * The same for a certificate that the spec asks for no more. Pods that did not restart yet, or go back to what they ran before, still mount it, and a rotation
 * of the authority waits for whatever it issued. It keeps its common name; one that is not there is not made, and what a user brings under its name is his.
 */
export async function keepCertificate(
  deps: CertificateDeps,
  request: Omit<CertificateRequest, 'commonName'>,
): Promise<EnsuredCertificate | undefined> {
  const { namespace, secretName, owner } = request;
  const live = deps.informers?.of(SECRETS).get({ namespace, name: secretName });
  if (!live?.metadata.ownerReferences?.some(({ uid }) => uid === owner?.metadata.uid)) return undefined;
  if (JSON.stringify(owner?.spec).includes(`"${secretName}"`)) return undefined;
  return ensureCertificate(deps, { ...request, commonName: commonNameOf(live) ?? secretName });
}

function commonNameOf(secret: KubeObject): string | undefined {
  try {
    return inspect(secretText(secret, 'tls.crt') ?? '').commonName;
  } catch {
    return undefined; // damaged: it is issued anew
  }
}

/**
 * A first certificate, without asking whether there is one: a create fails where the cache lagged, and what is there is
 * looked at as ever.
 */
async function first(
  deps: CertificateDeps,
  request: CertificateRequest,
  authority: IssuingAuthority,
): Promise<EnsuredCertificate> {
  const trust = authority.bundle ?? authority.certificatePem;
  const leaf = await issue(request, authority, deps.now());
  const { object, created } = await deps.applier.createOnly(SECRETS, certificateSecret(request, leaf, trust), null);
  return created
    ? ensured(request.secretName, inspect(leaf.certificatePem), trust, true)
    : renew(deps, request, authority, object);
}

/** Keeps what the Secret holds, or puts a new certificate there. */
async function renew(
  deps: CertificateDeps,
  request: CertificateRequest,
  source: IssuingAuthority,
  live: KubeObject | undefined,
): Promise<EnsuredCertificate> {
  const trust = source.bundle ?? source.certificatePem;
  const held = goodLeaf(live, request, source, deps.now());
  if (held && secretText(live, 'ca.crt') === trust) return ensured(request.secretName, held.facts, trust, false);

  const leaf = held?.pair ?? (await issue(request, source, deps.now()));
  await deps.applier.apply(SECRETS, certificateSecret(request, leaf, trust), live ?? null);
  return ensured(request.secretName, inspect(leaf.certificatePem), trust, held === undefined);
}

function certificateSecret(request: CertificateRequest, leaf: IssuedCertificate, trust: string): KubeObject {
  const { namespace, secretName: name, labels, owner } = request;
  const renewedFor = renewalRequest(request);
  const annotations = renewedFor === undefined ? undefined : { [RENEWED_ANNOTATION]: renewedFor };
  return manifest(
    { apiVersion: 'v1', kind: 'Secret', name, namespace, labels, annotations, owner },
    {
      type: 'kubernetes.io/tls',
      data: secretData({ 'tls.crt': leaf.certificatePem, 'tls.key': leaf.keyPem, 'ca.crt': trust }),
    },
  );
}

/** Where the certificates of a namespace come from, by what the Consortium's controller left there. */
async function certificateSource(
  deps: Pick<CertificateDeps, 'client' | 'informers'>,
  { namespace, authorityNamespace = namespace }: CertificateRequest,
): Promise<IssuingAuthority | { readonly issuer: IssuerRef; readonly bundle: string }> {
  const key = { namespace, name: objectNames.organizationCa };
  const configMap = deps.informers?.of(CONFIGMAPS).get(key) ?? (await deps.client.get(CONFIGMAPS, key));
  const issuer = configMap && issuerOf(configMap);
  if (issuer) return { issuer, bundle: String(configMap.data?.['ca.crt'] ?? '') };
  const authority = issuingAuthority(await readSecret(deps, { ...key, namespace: authorityNamespace }));
  if (authority) return authority;
  throw new AuthorityMissingError(
    `waiting for Secret ${authorityNamespace}/${objectNames.organizationCa}, the CA that the Consortium controller creates`,
  );
}

/** A Secret from the cache; one that the cache does not have is asked for, so a cache that lags cannot cause a second issue. */
async function readSecret(
  deps: Pick<CertificateDeps, 'client' | 'informers'>,
  key: Key,
): Promise<KubeObject | undefined> {
  return deps.informers?.of(SECRETS).get(key) ?? (await deps.client.get(SECRETS, key));
}

async function issue(request: CertificateRequest, authority: IssuingAuthority, now: Date): Promise<IssuedCertificate> {
  try {
    const leaf = await issueCertificate({ ...request, authority, now, days: lifeOf(request) });
    knowTogether(leaf.certificatePem, leaf.keyPem, authority.certificatePem);
    return leaf;
  } catch (error) {
    const { namespace, secretName } = request;
    const why = error instanceof Error ? error.message : String(error);
    throw new AuthorityUnusableError(
      `Secret ${namespace}/${secretName} needs a new certificate, but issuing it failed: ${why}`,
    );
  }
}

/** The leaf that a Secret holds, unless another one is needed. */
function goodLeaf(
  live: KubeObject | undefined,
  request: CertificateRequest,
  authority: IssuingAuthority,
  now: Date,
): { pair: { certificatePem: string; keyPem: string }; facts: CertificateFacts } | undefined {
  const pair = tlsPair(live);
  if (!pair || !belongsTogether(pair.certificatePem, pair.keyPem, authority.certificatePem)) return undefined;
  const asked = renewalRequest(request);
  if (asked !== undefined && live?.metadata.annotations?.[RENEWED_ANNOTATION] !== asked) return undefined;
  const facts = inspect(pair.certificatePem);
  const lives = facts.notAfter.getTime() - facts.notBefore.getTime();
  if (lives > lifeOf(request) * 86_400_000 + LIFE_TOLERANCE_MS) return undefined;
  // Issued under a fast clock.
  if (facts.notBefore > now) return undefined;
  return needsRenewal(facts, now) || !saysExactly(facts, request) ? undefined : { pair, facts };
}
