import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { MEMBER_CAS_ANNOTATION } from '../../../domain/pki/annotations.ts';
import { bundle } from '../../../domain/pki/ca.ts';
import { ISSUER_ANNOTATION, type IssuerRef, renderIssuer } from '../../../domain/pki/cert-manager/issuer.ts';
import { trustedIn } from '../../../domain/pki/request.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';

/** ConfigMaps with key `ca.crt`: the organization's CA, the bundle of all organizations' CAs, and the operator's CA. */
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

/** @param members PEM CA certificates by organization */
export function membersCaConfigMap(scope: OrganizationScope, members: ReadonlyMap<string, string>): ConfigMap {
  const configMap = caConfigMap(scope, objectNames.membersCa, bundle([...members.values()]));
  const owners = Object.fromEntries([...members].map(([name, pem]) => [name, trustedIn(pem)]));
  const annotations = { [MEMBER_CAS_ANNOTATION]: JSON.stringify(owners) };
  return { ...configMap, metadata: { ...configMap.metadata, annotations } };
}
