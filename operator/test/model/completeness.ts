/** Checks that each resource has all of its children, or names a cause that is true. */
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { FOREIGN_LABEL } from './manifests.ts';
import { idOf, isResource, type Snapshot } from './network.ts';

/** @param hasLosses whether the user deleted a key */
export function unexplained(snapshot: Snapshot, hasLosses: boolean): string[] {
  return [...snapshot.values()].filter(isResource).flatMap((resource) => {
    const id = idOf(resource);
    if (resource.metadata.deletionTimestamp) return `${id} is still being deleted`;
    const ready = readyOf(resource);
    if (ready?.observedGeneration !== resource.metadata.generation) return `${id} has no current status`;
    const isTrue = isTrueCause(resource, snapshot, hasLosses);
    const defects = isTrue === undefined ? defectsOf(resource, snapshot) : isTrue ? [] : ['the cause is false'];
    return defects.length === 0 ? [] : `${id}: ${defects.join(', ')} (${ready.reason}: ${ready.message})`;
  });
}

function readyOf(resource: Manifest | undefined): Manifest | undefined {
  return resource?.status?.conditions?.find(({ type }: Manifest) => type === 'Ready');
}

/** Returns undefined if the reason of condition Ready does not excuse a missing child. */
function isTrueCause(resource: Manifest, snapshot: Snapshot, hasLosses: boolean): boolean | undefined {
  const { spec } = resource;
  const { reason, message } = readyOf(resource) ?? {};
  const consortium = snapshot.get(`Consortium/${spec.consortiumRef?.name}`);
  const signer = snapshot.get(`HsmSigner/${spec.signerRef?.name}`);
  switch (reason) {
    case 'BackupSuspended':
    case 'Suspended':
      return spec.suspend === true;
    // The operator replaces a Job that has not started when the pod settings change, after a delay.
    case 'BackupFailed':
      return /previous pod settings/.test(message);
    case 'ConsortiumNotFound':
      return consortium === undefined;
    case 'SignerNotFound':
      return signer === undefined;
    case 'SignerNotReady':
      return readyOf(signer)?.status !== 'True';
    // An embedded database serves one node.
    case 'SignerMismatch': {
      const holder = snapshot.get(`QuorumNode/${signer?.status?.database?.node}`);
      return holder !== resource && holder?.spec.signerRef?.name === spec.signerRef.name;
    }
    case 'SourceNotFound': {
      const [, kind, name] = /^(Secret|ConfigMap) (\S+)/.exec(message) ?? [];
      return kind !== undefined && !snapshot.has(`${kind}/${name}`);
    }
    case 'KeyLost':
    case 'KeyMismatch':
    case 'PinSecretNotFound':
      return hasLosses;
    case 'NameConflict': {
      const [, kind, name] = /^(\w+) \S+\/(\S+)/.exec(message) ?? [];
      const [, rivalKind, rivalName] = /is needed by (\w+) (\S+),/.exec(message) ?? [];
      const other = snapshot.get(rivalKind ? `${rivalKind}/${rivalName}` : `${kind}/${name}`);
      return other !== undefined && other !== resource && !isChild(other, resource);
    }
    case 'OrganizationNotPrepared':
    case 'GenesisNotReady':
    case 'DirectoryNotReady':
    case 'NodeKeyNotReady':
    case 'CertificateNotReady':
      return resource.kind !== 'Consortium' && (!consortium || isTrueCause(consortium, snapshot, hasLosses) === true);
    case 'WriteRejected':
    case 'ReconcileFailed':
      return !snapshot.has('RoleBinding/quorum-operator') && resource.kind !== 'Consortium';
    default:
      return undefined;
  }
}

function isChild({ metadata }: Manifest, resource: Manifest): boolean {
  return metadata.ownerReferences?.some(({ uid }: Manifest) => uid === resource.metadata.uid) === true;
}

function defectsOf(resource: Manifest, snapshot: Snapshot): string[] {
  const { owned, shared } = childrenOf(resource);
  const mounted = owned.flatMap((id) => mountsOf(snapshot.get(id)));
  return [...new Set([...owned, ...shared, ...mounted])].flatMap((id) => {
    const child = snapshot.get(id.replace('/default-deny', '/quorum-operator-default-deny')) ?? snapshot.get(id);
    if (!child) return `${id} is missing`;
    if (child.metadata.labels?.[FOREIGN_LABEL]) return `${id} is foreign`;
    if (!(child.data ?? child.spec ?? child.subjects)) return `${id} is empty`;
    if (child.kind === 'Service' && !child.spec.selector) return `${id} has no selector`;
    const mustBeOwned =
      owned.includes(id) || (/^Secret\/.+-(tls|issuers|(config|door)-\w+)$/.test(id) && !/-database-tls$/.test(id));
    return mustBeOwned && !isChild(child, resource) ? `${id} has another owner or none` : [];
  });
}

function mountsOf(workload: Manifest | undefined): string[] {
  const volumes: Manifest[] = workload?.spec?.template?.spec.volumes ?? [];
  return volumes
    .flatMap((volume) => volume.projected?.sources ?? volume)
    .flatMap(({ secret, configMap, persistentVolumeClaim: claim }) => {
      if (secret && !secret.optional) return `Secret/${secret.secretName ?? secret.name}`;
      if (configMap && !configMap.optional) return `ConfigMap/${configMap.name}`;
      return claim ? `PersistentVolumeClaim/${claim.claimName}` : [];
    });
}

function childrenOf({ kind, metadata: { name }, spec, status }: Manifest): { owned: string[]; shared: string[] } {
  const named = (child: string, ...kinds: string[]): string[] => kinds.map((one) => `${one}/${child}`);
  const workload = named(name, 'StatefulSet', 'Service', 'NetworkPolicy', 'PodDisruptionBudget');
  const external = spec.exposure ? [`Service/${name}-p2p-external`] : [];
  switch (kind) {
    case 'Consortium': {
      const configMaps = ['organization-ca', 'members-ca', 'operator-ca', `${name}-genesis`, `${name}-members`];
      const others = ['Secret/organization-ca', 'Secret/v-nodekey', 'Service/v-p2p', 'RoleBinding/quorum-operator'];
      const policies = ['NetworkPolicy/default-deny', 'NetworkPolicy/allow-dns'];
      return { owned: [], shared: [...configMaps.map((one) => `ConfigMap/${one}`), ...others, ...policies] };
    }
    case 'QuorumNode':
      return { owned: [...workload, ...external, `ConfigMap/${name}-peers`], shared: [`Service/${name}-p2p`] };
    case 'TesseraNode':
      return { owned: [...workload, ...external], shared: [`Secret/${name}-key`] };
    case 'HsmSigner': {
      const database = spec.database.provision
        ? named(`${name}-postgres`, 'StatefulSet', 'Service', 'NetworkPolicy')
        : [];
      const pods =
        spec.placement === 'Deployment' ? named(name, 'Deployment', 'NetworkPolicy', 'PodDisruptionBudget') : [];
      return {
        owned: [`Service/${name}`, `Service/${name}-ops`, `ConfigMap/${name}-policies`, ...database, ...pods],
        shared: [`Secret/${name}-pin`, `Secret/${name}-token`],
      };
    }
    default:
      // The first backup never ends here. Its other objects are written again for each Job.
      return { owned: [], shared: [`Job/${status.running?.name}`] };
  }
}
