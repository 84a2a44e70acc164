import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { MEMBER_CAS_ANNOTATION } from '../../../domain/pki/annotations.ts';
import { bundle } from '../../../domain/pki/ca.ts';
import { ISSUER_ANNOTATION, type IssuerRef, renderIssuer } from '../../../domain/pki/cert-manager/issuer.ts';
import { trustedIn } from '../../../domain/pki/request.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';

/** ConfigMaps with key `ca.crt`: the organization's CA, the peer organizations' CAs, and the operator's CA. */
export const caConfigMaps = [objectNames.organizationCa, objectNames.membersCa, objectNames.operatorCa] as const;

export function caConfigMap(
  scope: OrganizationScope,
  name: (typeof caConfigMaps)[number],
  pem: string,
  issuer?: IssuerRef,
): ConfigMap {
  return manifest(
    {
      kind: 'ConfigMap',
      name,
      ...inOrganization(scope),
      annotations: issuer && { [ISSUER_ANNOTATION]: renderIssuer(issuer) },
    },
    { data: { 'ca.crt': pem } },
  );
}

export interface MembersCa {
  readonly pem: string;
  readonly annotations: Record<string, string>;
}

/** @param members PEM CA certificates by organization */
export function membersCa(members: ReadonlyMap<string, string>): MembersCa {
  const owners = Object.fromEntries([...members].map(([name, pem]) => [name, trustedIn(pem)]));
  return { pem: bundle([...members.values()]), annotations: { [MEMBER_CAS_ANNOTATION]: JSON.stringify(owners) } };
}

export function membersCaConfigMap(scope: OrganizationScope, { pem, annotations }: MembersCa): ConfigMap {
  const configMap = caConfigMap(scope, objectNames.membersCa, pem);
  return { ...configMap, metadata: { ...configMap.metadata, annotations } };
}
