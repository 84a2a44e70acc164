import { isIP } from 'node:net';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { DnsRule } from '@quorum-operator/operator/base/config.ts';
import { allowDns } from '@quorum-operator/operator/controllers/consortium/build/allow-dns.ts';
import {
  type AllowedConnection,
  allowedConnections,
  undeclaredConnections,
} from '@quorum-operator/operator/domain/network/allowed-connections.ts';
import { peersOfHost, podsIn } from '@quorum-operator/operator/domain/workload/networking/network-policy.ts';
import { usesCilium } from './network.ts';
import { argumentsOf, type DnsService, hasNodeLabel, type Observation, scheduledDaemonSets } from './observe.ts';
import { platformsOf } from './platform.ts';
import { ok, problem, type Result, SETTINGS, type Setting, unknown, unreadable, warning } from './result.ts';

/** The listener for pods in AKS's localdns.sh. */
const AKS_LOCAL_DNS = '169.254.10.11';

export function checkDns(cluster: Observation): Result[] {
  const addresses = hostResolvers(cluster);
  const results = addresses.length > 0 ? [checkHostResolvers(addresses, cluster)] : [];
  const failure = cluster.nodes.failure ?? cluster.daemonSets.failure ?? cluster.apiService.failure;
  if (failure) results.push(unreadable('for a DNS cache on the Kubernetes nodes', failure));
  const { dns } = cluster;
  if (dns.failure) return [...results, unreadable('the DNS pods', dns.failure)];
  if (dns.value?.pods.length) return [...results, checkPods(dns.value, cluster)];
  if (addresses.length > 0) return results;
  const remedy = 'If a resource reports DnsUnreachable, add a rule for your DNS servers (docs/networking.md).';
  return [
    ...results,
    {
      ...unknown('DnsUnknown', 'Found no pods of a DNS Service in the system namespace.', remedy),
      settings: [SETTINGS.dns],
    },
  ];
}

/** Addresses of DNS servers on the host network, which only an ipBlock matches. */
function hostResolvers(cluster: Observation): string[] {
  const addresses = scheduledDaemonSets(cluster)
    .filter(({ metadata, spec }) => /^node-?local-?dns$/.test(metadata.name) && spec.template.spec.hostNetwork)
    .flatMap((cache) => /-localip[ =](\S+)/.exec(argumentsOf(cache).join(' '))?.[1]?.split(',') ?? []);
  if (hasNodeLabel(cluster, 'kubernetes.azure.com/localdns-state', 'enabled')) addresses.push(AKS_LOCAL_DNS);
  // Auto Mode answers at the tenth address of the Service range. The API server's Service has the first.
  const first = cluster.apiService.value?.spec.clusterIP;
  if (first && platformsOf(cluster).includes('EKS Auto Mode'))
    addresses.push(first.replace(/\.1$/, '.10').replace(/:1$/, ':a'));
  return addresses.filter((address) => isIP(address) !== 0);
}

function checkHostResolvers(addresses: readonly string[], cluster: Observation): Result {
  const subject = `DNS on the Kubernetes nodes (${addresses.join(', ')})`;
  if (usesCilium(cluster))
    return unknown(
      'HostDnsWithCilium',
      `With Cilium, a NetworkPolicy may not match ${subject}.`,
      'If a resource reports DnsUnreachable, see Cilium in docs/networking.md.',
    );
  const { value: installed, failure } = cluster.installation;
  const hasNoPolicy = installed && !installed.policy.value && !installed.policy.failure;
  const to = addresses
    .flatMap((address) => peersOfHost(address))
    .map((peer) => ({ ...peer }))
    .filter((peer) => !isAllowed({ to: [peer] }, cluster));
  if (to.length === 0 || hasNoPolicy)
    return ok('DnsAllowed', `The NetworkPolicies allow ${subject}. No query was sent.`);
  if (failure) return unreadable(`the rules for ${subject}`, failure);
  return warning(
    'OperatorDnsBlocked',
    `Ledger pods may reach ${subject}, but the operator may not. It needs DNS for issuer keys and key vaults.`,
    'Add a rule.',
    withRule({ to }, cluster),
  );
}

function checkPods({ service: { metadata, spec }, pods }: DnsService, cluster: Observation): Result {
  const namespace = metadata.namespace;
  const subject = `DNS Service ${namespace}/${metadata.name}`;
  const ready = pods.filter(({ status }) =>
    status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True'),
  );
  if (ready.length === 0)
    return problem(
      'DnsNotReady',
      `${subject} has no ready pod.`,
      `Find the cause with kubectl describe pod ${pods[0]?.metadata.name} -n ${namespace}`,
    );
  const target = spec.ports?.find(({ port }) => port === 53)?.targetPort ?? 53;
  const ruleFor = (pod: Pod, labels = pod.metadata.labels): DnsRule => {
    const named = pod.spec.containers.flatMap(({ ports = [] }) => ports).find(({ name }) => name === target);
    const port = named?.containerPort ?? target;
    return { to: [{ ...podsIn(namespace, labels) }], ports: ['UDP', 'TCP'].map((protocol) => ({ port, protocol })) };
  };
  const blocked = ready.find((pod) => !isAllowed(ruleFor(pod), cluster));
  if (!blocked) return ok('DnsAllowed', `The NetworkPolicies allow the ready pods of ${subject}. No query was sent.`);
  const { value: installed, failure } = cluster.installation;
  if (failure) return unreadable(`the rules for ${subject}`, failure);
  return (installed ? problem : warning)(
    'DnsBlocked',
    `No NetworkPolicy rule selects the pods of ${subject}.`,
    'Add a rule.',
    withRule(ruleFor(blocked, spec.selector), cluster),
  );
}

function installedRules({ installation }: Observation): readonly DnsRule[] {
  return installation.value?.config.dnsRules ?? [];
}

/** Helm replaces a list, so the value repeats the installed rules. */
function withRule(rule: DnsRule, cluster: Observation): Setting {
  return { ...SETTINGS.dns, value: [...installedRules(cluster), rule] };
}

/** Whether the operator's DNS policy already allows everything that the rule would. */
function isAllowed(rule: DnsRule, cluster: Observation): boolean {
  const scope = { consortium: 'doctor', organization: 'doctor', namespace: 'doctor' };
  const connections = (rules: readonly DnsRule[]): AllowedConnection[] =>
    allowedConnections({ namespace: scope.namespace, labels: {}, ports: [] }, [allowDns(scope, { rules })]);
  return undeclaredConnections(connections([rule]), connections(installedRules(cluster))).length === 0;
}
