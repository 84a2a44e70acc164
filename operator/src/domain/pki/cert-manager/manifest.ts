import { type CertificateSubject, RSA_BITS } from '@quorum-operator/common/formats/x509.ts';
import { controllerReference, type KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { Certificate, IssuerRef } from './issuer.ts';

export interface ManagedCertificate extends CertificateSubject {
  readonly namespace: string;
  /** Name of the Certificate and of its Secret. */
  readonly name: string;
  readonly labels: Record<string, string>;
  readonly owner?: KubeObject | undefined;
  readonly issuer: IssuerRef;
  readonly hours: number;
}

/** Fraction of the lifetime that remains at renewal. Renewal is at 60 %, as for the operator's own certificates. */
const RENEW_BEFORE = 0.4;

/** The Certificate's Secret gets the operator's labels, so that the cache contains it. */
export function certificateManifest(certificate: ManagedCertificate): Certificate {
  const { namespace, name, labels, owner, issuer, hours } = certificate;
  return {
    apiVersion: 'cert-manager.io/v1',
    kind: 'Certificate',
    metadata: { name, namespace, labels, ...(owner ? { ownerReferences: [controllerReference(owner)] } : {}) },
    spec: {
      secretName: name,
      secretTemplate: { labels },
      commonName: certificate.commonName,
      ...list('dnsNames', certificate.dnsNames),
      ...list('ipAddresses', certificate.ipAddresses),
      ...list('uris', certificate.uris),
      usages: ['digital signature', ...certificate.usages.map((usage) => `${usage} auth`)],
      duration: `${hours}h0m0s`,
      renewBefore: `${Math.round(hours * RENEW_BEFORE)}h0m0s`,
      privateKey: { ...keyOf(certificate), encoding: 'PKCS8', rotationPolicy: 'Always' },
      revisionHistoryLimit: 1,
      issuerRef: { name: issuer.name, kind: issuer.kind, group: issuer.group },
    },
  };
}

function keyOf({ keyKind }: CertificateSubject): { readonly algorithm: 'RSA' | 'ECDSA'; readonly size: number } {
  return keyKind === 'rsa' ? { algorithm: 'RSA', size: RSA_BITS } : { algorithm: 'ECDSA', size: 256 };
}

function list(
  key: 'dnsNames' | 'ipAddresses' | 'uris',
  values: readonly string[] | undefined,
): Pick<Certificate['spec'], typeof key> {
  return values && values.length > 0 ? { [key]: values } : {};
}
