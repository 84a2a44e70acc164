import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import {
  CONFIGMAPS,
  LIMITRANGES,
  NAMESPACES,
  NETWORKPOLICIES,
  RESOURCEQUOTAS,
  ROLEBINDINGS,
  SERVICES,
} from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { peerService } from '../../../domain/consensus/peer-service.ts';
import type { Claim } from '../../../domain/directory/claims.ts';
import { type MemberDirectory, sortDirectory } from '../../../domain/directory/directory.ts';
import { bundle } from '../../../domain/pki/authority.ts';
import type { Place } from '../../../domain/workload/organization-labels.ts';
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

/** A manifest together with the resource it is applied to. */
export interface Child {
  readonly type: ResourceType;
  readonly manifest: KubeObject;
}

/** What must be there before anything can be read in a namespace: the namespace and the operator's rights in it. */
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
 * Everything that is applied (and put back when somebody edits it) in the namespaces of ours. Keys, authorities and genesis are not here: they are
 * created once, see `decide`.
 * @param directory undefined while a validator's key or address is unknown; the stored directory stays as it is then.
 */
export function children(
  observation: Observation,
  directory: MemberDirectory | undefined,
  forks?: ForkPlan | undefined,
): Child[] {
  return observation.organizations.flatMap((organization) => {
    const { name, namespace, segment } = organization;
    const place: Place = { consortium: observation.consortium.metadata.name, organization: name, namespace };
    return [
      ...everywhere(observation, directory, organization, place),
      ...(forks && forks.accepted.length > 0
        ? [{ type: CONFIGMAPS, manifest: configurationConfigMap(place, forks.configuration) }]
        : []),
      // No chain is there, and no authority's key: certificates alone.
      ...(segment === undefined
        ? []
        : everywhere(observation, directory, organization, { ...place, namespace: segment })),
    ];
  });
}

/** What each namespace of an organization has, also that of its transaction managers, in which no node is. */
function everywhere(
  observation: Observation,
  directory: MemberDirectory | undefined,
  organization: Observation['organizations'][number],
  place: Place,
): Child[] {
  return [
    { type: NETWORKPOLICIES, manifest: defaultDeny(place) },
    { type: NETWORKPOLICIES, manifest: allowDns(place, observation.operator.dns) },
    ...monitoring(observation, place),
    { type: RESOURCEQUOTAS, manifest: quota(place) },
    { type: LIMITRANGES, manifest: limitRange(place) },
    ...peerServices(observation, place),
    ...trust(observation, organization, place),
    ...(directory ? [{ type: CONFIGMAPS, manifest: membersConfigMap(place, sortDirectory(directory)) }] : []),
  ];
}

function monitoring({ operator: { monitoringNamespace } }: Observation, place: Place): Child[] {
  if (monitoringNamespace === undefined) return [];
  return [{ type: NETWORKPOLICIES, manifest: allowMonitoring(place, monitoringNamespace) }];
}

function peerServices(observation: Observation, place: Place): Child[] {
  return hostedValidators(observation)
    .filter((node) => node.namespace === place.namespace)
    .map((node) => ({ type: SERVICES, manifest: peerService({ ...place, node: node.name }) }));
}

function trust(observation: Observation, organization: Observation['organizations'][number], place: Place): Child[] {
  const configMap = (...[name, pem, issuer]: DropFirst<Parameters<typeof caConfigMap>>) => ({
    type: CONFIGMAPS,
    manifest: caConfigMap(place, name, pem, issuer),
  });
  // Nothing is to rest on an authority of which it is not certain that it is one organization's alone.
  const own = mayBeTrusted(observation) ? organizationBundle(organization) : undefined;
  const members = mayBeTrusted(observation) ? memberBundles(observation) : undefined;
  return [
    configMap(objectNames.operatorCa, bundle([observation.operatorAuthority.caPem])),
    ...(own === undefined ? [] : [configMap(objectNames.organizationCa, own, organization.managed?.issuer)]),
    ...(members === undefined ? [] : [{ type: CONFIGMAPS, manifest: membersCaConfigMap(place, members) }]),
  ];
}

type DropFirst<T extends readonly unknown[]> = T extends readonly [unknown, ...infer Rest] ? Rest : never;
