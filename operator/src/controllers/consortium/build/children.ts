import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { BuiltIn, Namespace } from '@quorum-operator/common/kube/manifests.ts';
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
import { type MemberDirectory, renderDirectory } from '../../../domain/directory/directory.ts';
import { bundle } from '../../../domain/pki/ca.ts';
import type { OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';
import { mayBeTrusted } from '../decide.ts';
import { hostedValidators, type Observation } from '../observation.ts';
import { configurationConfigMap } from '../transitions/config-map.ts';
import type { ForkPlan } from '../transitions/plan.ts';
import { memberBundles, organizationBundle } from '../trust.ts';
import { allowDns } from './allow-dns.ts';
import { allowMonitoring } from './allow-monitoring.ts';
import { caConfigMap, type MembersCa, membersCa, membersCaConfigMap } from './ca-config-map.ts';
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
  /** The object is no longer wanted, and is deleted if the operator created it. */
  readonly absent?: boolean;
}

/** The Namespace and its RoleBindings. The operator cannot read anything in the namespace until they exist. */
export function namespaceAndRbac(
  { metadata, spec }: Pick<Consortium, 'metadata' | 'spec'>,
  claim: Claim,
  operator: Observation['operator'] & { readonly openshift?: boolean },
  live?: Namespace,
): Child[] {
  const scope = { consortium: metadata.name, organization: claim.organization.name, namespace: claim.namespace };
  return [
    { type: NAMESPACES, manifest: namespace(scope, spec.environment, live) },
    { type: ROLEBINDINGS, manifest: roleBinding(scope, operator) },
    ...(operator.openshift ? [{ type: ROLEBINDINGS, manifest: sccBinding(scope) }] : []),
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
  // Publish no CA until it is certain that no two organizations share one.
  const isTrusted = mayBeTrusted(observation);
  const members = isTrusted ? memberBundles(observation) : undefined;
  const shared: Shared = {
    isTrusted,
    membersCa: members && membersCa(members),
    directory: directory && renderDirectory(directory),
  };
  return observation.organizations.flatMap((organization) => {
    const { name, namespace, tesseraNamespace } = organization;
    const scope: OrganizationScope = {
      consortium: observation.consortium.metadata.name,
      organization: name,
      namespace,
    };
    return [
      ...commonChildren(observation, shared, organization, scope),
      ...(forks && forks.accepted.length > 0
        ? [{ type: CONFIGMAPS, manifest: configurationConfigMap(scope, forks.configuration) }]
        : []),
      // A separate Tessera namespace gets CA certificates, but no chain configuration and no CA key.
      ...(tesseraNamespace === undefined
        ? []
        : commonChildren(observation, shared, organization, { ...scope, namespace: tesseraNamespace })),
    ];
  });
}

/** Content that is the same in every namespace, and so computed once. */
interface Shared {
  readonly isTrusted: boolean;
  readonly membersCa: MembersCa | undefined;
  readonly directory: string | undefined;
}

function commonChildren(
  observation: Observation,
  shared: Shared,
  organization: Observation['organizations'][number],
  scope: OrganizationScope,
): Child[] {
  return [
    { type: NETWORKPOLICIES, manifest: defaultDeny(scope) },
    { type: NETWORKPOLICIES, manifest: allowDns(scope, observation.operator.dns) },
    monitoring(observation, scope),
    { type: RESOURCEQUOTAS, manifest: quota(scope) },
    { type: LIMITRANGES, manifest: limitRange(scope) },
    ...peerServices(observation, scope),
    ...caBundles(observation, shared, organization, scope),
    ...(shared.directory ? [{ type: CONFIGMAPS, manifest: membersConfigMap(scope, shared.directory) }] : []),
  ];
}

function monitoring({ operator: { monitoringNamespace } }: Observation, scope: OrganizationScope): Child {
  const manifest = allowMonitoring(scope, monitoringNamespace ?? '');
  return { type: NETWORKPOLICIES, manifest, absent: monitoringNamespace === undefined };
}

function peerServices(observation: Observation, scope: OrganizationScope): Child[] {
  return hostedValidators(observation)
    .filter((node) => node.namespace === scope.namespace)
    .map((node) => ({ type: SERVICES, manifest: peerService({ ...scope, node: node.name }) }));
}

function caBundles(
  observation: Observation,
  { isTrusted, membersCa: members }: Shared,
  organization: Observation['organizations'][number],
  scope: OrganizationScope,
): Child[] {
  const configMap = (...[name, pem, issuer]: DropFirst<Parameters<typeof caConfigMap>>) => ({
    type: CONFIGMAPS,
    manifest: caConfigMap(scope, name, pem, issuer),
  });
  const own = isTrusted ? organizationBundle(organization) : undefined;
  return [
    configMap(objectNames.operatorCa, bundle([observation.operatorCa.caPem])),
    ...(own === undefined ? [] : [configMap(objectNames.organizationCa, own, organization.managed?.issuer)]),
    ...(members === undefined ? [] : [{ type: CONFIGMAPS, manifest: membersCaConfigMap(scope, members) }]),
  ];
}

type DropFirst<T extends readonly unknown[]> = T extends readonly [unknown, ...infer Rest] ? Rest : never;
