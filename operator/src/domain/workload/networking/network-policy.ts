import { isIP } from 'node:net';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { NetworkPolicy } from '@quorum-operator/common/kube/manifests.ts';
import { normalizeCidr } from './cidr.ts';

export interface PolicyPeer {
  readonly namespaceSelector?: { readonly matchLabels: Readonly<Record<string, string>> };
  readonly podSelector?: { readonly matchLabels: Readonly<Record<string, string>> };
  readonly ipBlock?: { readonly cidr: string };
}

export interface PolicyRule {
  readonly peers: readonly PolicyPeer[];
  /** Allows the port for every peer. Unlike 0.0.0.0/0, Cilium matches this against Kubernetes nodes too. */
  readonly anyPeer?: boolean;
  readonly port: number;
}

/** The API server sets this label on every namespace, so it cannot be forged. */
export const NAMESPACE_NAME = 'kubernetes.io/metadata.name';

export function podsIn(namespace: string, podLabels?: Readonly<Record<string, string>>): PolicyPeer {
  return {
    namespaceSelector: { matchLabels: { [NAMESPACE_NAME]: namespace } },
    ...(podLabels && Object.keys(podLabels).length > 0 ? { podSelector: { matchLabels: podLabels } } : {}),
  };
}

export function podsInOwnNamespace(podLabels: Readonly<Record<string, string>>): PolicyPeer {
  return { podSelector: { matchLabels: podLabels } };
}

export function consortiumPods(consortium: string, component: string): PolicyPeer {
  return {
    namespaceSelector: { matchLabels: { [labels.consortium]: consortium } },
    podSelector: { matchLabels: { [labels.component]: component, [labels.consortium]: consortium } },
  };
}

/** Selects only the operator's pods in its namespace, by the labels of the chart's Deployment. */
export function operatorPods(namespace: string): PolicyPeer {
  return podsIn(namespace, { [labels.name]: 'quorum-operator', 'app.kubernetes.io/component': 'operator' });
}

export function addressRange(cidr: string): PolicyPeer {
  return { ipBlock: { cidr: normalizeCidr(cidr) } };
}

/** Drops rules without peers, because an empty `from` or `to` allows every peer. */
export function policySpec(
  podLabels: Readonly<Record<string, string>>,
  ingress: readonly PolicyRule[],
  egress: readonly PolicyRule[],
): NetworkPolicy['spec'] {
  const ports = (rule: PolicyRule) => [{ port: rule.port, protocol: 'TCP' }];
  const open = (rules: readonly PolicyRule[]) => rules.filter((rule) => rule.anyPeer || rule.peers.length > 0);
  return {
    podSelector: { matchLabels: podLabels },
    policyTypes: ['Ingress', 'Egress'],
    ingress: open(ingress).map((rule) => ({ ...(rule.anyPeer ? {} : { from: rule.peers }), ports: ports(rule) })),
    egress: open(egress).map((rule) => ({ ...(rule.anyPeer ? {} : { to: rule.peers }), ports: ports(rule) })),
  };
}

/** Parses a Service host name (`x.ns.svc`, `x.ns.svc.cluster.local`). Undefined for any other host. */
export function namespaceOfHost(host: string): string | undefined {
  return /^[^.]+\.([^.]+)\.svc(\..+)?$/.exec(host)?.[1];
}

/**
 * Returns the NetworkPolicy peers for a host: its IP address or the pods of its namespace, plus the declared ranges. An
 * external name without ranges, which admission allows only in Development, yields every address. The rule's port still
 * applies.
 */
export function peersOfHost(
  host: string,
  cidrs: readonly string[] = [],
  podLabels?: Readonly<Record<string, string>>,
): PolicyPeer[] {
  const declared = cidrs.map(addressRange);
  // A URL's host has brackets around an IPv6 address.
  const address = host.replace(/^\[(.*)\]$/, '$1');
  const version = isIP(address);
  if (version !== 0) return [addressRange(`${address}/${version === 4 ? 32 : 128}`), ...declared];
  const namespace = namespaceOfHost(host);
  // The declared ranges cover a Service without pods, which points outside the cluster.
  if (namespace) return [podsIn(namespace, podLabels), ...declared];
  return declared.length > 0 ? declared : [addressRange('0.0.0.0/0'), addressRange('::/0')];
}

/** Members outside this cluster. */
export interface RemotePeers {
  /** Address ranges from which they connect. */
  readonly cidrs: readonly string[];
  /** Their endpoints, from their enodes or URLs. */
  readonly peers: readonly { readonly host: string; readonly port: number }[];
}

/** One egress rule per port, to the members' address ranges and to any endpoint given as an IP address. */
export function remotePeers({ cidrs, peers }: RemotePeers): PolicyRule[] {
  const all = [...new Set(peers.map(({ port }) => port))].sort((a, b) => a - b);
  return all.map((port) => {
    const addresses = peers.filter((peer) => peer.port === port && isIP(peer.host) !== 0).map(({ host }) => host);
    return {
      port,
      peers: [...cidrs.map(addressRange), ...[...new Set(addresses)].sort().flatMap((host) => peersOfHost(host))],
    };
  });
}
