import type { DaemonSet } from '@quorum-operator/common/kube/manifests.ts';
import { cidrBounds } from '@quorum-operator/operator/domain/workload/networking/cidr.ts';
import { argumentsOf, hasNodeLabel, type Observation, scheduledDaemonSets } from './observe.ts';
import { platformsOf } from './platform.ts';
import { ok, problem, type Result, SETTINGS, unknown, unreadable, warning } from './result.ts';

/** Network plugins that implement NetworkPolicies, by the name of their DaemonSet. */
const POLICY_ENGINES: ReadonlyMap<string, string> = new Map([
  ['anetd', 'GKE Dataplane V2'],
  ['antrea-agent', 'Antrea'],
  ['azure-npm', 'Azure Network Policy Manager'],
  ['calico-node', 'Calico'],
  ['canal', 'Canal'],
  ['cilium', 'Cilium'],
  ['kindnet', 'kindnet'],
  ['kube-network-policies', 'kube-network-policies'],
  ['kube-router', 'kube-router'],
  ['ovnkube-node', 'OVN-Kubernetes'],
  ['rke2-canal', 'Canal'],
]);

/** The chart's default for `networkPolicy.apiServer.ports`. */
export const API_SERVER_PORTS: readonly number[] = [443, 6443];

const ENFORCEMENT: Result = unknown(
  'EnforcementNotTested',
  'Only a connection between pods proves that NetworkPolicies are enforced.',
  'When a network runs, see kubectl quorum checklist --control host.rpc-firewall',
);

export function checkNetwork(cluster: Observation): Result[] {
  return [...checkPlugins(cluster), ...checkApiServerAccess(cluster), ENFORCEMENT];
}

function daemonSet(cluster: Observation, name: string): DaemonSet | undefined {
  return scheduledDaemonSets(cluster).find(({ metadata }) => metadata.name === name);
}

export function usesCilium(cluster: Observation): boolean {
  return ['cilium', 'anetd'].some((name) => daemonSet(cluster, name));
}

function disabled(subject: string, remedy: string): Result {
  return problem('PoliciesDisabled', `${subject} ignores NetworkPolicies, so no organization is isolated.`, remedy);
}

function checkPlugins(cluster: Observation): Result[] {
  if (!platformsOf(cluster).includes('EKS Auto Mode')) return [checkPlugin(cluster)];
  const autoMode =
    checkEksController(cluster) ?? ok('PluginDetected', "EKS Auto Mode's network policy controller is turned on.");
  // Node groups beside Auto Mode have a plugin of their own.
  return daemonSet(cluster, 'aws-node') ? [autoMode, checkPlugin(cluster)] : [autoMode];
}

function checkPlugin(cluster: Observation): Result {
  if (cluster.daemonSets.failure) return unreadable('the network plugin', cluster.daemonSets.failure);
  const engine = scheduledDaemonSets(cluster).find(({ metadata }) => POLICY_ENGINES.has(metadata.name));
  if (engine) return checkEngine(engine, POLICY_ENGINES.get(engine.metadata.name)!);
  const vpcCni = daemonSet(cluster, 'aws-node');
  if (vpcCni)
    return argumentsOf(vpcCni).includes('--enable-network-policy=true')
      ? (checkEksController(cluster) ?? checkEngine(vpcCni, 'Amazon VPC CNI'))
      : disabled('Amazon VPC CNI', 'Set enableNetworkPolicy to "true" in the configuration of the EKS add-on vpc-cni.');
  if (hasNodeLabel(cluster, 'kubernetes.azure.com/network-policy', 'none'))
    return disabled(
      'This AKS cluster',
      'Choose an engine with the option --network-policy of az aks create or az aks update.',
    );
  const platforms = platformsOf(cluster);
  if (platforms.includes('GKE') && !platforms.includes('GKE Autopilot') && cluster.nodes.value?.length)
    return disabled(
      'GKE without Dataplane V2 or Calico',
      'Create the cluster with --enable-dataplane-v2 or --enable-network-policy.',
    );
  const flannel = daemonSet(cluster, 'kube-flannel-ds');
  // Flannel's chart can add a policy engine as a second container.
  if (flannel?.spec.template.spec.containers.length === 1)
    return disabled('Flannel', 'Add a policy engine, such as Calico or kube-network-policies.');
  return unknown(
    'PluginUnknown',
    'No DaemonSet of a known network plugin runs. The plugin must implement NetworkPolicies.',
  );
}

function checkEngine({ metadata, status }: DaemonSet, plugin: string): Result {
  const { numberReady = 0, desiredNumberScheduled = 0 } = status ?? {};
  if (numberReady >= desiredNumberScheduled)
    return ok('PluginDetected', `${plugin} runs, and supports NetworkPolicies.`);
  return warning(
    'PluginNotReady',
    `${numberReady} of ${desiredNumberScheduled} pods of ${plugin} are ready.`,
    `Find the cause with kubectl describe daemonset ${metadata.name} -n ${metadata.namespace}`,
  );
}

/** Returns undefined if the controller is turned on. */
function checkEksController({ vpcCni }: Observation): Result | undefined {
  const key = 'enable-network-policy-controller';
  if (vpcCni.failure) return unreadable('the network policy controller of EKS', vpcCni.failure);
  if (vpcCni.value?.data?.[key] === 'true') return undefined;
  return disabled(
    'This EKS cluster',
    `Set ${key}: "true" in ConfigMap kube-system/amazon-vpc-cni, and create the ConfigMap if it is missing.`,
  );
}

/** Except on EKS, a policy applies after the Service's address is translated, so it must allow the API server's own port. */
function checkApiServerAccess(cluster: Observation): Result[] {
  const { apiService, installation } = cluster;
  const policy = installation.value?.policy;
  const failure = installation.failure ?? policy?.failure ?? apiService.failure;
  if (failure) return [unreadable("the operator's access to the API server", failure)];
  const port = apiService.value?.spec.ports?.[0]?.targetPort;
  if (typeof port !== 'number' || (policy && !policy.value)) return [];
  const rules = (policy?.value?.spec.egress ?? []).filter(
    ({ to, ports }) => ports?.some((one) => one.port === port) && (!to || to.some(({ ipBlock }) => ipBlock)),
  );
  if (policy ? rules.length === 0 : !API_SERVER_PORTS.includes(port))
    return [
      (policy ? problem : warning)(
        'ApiServerPortBlocked',
        `The operator's NetworkPolicy does not allow the API server's port ${port}.`,
        'Allow the port.',
        { ...SETTINGS.apiServerPorts, value: [...new Set([443, port])] },
      ),
    ];
  if (!policy || rules.some(({ to }) => !to)) return [];
  return checkApiServerRanges(
    rules.flatMap(({ to = [] }) => to.flatMap(({ ipBlock }) => ipBlock?.cidr ?? [])),
    cluster,
  );
}

function checkApiServerRanges(cidrs: readonly string[], cluster: Observation): Result[] {
  if (daemonSet(cluster, 'anetd'))
    return [
      warning(
        'ApiServerRanges',
        "GKE Dataplane V2 may not match the address ranges in the operator's NetworkPolicy against the API server.",
        'Remove the ranges.',
        SETTINGS.apiServerCidrs,
      ),
    ];
  const clusterIP = cluster.apiService.value?.spec.clusterIP;
  if (!clusterIP || !platformsOf(cluster).includes('EKS') || checkEksController(cluster)) return [];
  const own = `${clusterIP}/${clusterIP.includes(':') ? 128 : 32}`;
  const [address] = cidrBounds(own)!;
  if (cidrs.map(cidrBounds).some((range) => range && range[0] <= address && address <= range[1])) return [];
  return [
    problem(
      'ApiServerAddressBlocked',
      `On EKS, the operator's NetworkPolicy must allow the API server's cluster IP ${clusterIP}.`,
      'Add the address.',
      { ...SETTINGS.apiServerCidrs, value: [...cidrs, own] },
    ),
  ];
}
