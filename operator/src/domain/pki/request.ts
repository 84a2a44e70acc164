import { GROUP } from '@quorum-operator/common/base/names.ts';
import type { CertificateSubject } from '@quorum-operator/common/formats/x509.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { timestamp } from '../../base/timestamp.ts';
import type { Applier } from '../../runtime/apply.ts';
import type { InformerView } from '../../runtime/informer.ts';
import type { IssuingCa } from './ca.ts';
import { type CertificateFields, certificatesOf, renewalTime, shortFingerprint } from './inspect.ts';

/** Annotation on a QuorumNode, TesseraNode or HsmSigner. Any new value reissues its certificates. */
export const RENEW_ANNOTATION = `${GROUP}/renew-certificates`;
/** Annotation on a certificate's Secret: the renewal request that it was issued for. */
export const RENEWED_ANNOTATION = `${GROUP}/renewed-for`;

/** With `informers`, Secrets are read from the cache first. */
export interface CertificateDeps {
  readonly client: Pick<KubeClient, 'get' | 'patch'>;
  readonly applier: Pick<Applier, 'apply' | 'createOnly'>;
  readonly informers?:
    | {
        of<T extends KubeObject>(type: ResourceType<T>): Pick<InformerView<T>, 'get'>;
        /** Whether the namespace's caches have synced. */
        isFollowing?(namespace: string): boolean;
      }
    | undefined;
  now(): Date;
}

export interface CertificateRequest extends CertificateSubject {
  readonly namespace: string;
  readonly secretName: string;
  readonly labels: Record<string, string>;
  /** Owner of the Secret, for garbage collection. Unlike a key, a certificate can always be reissued. */
  readonly owner?: KubeObject | undefined;
  /** Namespace of Secret `organization-ca`, if it differs from `namespace`, as for a Tessera in its own namespace. */
  readonly caNamespace?: string | undefined;
  /** Defaults to the organization's CA in Secret `organization-ca`, or its cert-manager issuer. */
  readonly ca?: IssuingCa | undefined;
  /** Lifetime. Defaults to the owner's LIFETIME_ANNOTATION, or else 90. */
  readonly days?: number | undefined;
}

export interface EnsuredCertificate {
  readonly secretName: string;
  /** RFC 3339, whole seconds. */
  readonly notAfter: string;
  /** Renewal time, at which the caller must reconcile again (see `secondsUntil`). */
  readonly renewAt: Date;
  /** SHA-256 of the leaf, hex. */
  readonly fingerprint: string;
  /** Identifies the CAs in `ca.crt`, regardless of their order. */
  readonly trusts: string;
  /** Whether this call wrote a new certificate. */
  readonly renewed: boolean;
}

/** The namespace has no CA yet. The Consortium controller creates it, so callers wait and do not stall. */
export class CaMissingError extends Error {
  override readonly name = 'CaMissingError';
}

/** The CA exists but is damaged or expired. Existing certificates work until they expire. */
export class CaUnusableError extends CaMissingError {}

export function renewalRequest({ owner }: Pick<CertificateRequest, 'owner'>): string | undefined {
  return owner?.metadata.annotations?.[RENEW_ANNOTATION] || undefined;
}

/** @param trust the PEM bundle in the Secret's `ca.crt` */
export function ensured(
  secretName: string,
  facts: CertificateFields,
  trust: string,
  renewed: boolean,
  renewAt: Date = renewalTime(facts),
): EnsuredCertificate {
  return {
    secretName,
    notAfter: timestamp(facts.notAfter),
    renewAt,
    fingerprint: facts.fingerprint,
    trusts: trustedIn(trust),
    renewed,
  };
}

/** Identifies a bundle. Pods record the value to show which CAs they read at startup. */
export function trustedIn(bundle: string): string {
  return certificatesOf(bundle).map(shortFingerprint).sort().join('-');
}
