import { isIP } from 'node:net';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { Service } from '@quorum-operator/common/kube/manifests.ts';

/** The address at which peers outside the cluster reach a node or Tessera. */
export type ExternalEndpoint =
  /** Exposure is not requested. */
  | { readonly kind: 'none' }
  | { readonly kind: 'known'; readonly host: string; readonly port: number }
  /** The cluster has not assigned the address yet. */
  | { readonly kind: 'pending'; readonly message: string }
  | { readonly kind: 'invalid'; readonly message: string };

export type ExposureType = 'None' | 'LoadBalancer' | 'NodePort' | 'Address';

interface Exposed {
  readonly name: string;
  /** Noun for the workload in messages. */
  readonly what: string;
  readonly port: number;
  readonly exposure?: { readonly type: ExposureType; readonly address?: string | undefined } | undefined;
  /** Service `<name>-p2p-external`. */
  readonly service?: Service | undefined;
}

/** Ignores a Service that does not have the requested type yet. */
export function endpointOf(exposed: Exposed): ExternalEndpoint {
  const { type, address } = exposed.exposure ?? { type: 'None' };
  if (type === 'None') return { kind: 'none' };
  const service = exposed.service?.spec?.type === type ? exposed.service : undefined;
  if (type === 'LoadBalancer') {
    const host = balancerHost(service);
    return host === undefined
      ? pending(exposed, 'has not been assigned a load balancer address yet')
      : { kind: 'known', host, port: exposed.port };
  }
  const parsed = parseAddress(address ?? '');
  if (!parsed) {
    const message = `spec.exposure.address ${address} is invalid. Use an IP address or a host name with an optional port from 1 to 65535, such as 203.0.113.7, [2001:db8::7]:${exposed.port} or node.example.com.`;
    return { kind: 'invalid', message };
  }
  if (type === 'Address') return { kind: 'known', host: parsed.host, port: parsed.port ?? exposed.port };
  const port = parsed.port ?? service?.spec?.ports?.[0]?.nodePort;
  return port === undefined
    ? pending(exposed, 'has not been assigned a node port yet')
    : { kind: 'known', host: parsed.host, port };
}

function pending({ name, what }: Exposed, problem: string): ExternalEndpoint {
  return {
    kind: 'pending',
    message: `Service ${objectNames.externalPeerService(name)} ${problem}. The ${what} waits to start, because it advertises this address to peers outside the cluster.`,
  };
}

/**
 * Prefers an IP address to a host name, which peers resolve only once. The primary IP family comes first, so adding a
 * second family changes nothing.
 */
export function balancerHost(service: Service | undefined): string | undefined {
  const ingress = service?.status?.loadBalancer?.ingress ?? [];
  const hosts = ingress.flatMap(({ ip, hostname }) => ip || hostname || []);
  const primary = service?.spec?.ipFamilies?.[0] === 'IPv6' ? 6 : 4;
  return hosts.find((host) => isIP(host) === primary) ?? hosts.find((host) => isIP(host) !== 0) ?? hosts[0];
}

/** Parses `host` or `host:port`. An IPv6 address must be in brackets. */
function parseAddress(address: string): { host: string; port?: number } | undefined {
  const match = /^(?:\[([^\]]+)\]|([^:[\]]+))(?::(\d+))?$/.exec(address);
  if (!match) return undefined;
  const host = match[1] ?? match[2]!;
  const port = match[3] === undefined ? undefined : Number(match[3]);
  const looksLikeIp = match[1] !== undefined || /^[\d.]+$/.test(host);
  if ((looksLikeIp && isIP(host) === 0) || (port !== undefined && (port < 1 || port > 65535))) return undefined;
  return port === undefined ? { host } : { host, port };
}
