/** Computes what NetworkPolicies allow, by the rules of networking.k8s.io/v1. */
import type { NetworkPolicy, NetworkPolicyPeer } from '@quorum-operator/common/kube/manifests.ts';
import { cidrBounds } from '../workload/networking/cidr.ts';
import { NAMESPACE_NAME } from '../workload/networking/network-policy.ts';
import { formatSelector, isSelectedByAny, requiredValue, type Selector, selectorOf, selects } from './selector.ts';

export type Direction = 'Ingress' | 'Egress';

export type Peer =
  | { readonly kind: 'any' }
  | { readonly kind: 'addresses'; readonly cidr: string; readonly except: readonly string[] }
  | { readonly kind: 'pods'; readonly namespaces: Selector; readonly pods: Selector };

export interface PortRange {
  readonly protocol: string;
  readonly first: number;
  readonly last: number;
  /** An egress rule's port name. The destination chooses its number, so the range has every port. */
  readonly name?: string;
}

export interface AllowedConnection {
  readonly direction: Direction;
  readonly peer: Peer;
  /** Absent for every port of every protocol. */
  readonly ports?: PortRange | undefined;
  /** Name of the NetworkPolicy. Absent if the connection is allowed because no policy restricts its direction. */
  readonly policy?: string;
}

export interface SelectablePod {
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly ports: readonly {
    readonly name?: string | undefined;
    readonly containerPort: number;
    readonly protocol?: string | undefined;
  }[];
}

type PolicySpec = NetworkPolicy['spec'];
type PolicyPort = NonNullable<NonNullable<PolicySpec['egress']>[number]['ports']>[number];
/** Inclusive bounds of ports or addresses. */
type Bounds = readonly [bigint, bigint];

const DIRECTIONS: readonly Direction[] = ['Ingress', 'Egress'];
const ANY: Peer = { kind: 'any' };
const EVERY_PORT = { first: 1, last: 65_535 } as const;

/** Lists what the policies allow at the pod's end of a connection, with one entry per policy, peer and port range. */
export function allowedConnections(pod: SelectablePod, policies: readonly NetworkPolicy[]): AllowedConnection[] {
  const selecting = policies.filter(
    ({ metadata, spec }) => metadata.namespace === pod.namespace && selects(selectorOf(spec.podSelector), pod.labels),
  );
  return DIRECTIONS.flatMap((direction): AllowedConnection[] => {
    const restricting = selecting.filter(({ spec }) => restricts(spec, direction));
    if (restricting.length === 0) return [{ direction, peer: ANY }];
    return restricting.flatMap((policy) => allowedBy(policy, direction, pod));
  });
}

function restricts({ policyTypes = [], egress = [] }: PolicySpec, direction: Direction): boolean {
  return policyTypes.length > 0 ? policyTypes.includes(direction) : direction === 'Ingress' || egress.length > 0;
}

function allowedBy({ metadata, spec }: NetworkPolicy, direction: Direction, pod: SelectablePod): AllowedConnection[] {
  const rules =
    direction === 'Ingress'
      ? spec.ingress?.map(({ from, ports }) => ({ peers: from, ports }))
      : spec.egress?.map(({ to, ports }) => ({ peers: to, ports }));
  return (rules ?? []).flatMap((rule) => {
    const peers = rule.peers?.length ? rule.peers.map((peer) => peerOf(peer, pod.namespace)) : [ANY];
    const ranges = rule.ports?.length ? rule.ports.flatMap((port) => rangesOf(port, direction, pod)) : [undefined];
    return peers.flatMap((peer) => ranges.map((ports) => ({ direction, peer, ports, policy: metadata.name })));
  });
}

/** @param namespace the policy's namespace */
function peerOf({ ipBlock, namespaceSelector, podSelector }: NetworkPolicyPeer, namespace: string): Peer {
  if (ipBlock) return { kind: 'addresses', cidr: ipBlock.cidr, except: ipBlock.except ?? [] };
  const namespaces = selectorOf(namespaceSelector ?? { matchLabels: { [NAMESPACE_NAME]: namespace } });
  return { kind: 'pods', namespaces, pods: selectorOf(podSelector) };
}

function rangesOf(rule: PolicyPort, direction: Direction, pod: SelectablePod): PortRange[] {
  const { port, endPort, protocol = 'TCP' } = rule;
  if (port === undefined) return [{ protocol, ...EVERY_PORT }];
  if (typeof port === 'number') return [{ protocol, first: port, last: endPort ?? port }];
  if (direction === 'Egress') return [{ protocol, ...EVERY_PORT, name: port }];
  return pod.ports
    .filter((one) => one.name === port && (one.protocol ?? 'TCP') === protocol)
    .map(({ containerPort }) => ({ protocol, first: containerPort, last: containerPort }));
}

/**
 * Returns the entries of `allowed` that allow something which `declared` does not. A selector counts for all labels
 * that it could match, because a matching pod or namespace can be created at any time.
 */
export function undeclaredConnections(
  allowed: readonly AllowedConnection[],
  declared: readonly AllowedConnection[],
): AllowedConnection[] {
  // Nearly every entry is a copy of a declared one, which is much cheaper to check.
  const copies = new Set(declared.map(({ direction, peer, ports }) => JSON.stringify([direction, peer, ports])));
  return allowed.filter(({ direction, peer, ports }) => {
    if (copies.has(JSON.stringify([direction, peer, ports]))) return false;
    const candidates = declared.filter((one) => one.direction === direction);
    const onEveryPort = candidates.filter((one) => one.ports === undefined);
    if (ports === undefined) return !includesPeer(onEveryPort, peer);
    const ranged = candidates.filter((one) => one.ports?.protocol === ports.protocol);
    const ranges = ranged.map((one) => portBounds(one.ports!));
    return !samples(portBounds(ports), ranges).every((port) =>
      includesPeer([...onEveryPort, ...ranged.filter((_, index) => contains(ranges[index]!, port))], peer),
    );
  });
}

function includesPeer(connections: readonly AllowedConnection[], peer: Peer): boolean {
  const peers = connections.map((one) => one.peer);
  if (peers.some(({ kind }) => kind === 'any')) return true;
  if (peer.kind === 'any') return false;
  if (peer.kind === 'pods')
    return isSelectedByAny(jointSelector(peer), peers.filter((one) => one.kind === 'pods').map(jointSelector));
  const [block] = blockOf(peer);
  if (block === undefined) return false;
  const others = peers.filter((one) => one.kind === 'addresses').flatMap(blockOf);
  const edges = [block, ...others].flatMap(({ range, except }) => [range, ...except]);
  return samples(block.range, edges).every(
    (address) => !hasAddress(block, address) || others.some((other) => hasAddress(other, address)),
  );
}

function jointSelector({ namespaces, pods }: Extract<Peer, { kind: 'pods' }>): Selector {
  return [...namespaces.map((one) => ({ ...one, key: `namespace ${one.key}` })), ...pods];
}

interface AddressBlock {
  readonly range: Bounds;
  readonly except: readonly Bounds[];
}

/** Empty for an invalid range. */
function blockOf({ cidr, except }: Extract<Peer, { kind: 'addresses' }>): AddressBlock[] {
  const range = cidrBounds(cidr);
  return range ? [{ range, except: except.map(cidrBounds).filter((one) => one !== undefined) }] : [];
}

function hasAddress({ range, except }: AddressBlock, address: bigint): boolean {
  return contains(range, address) && !except.some((one) => contains(one, address));
}

function portBounds({ first, last }: PortRange): Bounds {
  return [BigInt(first), BigInt(last)];
}

function contains([first, last]: Bounds, value: bigint): boolean {
  return first <= value && value <= last;
}

/** One value from each of the pieces into which `others` cut `range`. */
function samples(range: Bounds, others: readonly Bounds[]): bigint[] {
  const starts = new Set([range[0], ...others.flatMap(([first, last]) => [first, last + 1n])]);
  return [...starts].filter((value) => contains(range, value));
}

export function formatPeer(peer: Peer): string {
  if (peer.kind === 'any') return 'anywhere';
  if (peer.kind === 'addresses')
    return peer.except.length > 0 ? `${peer.cidr} except ${peer.except.join(', ')}` : peer.cidr;
  const pods = peer.pods.length > 0 ? `pods ${formatSelector(peer.pods)}` : 'all pods';
  if (peer.namespaces.length === 0) return `${pods} in all namespaces`;
  const name = requiredValue(peer.namespaces, NAMESPACE_NAME);
  return `${pods} in ${name ? `namespace ${name}` : `namespaces ${formatSelector(peer.namespaces)}`}`;
}

export function formatPorts(ports: PortRange | undefined): string {
  if (ports === undefined) return 'all ports';
  const { protocol, first, last, name } = ports;
  return `${name ?? (first === last ? first : `${first}-${last}`)}/${protocol}`;
}
