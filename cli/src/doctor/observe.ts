import { GROUP, labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import { KubeApiError, type KubeClient, type ListOptions } from '@quorum-operator/common/kube/client.ts';
import type * as k8s from '@quorum-operator/common/kube/manifests.ts';
import * as types from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, Namespaced, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { type OperatorConfig, readConfig } from '@quorum-operator/operator/base/config.ts';
import { formatSelector, selectorOf } from '@quorum-operator/operator/domain/network/selector.ts';
import { missingPermission } from '../base/errors.ts';

/** The result of a read. `failure` is a sentence that says why there is no value. */
export type Reading<T> =
  | { readonly value: T; readonly failure?: undefined }
  | { readonly value?: undefined; readonly failure: string };

export interface Installation {
  readonly config: OperatorConfig;
  readonly availableReplicas: number;
  /** Undefined with `networkPolicy.enabled=false`. */
  readonly policy: Reading<k8s.NetworkPolicy | undefined>;
  readonly roles: Reading<readonly k8s.ClusterRole[]>;
}

export interface DnsService {
  readonly service: Namespaced<k8s.Service>;
  readonly pods: readonly k8s.Pod[];
}

export interface Observation {
  /** The API server's `gitVersion`, such as `v1.33.5-eks-113cf36`. */
  readonly version: string;
  readonly apiGroups: readonly string[];
  /** The value is undefined before installation. */
  readonly installation: Reading<Installation | undefined>;
  readonly nodes: Reading<readonly k8s.KubeNode[]>;
  readonly daemonSets: Reading<readonly k8s.DaemonSet[]>;
  readonly storageClasses: Reading<readonly k8s.StorageClass[]>;
  readonly csiDrivers: Reading<readonly KubeObject[]>;
  /** The claims of existing networks. */
  readonly claims: Reading<readonly k8s.PersistentVolumeClaim[]>;
  readonly budgets: Reading<readonly k8s.PodDisruptionBudget[]>;
  readonly dns: Reading<DnsService | undefined>;
  readonly apiService: Reading<k8s.Service | undefined>;
  /** The ConfigMap that turns on the network policy controller of EKS. */
  readonly vpcCni: Reading<k8s.ConfigMap | undefined>;
}

const OPERATOR = 'quorum-operator';
const OF_NETWORKS: ListOptions = { labelSelector: `${labels.managedBy}=${MANAGED_BY}` };

/** @throws KubeConnectionError, or KubeApiError if the user cannot authenticate or use discovery */
export async function observe(client: KubeClient): Promise<Observation> {
  const { gitVersion } = await client.send<{ gitVersion: string }>({ method: 'GET', path: '/version' });
  const { groups } = await client.send<{ groups: { name: string }[] }>({ method: 'GET', path: '/apis' });
  const apiGroups = groups.map(({ name }) => name);
  const installation = await read(findInstallation(client));
  return {
    version: gitVersion,
    apiGroups,
    // Without the CRDs no operator works, which a user without permissions can see too.
    installation: installation.failure && !apiGroups.includes(GROUP) ? { value: undefined } : installation,
    nodes: await list(client, types.NODES),
    daemonSets: await list(client, types.DAEMONSETS),
    storageClasses: await list(client, types.STORAGECLASSES),
    csiDrivers: await list(client, types.CSIDRIVERS),
    claims: await list(client, types.PERSISTENTVOLUMECLAIMS, OF_NETWORKS),
    budgets: await list(client, types.PODDISRUPTIONBUDGETS, OF_NETWORKS),
    dns: await read(findDns(client, apiGroups.includes('config.openshift.io') ? 'openshift-dns' : 'kube-system')),
    apiService: await read(client.get(types.SERVICES, { namespace: 'default', name: 'kubernetes' })),
    vpcCni: await read(client.get(types.CONFIGMAPS, { namespace: 'kube-system', name: 'amazon-vpc-cni' })),
  };
}

class UnreadableSettings extends Error {}

export async function read<T>(request: Promise<T>): Promise<Reading<T>> {
  try {
    return { value: await request };
  } catch (error) {
    if (!(error instanceof KubeApiError || error instanceof UnreadableSettings)) throw error;
    const missing = missingPermission(error);
    if (!missing) return { failure: error.message };
    const scope = missing.namespace ? `in namespace ${missing.namespace}` : 'at the cluster scope';
    return { failure: `You lack permission to ${missing.verb} ${missing.resource} ${scope}.` };
  }
}

export function list<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  options?: ListOptions,
): Promise<Reading<T[]>> {
  return read(client.listAll(type, options).then(({ items }) => items));
}

/** Reads the settings from the installed objects. Helm's own record is a Secret, and absent with Argo CD or kustomize. */
async function findInstallation(client: KubeClient): Promise<Installation | undefined> {
  const ofChart = { labelSelector: `${labels.name}=${OPERATOR}` };
  const [deployment] = (await client.listAll(types.DEPLOYMENTS, ofChart)).items;
  if (!deployment) return undefined;
  const config = configOf(deployment);
  return {
    config,
    availableReplicas: deployment.status?.availableReplicas ?? 0,
    policy: await read(client.get(types.NETWORKPOLICIES, { namespace: config.namespace, name: OPERATOR })),
    roles: await list(client, types.CLUSTERROLES, ofChart),
  };
}

function configOf({ metadata, spec }: k8s.Deployment): OperatorConfig {
  const { env = [] } = spec.template.spec.containers.find(({ name }) => name === 'operator') ?? {};
  try {
    const variables = Object.fromEntries(env.map(({ name, value }) => [name, value]));
    return readConfig({ ...variables, OPERATOR_NAMESPACE: metadata.namespace });
  } catch {
    throw new UnreadableSettings(
      `This version of the plugin cannot interpret the variables of Deployment ${metadata.namespace}/${metadata.name}.`,
    );
  }
}

async function findDns(client: KubeClient, namespace: string): Promise<DnsService | undefined> {
  const { items } = await client.listAll(types.SERVICES, { namespace });
  const services = items.filter(({ spec }) => spec.selector && spec.ports?.some(({ port }) => port === 53));
  const service = services.find(({ metadata }) => metadata.name === 'kube-dns') ?? services[0];
  if (!service) return undefined;
  const labelSelector = formatSelector(selectorOf({ matchLabels: service.spec.selector }));
  return { service, pods: (await client.listAll(types.PODS, { namespace, labelSelector })).items };
}

export function hasNodeLabel({ nodes }: Observation, key: string, value?: string): boolean {
  return (nodes.value ?? []).some(({ metadata: { labels = {} } }) =>
    value === undefined ? key in labels : labels[key] === value,
  );
}

/** The DaemonSets that should have a pod. GKE keeps those of disabled add-ons, with a selector that matches no node. */
export function scheduledDaemonSets({ daemonSets }: Observation): k8s.DaemonSet[] {
  return (daemonSets.value ?? []).filter(({ status }) => (status?.desiredNumberScheduled ?? 0) > 0);
}

export function argumentsOf({ spec }: k8s.DaemonSet): string[] {
  return spec.template.spec.containers.flatMap(({ command = [], args = [] }) => [...command, ...args]);
}
