import { isIP } from 'node:net';
import { objectNames, ports } from '@quorum-operator/common/base/names.ts';
import type { Service } from '@quorum-operator/common/kube/manifests.ts';
import type { Key } from '@quorum-operator/common/kube/types.ts';
import type { MemberDirectory } from '../../domain/directory/directory.ts';
import { peerUrl } from '../../domain/tessera/parent.ts';
import { type ExternalEndpoint, endpointOf } from '../../domain/workload/networking/exposure.ts';
import type { HostAlias, TesseraObservation } from './observation.ts';

export function externalEndpoint({
  tessera,
  externalService: service,
}: Pick<TesseraObservation, 'tessera' | 'externalService'>): ExternalEndpoint {
  const { exposure } = tessera.spec;
  const { name } = tessera.metadata;
  return endpointOf({ name, what: 'Tessera pod', port: ports.tesseraPeer, exposure, service });
}

/**
 * Maps the external host names of this cluster's Tesseras to their cluster IPs. Private transactions between them then
 * stay in the cluster, where NetworkPolicies can match the pods. A host name that several Tesseras share gets no alias.
 */
export function inClusterAliases(
  directory: MemberDirectory | undefined,
  own: Key,
  clusterDomain: string,
  service: (key: Key) => Service | undefined,
): HostAlias[] {
  const allTesseras = (directory?.organizations ?? []).flatMap(({ tesseras }) => tesseras);
  const hosts = allTesseras.map(({ url }) => new URL(url).hostname);
  return allTesseras.flatMap(({ name, namespace, url }, index) => {
    const host = hosts[index]!;
    const isOwn = name === own.name && namespace === own.namespace;
    const isShared = hosts.indexOf(host) !== hosts.lastIndexOf(host);
    if (!namespace || isOwn || isShared || isAddress(host) || url === peerUrl({ name, namespace, clusterDomain }))
      return [];
    const ip = service({ name: objectNames.externalPeerService(name), namespace })?.spec?.clusterIP;
    return typeof ip === 'string' ? [{ ip, hostnames: [host] }] : [];
  });
}

/** A URL's IPv6 host is in brackets. */
function isAddress(host: string): boolean {
  return isIP(host) !== 0 || host.startsWith('[');
}
