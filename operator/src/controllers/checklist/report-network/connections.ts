import { COMPONENTS, type ReportedConnection } from '@quorum-operator/common/api/checklist-network.ts';
import { externalPorts, labels, ports } from '@quorum-operator/common/base/names.ts';
import type { OperatorConfig } from '../../../base/config.ts';
import { type AllowedConnection, formatPeer, formatPorts } from '../../../domain/network/allowed-connections.ts';
import { isDns } from '../../../domain/network/declared-policies.ts';
import { requiredValue, type Selector } from '../../../domain/network/selector.ts';
import { NAMESPACE_NAME } from '../../../domain/workload/networking/network-policy.ts';
import type { PodAccessObservation } from '../observations.ts';

export interface PeerContext {
  readonly organization: string;
  /** Organization by namespace. */
  readonly owners: ReadonlyMap<string, string>;
  readonly operator: Pick<OperatorConfig, 'namespace' | 'monitoringNamespace'>;
}

const POD_NAMES: ReadonlyMap<string | undefined, string> = new Map([
  ['node', 'nodes'],
  ['tessera', 'Tessera'],
  ['signer', 'signers'],
  ['backup', 'backups'],
  ['postgres', 'database'],
]);

export function distinct(values: readonly string[]): string[] {
  return [...new Set(values)].sort();
}

/** Groups in the order of the keys, so that the order of caches and policies does not change the report. */
export function sortedGroups<T>(entries: readonly T[], keyOf: (entry: T) => unknown[]): [T, ...T[]][] {
  const groups = Map.groupBy(entries, (entry) => JSON.stringify(keyOf(entry)));
  return [...groups.keys()].sort().map((key) => groups.get(key) as [T, ...T[]]);
}

/** Merges the connections of an organization's pods, undeclared ones first. Peers share an entry only if their ports do. */
export function connectionsOf(pods: readonly PodAccessObservation[], context: PeerContext): ReportedConnection[] {
  const single = pods.flatMap(({ component, allowed, undeclared }) =>
    allowed.map(
      (one): ReportedConnection => ({
        component,
        direction: one.direction,
        role: (undeclared.includes(one) ? undefined : purposeOf(one, context)) ?? locationOf(one, context),
        peers: [formatPeer(one.peer)],
        ports: [formatPorts(one.ports)],
        policies: one.policy === undefined ? [] : [one.policy],
        undeclared: undeclared.includes(one),
      }),
    ),
  );
  return mergeBy('ports', mergeBy('peers', single));
}

function mergeBy(field: 'peers' | 'ports', connections: readonly ReportedConnection[]): ReportedConnection[] {
  const keyOf = (one: ReportedConnection): unknown[] => [
    !one.undeclared,
    COMPONENTS.indexOf(one.component),
    one.direction === 'Egress',
    one.role,
    one.policies.length > 0,
    one[field],
  ];
  return sortedGroups(connections, keyOf).map((group) => ({
    ...group[0],
    peers: distinct(group.flatMap((one) => one.peers)),
    ports: distinct(group.flatMap((one) => one.ports)),
    policies: distinct(group.flatMap((one) => one.policies)),
  }));
}

/** Only for declared connections: an undeclared peer must not get a reassuring name. */
function purposeOf(connection: AllowedConnection, { organization, owners, operator }: PeerContext): string | undefined {
  const { peer, direction, ports: range } = connection;
  if (isDns(connection)) return 'DNS';
  const isProxied = Object.values(externalPorts).some(({ proxied }) => proxied === range?.first);
  if (direction === 'Ingress' && isProxied) return 'listed proxies';
  if (peer.kind !== 'pods') return undefined;
  const namespace = requiredValue(peer.namespaces, NAMESPACE_NAME);
  const pods = podsNamed(peer.pods);
  if (namespace === undefined) return pods && requiredValue(peer.namespaces, labels.consortium) && `members' ${pods}`;
  const owner = owners.get(namespace);
  if (owner === organization && pods) return `own ${pods}`;
  if (owner !== undefined && range?.first === ports.gateway && pods === (direction === 'Egress' ? 'nodes' : 'signers'))
    return direction === 'Egress' ? `host ${owner}` : 'tenants';
  if (direction === 'Egress' || (owner !== undefined && owner !== organization)) return undefined;
  if (range?.first === ports.gateway) return 'listed clients';
  if (namespace === operator.namespace && peer.pods.length > 0) return 'operator';
  return namespace === operator.monitoringNamespace ? 'monitoring' : undefined;
}

function podsNamed(selector: Selector): string | undefined {
  return (
    POD_NAMES.get(requiredValue(selector, labels.component)) ??
    (requiredValue(selector, labels.signer) && 'signing gateways')
  );
}

function locationOf({ peer }: AllowedConnection, { organization, owners }: PeerContext): string {
  if (peer.kind === 'any') return 'anywhere';
  if (peer.kind === 'addresses') return peer.cidr.endsWith('/0') ? 'any address' : 'address ranges';
  const namespace = requiredValue(peer.namespaces, NAMESPACE_NAME);
  if (namespace === undefined) return peer.namespaces.length === 0 ? 'all namespaces' : 'namespaces by label';
  const owner = owners.get(namespace);
  if (owner === undefined) return `namespace ${namespace}`;
  return owner === organization ? 'own namespace' : `organization ${owner}`;
}
