import type {
  ClusterRole,
  ConfigMap,
  ControllerRevision,
  CoreEvent,
  CustomResourceDefinition,
  Deployment,
  EndpointSlice,
  Job,
  KubeEvent,
  KubeNode,
  Lease,
  LimitRange,
  Namespace,
  NetworkPolicy,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  ResourceQuota,
  Role,
  RoleBinding,
  Secret,
  Service,
  ServiceAccount,
  StatefulSet,
} from './manifests.ts';
import type { KubeObject, ResourceType } from './types.ts';

function resource<T extends KubeObject>(
  group: string,
  version: string,
  plural: string,
  kind: T['kind'],
  namespaced = true,
): ResourceType<T> {
  return Object.freeze({ group, version, plural, kind, namespaced });
}

export const NAMESPACES = resource<Namespace>('', 'v1', 'namespaces', 'Namespace', false);
export const NODES = resource<KubeNode>('', 'v1', 'nodes', 'Node', false);
export const PODS = resource<Pod>('', 'v1', 'pods', 'Pod');
export const SERVICES = resource<Service>('', 'v1', 'services', 'Service');
export const SECRETS = resource<Secret>('', 'v1', 'secrets', 'Secret');
export const CONFIGMAPS = resource<ConfigMap>('', 'v1', 'configmaps', 'ConfigMap');
export const PERSISTENTVOLUMECLAIMS = resource<PersistentVolumeClaim>(
  '',
  'v1',
  'persistentvolumeclaims',
  'PersistentVolumeClaim',
);
export const SERVICEACCOUNTS = resource<ServiceAccount>('', 'v1', 'serviceaccounts', 'ServiceAccount');
export const RESOURCEQUOTAS = resource<ResourceQuota>('', 'v1', 'resourcequotas', 'ResourceQuota');
export const LIMITRANGES = resource<LimitRange>('', 'v1', 'limitranges', 'LimitRange');
export const ENDPOINTSLICES = resource<EndpointSlice>('discovery.k8s.io', 'v1', 'endpointslices', 'EndpointSlice');
export const STATEFULSETS = resource<StatefulSet>('apps', 'v1', 'statefulsets', 'StatefulSet');
export const DEPLOYMENTS = resource<Deployment>('apps', 'v1', 'deployments', 'Deployment');
export const CONTROLLERREVISIONS = resource<ControllerRevision>(
  'apps',
  'v1',
  'controllerrevisions',
  'ControllerRevision',
);
export const JOBS = resource<Job>('batch', 'v1', 'jobs', 'Job');
export const NETWORKPOLICIES = resource<NetworkPolicy>('networking.k8s.io', 'v1', 'networkpolicies', 'NetworkPolicy');
export const PODDISRUPTIONBUDGETS = resource<PodDisruptionBudget>(
  'policy',
  'v1',
  'poddisruptionbudgets',
  'PodDisruptionBudget',
);
export const ROLES = resource<Role>('rbac.authorization.k8s.io', 'v1', 'roles', 'Role');
export const ROLEBINDINGS = resource<RoleBinding>('rbac.authorization.k8s.io', 'v1', 'rolebindings', 'RoleBinding');
export const CLUSTERROLES = resource<ClusterRole>(
  'rbac.authorization.k8s.io',
  'v1',
  'clusterroles',
  'ClusterRole',
  false,
);
export const LEASES = resource<Lease>('coordination.k8s.io', 'v1', 'leases', 'Lease');
/** Events in the core API group, which the workload controllers write to. */
export const CORE_EVENTS = resource<CoreEvent>('', 'v1', 'events', 'Event');
export const EVENTS = resource<KubeEvent>('events.k8s.io', 'v1', 'events', 'Event');
export const CUSTOMRESOURCEDEFINITIONS = resource<CustomResourceDefinition>(
  'apiextensions.k8s.io',
  'v1',
  'customresourcedefinitions',
  'CustomResourceDefinition',
  false,
);
