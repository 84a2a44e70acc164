import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { organizationOf } from '@quorum-operator/common/api/membership.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { vaultLocation } from '@quorum-operator/common/api/tessera-vault.ts';
import { externalListeners, type GatewayOwner } from '../gateway/external-listener.ts';

export interface HostUsers {
  readonly clusterDomain: string;
  readonly consortium: Consortium | undefined;
  /** The resources of every namespace. */
  readonly resources: readonly (GatewayOwner | TesseraNode)[];
}

/** Names the other server whose clients would accept a certificate for this host from the owner's CA. */
export function otherUserOf(host: string, owner: GatewayOwner, users: HostUsers): string | undefined {
  const { clusterDomain, consortium, resources } = users;
  if (host.endsWith(`.${clusterDomain}`) || host.endsWith('.localhost')) return 'the cluster';
  const remote = consortium?.spec.organizations.find((one) => one.remote?.tesseraUrls?.map(hostOf).includes(host));
  if (remote) return `a Tessera of organization ${remote.name}`;
  const user = resources
    .filter(({ spec }) => spec.consortiumRef.name === owner.spec.consortiumRef.name)
    .find((other) => {
      // Outside Development, a tenant that shares a CA is refused.
      const hasOwnCa = organizationOf(other, consortium)?.tenant && consortium?.spec.environment !== 'Development';
      const sharesCa =
        other.spec.organization === owner.spec.organization || (consortium?.spec.issuerRef !== undefined && !hasOwnCa);
      return peerHosts(other).includes(host) || (sharesCa && serverHosts(other, owner).includes(host));
    });
  return user && `${user.kind} ${user.metadata.namespace}/${user.metadata.name}`;
}

/** Tesseras trust the CAs of all organizations. */
function peerHosts({ kind, spec, status }: GatewayOwner | TesseraNode): (string | undefined)[] {
  return kind === 'TesseraNode' ? [hostOf(status?.url), hostOf(`https://${spec.exposure?.address ?? ''}`)] : [];
}

/** Hosts of a resource's gateway, database and vaults. */
function serverHosts(other: GatewayOwner | TesseraNode, owner: GatewayOwner): (string | undefined)[] {
  const database = other.kind === 'QuorumNode' ? undefined : other.spec.database.postgres?.host.toLowerCase();
  if (other.kind === 'TesseraNode')
    return [database, ...other.spec.keys.map(({ vault }) => vault && hostOf(vaultLocation(vault).url))];
  const listeners = other.metadata.uid === owner.metadata.uid ? [] : externalListeners(other);
  return [database, ...listeners.flatMap(({ exposure }) => exposure.hosts)];
}

function hostOf(url: string | undefined): string | undefined {
  return URL.parse(url ?? '')?.hostname;
}
