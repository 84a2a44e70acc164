/** Kubernetes API types as they appear in JSON, derived from the models of @kubernetes/client-node. */
import type * as k8s from '@kubernetes/client-node';
import type { ObjectMeta } from './types.ts';

/** The library prefixes reserved words (`_from`, `_default`) and replaces the hyphens of `x-kubernetes-*`. */
type WireKey<K> = K extends `_${infer Name}` ? Name : K extends `x_${string}` ? Hyphenated<K> : K;
type Hyphenated<K> = K extends `${infer Head}_${infer Rest}` ? `${Head}-${Hyphenated<Rest>}` : K;

/** Maps a library model to its wire format: original field names, and dates as RFC 3339 strings. */
type Wire<T> = unknown extends T
  ? unknown
  : T extends Date
    ? string
    : T extends (infer Item)[]
      ? readonly Wire<Item>[]
      : T extends object
        ? { [K in keyof T as WireKey<K>]: WireField<K, T[K]> }
        : T;

/** Two corrections to the models: a pod template always has a spec, and a resource quantity may be a number. */
type WireField<K, Value> = K extends 'template'
  ? PodTemplateSpec
  : K extends 'limits' | 'requests'
    ? Value extends Record<string, string>
      ? Record<string, string | number>
      : Wire<Value>
    : Wire<Value>;

/** A top-level object. The models make every field optional; `Always` lists those that the kind always has. */
type Manifest<Kind extends string, Model, Always extends keyof Model = never> = {
  apiVersion: string;
  kind: Kind;
  metadata: ObjectMeta;
} & Wire<Omit<Model, 'apiVersion' | 'kind' | 'metadata' | Always> & Required<Pick<Model, Always>>>;

export type ClusterRole = Manifest<'ClusterRole', k8s.V1ClusterRole>;
export type ClusterRoleBinding = Manifest<'ClusterRoleBinding', k8s.V1ClusterRoleBinding>;
export type ConfigMap = Manifest<'ConfigMap', k8s.V1ConfigMap>;
export type ControllerRevision = Manifest<'ControllerRevision', k8s.V1ControllerRevision>;
export type CoreEvent = Manifest<'Event', k8s.CoreV1Event>;
export type CustomResourceDefinition = Manifest<'CustomResourceDefinition', k8s.V1CustomResourceDefinition>;
export type DaemonSet = Manifest<'DaemonSet', k8s.V1DaemonSet, 'spec'>;
export type Deployment = Manifest<'Deployment', k8s.V1Deployment, 'spec'>;
export type EndpointSlice = Manifest<'EndpointSlice', k8s.V1EndpointSlice>;
export type Job = Manifest<'Job', k8s.V1Job, 'spec'>;
export type KubeEvent = Manifest<'Event', k8s.EventsV1Event>;
export type KubeNode = Manifest<'Node', k8s.V1Node>;
export type Lease = Manifest<'Lease', k8s.V1Lease>;
export type LimitRange = Manifest<'LimitRange', k8s.V1LimitRange, 'spec'>;
export type Namespace = Manifest<'Namespace', k8s.V1Namespace>;
export type NetworkPolicy = Manifest<'NetworkPolicy', k8s.V1NetworkPolicy, 'spec'>;
export type PersistentVolume = Manifest<'PersistentVolume', k8s.V1PersistentVolume, 'spec'>;
export type PersistentVolumeClaim = Manifest<'PersistentVolumeClaim', k8s.V1PersistentVolumeClaim, 'spec'>;
export type Pod = Manifest<'Pod', k8s.V1Pod, 'spec'>;
export type PodDisruptionBudget = Manifest<'PodDisruptionBudget', k8s.V1PodDisruptionBudget, 'spec'>;
export type PodTemplate = Manifest<'PodTemplate', k8s.V1PodTemplate, 'template'>;
export type ResourceQuota = Manifest<'ResourceQuota', k8s.V1ResourceQuota, 'spec'>;
export type Role = Manifest<'Role', k8s.V1Role>;
export type RoleBinding = Manifest<'RoleBinding', k8s.V1RoleBinding>;
export type Secret = Manifest<'Secret', k8s.V1Secret>;
export type Service = Manifest<'Service', k8s.V1Service, 'spec'>;
export type ServiceAccount = Manifest<'ServiceAccount', k8s.V1ServiceAccount>;
export type StatefulSet = Manifest<'StatefulSet', k8s.V1StatefulSet, 'spec'>;
export type StorageClass = Manifest<'StorageClass', k8s.V1StorageClass>;

/** The built-in kinds that the operator's builders return. `kind` discriminates the union. */
export type BuiltIn =
  | ConfigMap
  | Deployment
  | Job
  | LimitRange
  | Namespace
  | NetworkPolicy
  | PersistentVolumeClaim
  | Pod
  | PodDisruptionBudget
  | ResourceQuota
  | Role
  | RoleBinding
  | Secret
  | Service
  | ServiceAccount
  | StatefulSet;

export type OfKind<Kind extends BuiltIn['kind']> = Extract<BuiltIn, { kind: Kind }>;

export interface PodTemplateSpec {
  metadata?: Partial<ObjectMeta>;
  spec: PodSpec;
}

export type Affinity = Wire<k8s.V1Affinity>;
export type Container = Wire<k8s.V1Container>;
export type ContainerStatus = Wire<k8s.V1ContainerStatus>;
export type EnvVar = Wire<k8s.V1EnvVar>;
export type LabelSelector = Wire<k8s.V1LabelSelector>;
export type NetworkPolicyPeer = Wire<k8s.V1NetworkPolicyPeer>;
export type PodAffinityTerm = Wire<k8s.V1PodAffinityTerm>;
export type PodSecurityContext = Wire<k8s.V1PodSecurityContext>;
export type PodSpec = Wire<k8s.V1PodSpec>;
export type Probe = Wire<k8s.V1Probe>;
export type RbacRule = Wire<k8s.V1PolicyRule>;
export type ResourceRequirements = Wire<k8s.V1ResourceRequirements>;
export type SecurityContext = Wire<k8s.V1SecurityContext>;
export type ServicePort = Wire<k8s.V1ServicePort>;
export type Volume = Wire<k8s.V1Volume>;
export type VolumeMount = Wire<k8s.V1VolumeMount>;
export type VolumeProjection = Wire<k8s.V1VolumeProjection>;
