import type * as k8s from './manifests.ts';
import type { KubeObject, Namespaced, ResourceType } from './types.ts';

function clusterScoped<T extends KubeObject>(group: string, plural: string, kind: T['kind']): ResourceType<T> {
  return Object.freeze({ group, version: 'v1', plural, kind, namespaced: false });
}

function resource<T extends KubeObject>(group: string, plural: string, kind: T['kind']): ResourceType<Namespaced<T>> {
  return Object.freeze({ group, version: 'v1', plural, kind, namespaced: true });
}

export const NAMESPACES = clusterScoped<k8s.Namespace>('', 'namespaces', 'Namespace');
export const NODES = clusterScoped<k8s.KubeNode>('', 'nodes', 'Node');
export const PODS = resource<k8s.Pod>('', 'pods', 'Pod');
export const PODTEMPLATES = resource<k8s.PodTemplate>('', 'podtemplates', 'PodTemplate');
export const SERVICES = resource<k8s.Service>('', 'services', 'Service');
export const SECRETS = resource<k8s.Secret>('', 'secrets', 'Secret');
export const CONFIGMAPS = resource<k8s.ConfigMap>('', 'configmaps', 'ConfigMap');
export const PERSISTENTVOLUMECLAIMS = resource<k8s.PersistentVolumeClaim>(
  '',
  'persistentvolumeclaims',
  'PersistentVolumeClaim',
);
export const SERVICEACCOUNTS = resource<k8s.ServiceAccount>('', 'serviceaccounts', 'ServiceAccount');
export const RESOURCEQUOTAS = resource<k8s.ResourceQuota>('', 'resourcequotas', 'ResourceQuota');
export const LIMITRANGES = resource<k8s.LimitRange>('', 'limitranges', 'LimitRange');
export const ENDPOINTSLICES = resource<k8s.EndpointSlice>('discovery.k8s.io', 'endpointslices', 'EndpointSlice');
export const STATEFULSETS = resource<k8s.StatefulSet>('apps', 'statefulsets', 'StatefulSet');
export const DEPLOYMENTS = resource<k8s.Deployment>('apps', 'deployments', 'Deployment');
export const DAEMONSETS = resource<k8s.DaemonSet>('apps', 'daemonsets', 'DaemonSet');
export const CONTROLLERREVISIONS = resource<k8s.ControllerRevision>(
  'apps',
  'controllerrevisions',
  'ControllerRevision',
);
export const JOBS = resource<k8s.Job>('batch', 'jobs', 'Job');
export const NETWORKPOLICIES = resource<k8s.NetworkPolicy>('networking.k8s.io', 'networkpolicies', 'NetworkPolicy');
export const PODDISRUPTIONBUDGETS = resource<k8s.PodDisruptionBudget>(
  'policy',
  'poddisruptionbudgets',
  'PodDisruptionBudget',
);
export const ROLES = resource<k8s.Role>('rbac.authorization.k8s.io', 'roles', 'Role');
export const ROLEBINDINGS = resource<k8s.RoleBinding>('rbac.authorization.k8s.io', 'rolebindings', 'RoleBinding');
export const CLUSTERROLEBINDINGS = clusterScoped<k8s.ClusterRoleBinding>(
  'rbac.authorization.k8s.io',
  'clusterrolebindings',
  'ClusterRoleBinding',
);
export const CLUSTERROLES = clusterScoped<k8s.ClusterRole>('rbac.authorization.k8s.io', 'clusterroles', 'ClusterRole');
export const STORAGECLASSES = clusterScoped<k8s.StorageClass>('storage.k8s.io', 'storageclasses', 'StorageClass');
export const CSIDRIVERS = clusterScoped<KubeObject>('storage.k8s.io', 'csidrivers', 'CSIDriver');
export const LEASES = resource<k8s.Lease>('coordination.k8s.io', 'leases', 'Lease');
/** Events in the core API group, which the workload controllers write to. */
export const CORE_EVENTS = resource<k8s.CoreEvent>('', 'events', 'Event');
export const EVENTS = resource<k8s.KubeEvent>('events.k8s.io', 'events', 'Event');
export const CUSTOMRESOURCEDEFINITIONS = clusterScoped<k8s.CustomResourceDefinition>(
  'apiextensions.k8s.io',
  'customresourcedefinitions',
  'CustomResourceDefinition',
);
