import { isIPv6 } from 'node:net';
import { labels } from '@quorum-operator/common/base/names.ts';
import {
  type AllowedConnection,
  type Peer,
  undeclaredConnections,
} from '../../../domain/network/allowed-connections.ts';
import type { Target } from '../observe/probe-results.ts';

const LEDGER_PODS: Peer = { kind: 'pods', namespaces: [{ key: labels.organization, operator: 'Exists' }], pods: [] };

/**
 * Whether the probe pod's own policies are certain to let a connection leave. An address range does not count for a
 * target in the cluster, because network plugins differ in whether it matches pods and cluster IPs.
 */
export function mayLeave(allowed: readonly AllowedConnection[], target: Target): boolean {
  const ports = { protocol: 'TCP', first: target.port, last: target.port };
  const numbered = allowed.filter((one) => one.ports?.name === undefined);
  return undeclaredConnections([{ direction: 'Egress', peer: peerOf(target), ports }], numbered).length === 0;
}

/** Only a vault has a host name. */
function peerOf({ name, address }: Target): Peer {
  if (name === undefined) return LEDGER_PODS;
  if (/\.svc(\.|$)/.test(name)) return { kind: 'pods', namespaces: [], pods: [] };
  return { kind: 'addresses', cidr: `${address}/${isIPv6(address) ? 128 : 32}`, except: [] };
}
