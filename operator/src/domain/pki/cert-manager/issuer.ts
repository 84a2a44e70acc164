import { GROUP } from '@quorum-operator/common/base/names.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';

/** The fields of a cert-manager.io/v1 Certificate that the operator uses. */
export interface Certificate extends KubeObject {
  kind: 'Certificate';
  spec: {
    secretName: string;
    secretTemplate: { labels: Record<string, string> };
    commonName: string;
    dnsNames?: readonly string[];
    ipAddresses?: readonly string[];
    uris?: readonly string[];
    usages: readonly string[];
    duration: string;
    renewBefore: string;
    privateKey: { algorithm: 'RSA' | 'ECDSA'; size: number; encoding: 'PKCS8'; rotationPolicy: 'Always' };
    revisionHistoryLimit: number;
    issuerRef: IssuerRef;
  };
  status?: { conditions?: readonly { type: string; status: string; message?: string }[]; renewalTime?: string };
}

export const CERTIFICATES: ResourceType<Certificate> = Object.freeze({
  group: 'cert-manager.io',
  version: 'v1',
  plural: 'certificates',
  kind: 'Certificate',
  namespaced: true,
});

/** A cert-manager issuer. An Issuer must exist in the namespace of each certificate. */
export interface IssuerRef {
  readonly name: string;
  readonly kind: string;
  readonly group: string;
}

/**
 * Annotation on ConfigMap `organization-ca`: the issuer of the namespace's certificates, as JSON. If absent, the
 * organization's own CA issues them.
 */
export const ISSUER_ANNOTATION = `${GROUP}/issuer`;

/** Reads the issuer from ConfigMap `organization-ca`. */
export function issuerOf(configMap: ConfigMap): IssuerRef | undefined {
  const text = configMap.metadata.annotations?.[ISSUER_ANNOTATION];
  if (text === undefined) return undefined;
  const { name, kind, group } = JSON.parse(text) as IssuerRef;
  return { name, kind, group };
}

/** Renders the value of ISSUER_ANNOTATION. */
export function renderIssuer({ name, kind, group }: IssuerRef): string {
  return JSON.stringify({ name, kind, group });
}
