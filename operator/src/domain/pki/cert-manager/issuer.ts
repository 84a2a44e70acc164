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

/** On ConfigMap `organization-ca`: the namespace's issuer, as JSON. If absent, the organization's own CA issues. */
export const ISSUER_ANNOTATION = `${GROUP}/issuer`;

export function issuerOf(configMap: ConfigMap): IssuerRef | undefined {
  const text = configMap.metadata.annotations?.[ISSUER_ANNOTATION];
  if (text === undefined) return undefined;
  const { name, kind, group } = JSON.parse(text) as IssuerRef;
  return { name, kind, group };
}

export function renderIssuer({ name, kind, group }: IssuerRef): string {
  return JSON.stringify({ name, kind, group });
}
