import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { BuiltIn } from '@quorum-operator/common/kube/manifests.ts';
import {
  CONFIGMAPS,
  LIMITRANGES,
  NAMESPACES,
  NETWORKPOLICIES,
  RESOURCEQUOTAS,
  ROLEBINDINGS,
  SERVICES,
} from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { peerService } from '../../../domain/consensus/peer-service.ts';
import type { Claim } from '../../../domain/directory/claims.ts';
import { type MemberDirectory, sortDirectory } from '../../../domain/directory/directory.ts';
import { bundle } from '../../../domain/pki/ca.ts';
import type { OrganizationScope } from '../../../domain/workload/organization-labels.ts';
import { mayBeTrusted } from '../decide.ts';
import { hostedValidators, type Observation } from '../observation.ts';
import { configurationConfigMap } from '../transitions/config-map.ts';
import type { ForkPlan } from '../transitions/plan.ts';
import { memberBundles, organizationBundle } from '../trust.ts';
import { allowDns } from './allow-dns.ts';
import { allowMonitoring } from './allow-monitoring.ts';
import { caConfigMap, membersCaConfigMap } from './ca-config-map.ts';
import { defaultDeny } from './default-deny.ts';
import { limitRange } from './limit-range.ts';
import { membersConfigMap } from './members-config-map.ts';
import { namespace } from './namespace.ts';
import { quota } from './quota.ts';
import { roleBinding } from './role-binding.ts';
import { sccBinding } from './scc-binding.ts';

export interface Child {
  readonly type: ResourceType;
  readonly manifest: BuiltIn;
}

/** The Namespace and its RoleBindings. The operator cannot read anything in the namespace until they exist. */
export function foundation(
  { metadata, spec }: Pick<Consortium, 'metadata' | 'spec'>,
  claim: Claim,
  operator: Observation['operator'] & { readonly openshift?: boolean },
): Child[] {
  const place = { consortium: metadata.name, organization: claim.organization.name, namespace: claim.namespace };
  return [
    { type: NAMESPACES, manifest: namespace(place, spec.environment) },
    { type: ROLEBINDINGS, manifest: roleBinding(place, operator) },
    ...(operator.openshift ? [{ type: ROLEBINDINGS, manifest: sccBinding(place) }] : []),
  ];
}

/**
 * Builds the objects that are applied to the hosted namespaces on every reconcile. Keys, CAs and the genesis are
 * created once instead (see `decide`).
 * @param directory undefined while a validator's key or address is unknown, which leaves the stored directory unchanged
 */
export function children(
  observation: Observation,
  directory: MemberDirectory | undefined,
  forks?: ForkPlan | undefined,
): Child[] {
  return observation.organizations.flatMap((organization) => {
    const { name, namespace, tesseraNamespace } = organization;
    const place: OrganizationScope = {
      consortium: observation.consortium.metadata.name,
      organization: name,
      namespace,
    };
    return [
      ...commonChildren(observation, directory, organization, place),
      ...(forks && forks.accepted.length > 0
        ? [{ type: CONFIGMAPS, manifest: configurationConfigMap(place, forks.configuration) }]
        : []),
      // A separate Tessera namespace gets CA certificates, but no chain configuration and no CA key.
      ...(tesseraNamespace === undefined
        ? []
        : commonChildren(observation, directory, organization, { ...place, namespace: tesseraNamespace })),
    ];
  });
}

function commonChildren(
  observation: Observation,
  directory: MemberDirectory | undefined,
  organization: Observation['organizations'][number],
  place: OrganizationScope,
): Child[] {
  return [
    { type: NETWORKPOLICIES, manifest: defaultDeny(place) },
    { type: NETWORKPOLICIES, manifest: allowDns(place, observation.operator.dns) },
    ...monitoring(observation, place),
    { type: RESOURCEQUOTAS, manifest: quota(place) },
    { type: LIMITRANGES, manifest: limitRange(place) },
    ...peerServices(observation, place),
    ...caBundles(observation, organization, place),
    ...(directory ? [{ type: CONFIGMAPS, manifest: membersConfigMap(place, sortDirectory(directory)) }] : []),
  ];
}

function monitoring({ operator: { monitoringNamespace } }: Observation, place: OrganizationScope): Child[] {
  if (monitoringNamespace === undefined) return [];
  return [{ type: NETWORKPOLICIES, manifest: allowMonitoring(place, monitoringNamespace) }];
}

function peerServices(observation: Observation, place: OrganizationScope): Child[] {
  return hostedValidators(observation)
    .filter((node) => node.namespace === place.namespace)
    .map((node) => ({ type: SERVICES, manifest: peerService({ ...place, node: node.name }) }));
}

function caBundles(
  observation: Observation,
  organization: Observation['organizations'][number],
  place: OrganizationScope,
): Child[] {
  const configMap = (...[name, pem, issuer]: DropFirst<Parameters<typeof caConfigMap>>) => ({
    type: CONFIGMAPS,
    manifest: caConfigMap(place, name, pem, issuer),
  });
  // Publish no CA until it is certain that no two organizations share one.
  const own = mayBeTrusted(observation) ? organizationBundle(organization) : undefined;
  const members = mayBeTrusted(observation) ? memberBundles(observation) : undefined;
  return [
    configMap(objectNames.operatorCa, bundle([observation.operatorCa.caPem])),
    ...(own === undefined ? [] : [configMap(objectNames.organizationCa, own, organization.managed?.issuer)]),
    ...(members === undefined ? [] : [{ type: CONFIGMAPS, manifest: membersCaConfigMap(place, members) }]),
  ];
}

type DropFirst<T extends readonly unknown[]> = T extends readonly [unknown, ...infer Rest] ? Rest : never;
