import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { ENDPOINTSLICES, SERVICES } from '@quorum-operator/common/kube/resources.ts';
import type { ReadClient } from '../../domain/deps.ts';
import type { ApiServerAddress } from './observation.ts';

type Client = Pick<ReadClient, 'get' | 'send'>;

/**
 * Returns the endpoints and cluster IPs of Service default/kubernetes, because network plugins differ in which of them
 * a policy matches. Cilium matches the endpoint, but never matches an ipBlock against a Kubernetes node's address, so
 * on Cilium the port is allowed to any destination.
 */
export async function apiServerAddresses(client: Client): Promise<ApiServerAddress[]> {
  const key = { namespace: 'default', name: 'kubernetes' };
  const [slice, service, cilium] = await Promise.all([
    client.get(ENDPOINTSLICES, key),
    client.get(SERVICES, key),
    runsCilium(client),
  ]);
  const endpoints = (slice?.endpoints ?? []).flatMap(({ addresses }) => addresses);
  const ports = (slice?.ports ?? []).map(({ port }) => ({ port: port! }));
  const on = (addresses: readonly string[], all: readonly { port: number }[]) =>
    addresses.flatMap((address) => all.map(({ port }) => ({ address, port })));
  return [
    ...on(endpoints, ports),
    ...on(service?.spec?.clusterIPs ?? [], service?.spec?.ports ?? []),
    ...(cilium ? ports.map(({ port }) => ({ port })) : []),
  ];
}

/** Cilium registers its API group, also as GKE Dataplane V2 and on AKS. Discovery needs no permission. */
async function runsCilium(client: Client): Promise<boolean> {
  try {
    await client.send({ method: 'GET', path: '/apis/cilium.io' });
    return true;
  } catch (error) {
    if (error instanceof KubeApiError && error.isNotFound) return false;
    throw error;
  }
}
