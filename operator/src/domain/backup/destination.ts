import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { type PolicyRule, peersOfHost } from '../workload/network-policy.ts';

/** A volume of the Job's pod and where it is mounted. */
export interface PlannedVolume {
  readonly name: string;
  readonly mountPath: string;
  readonly source: Record<string, unknown>;
  /** The container that tries the restore sees it, too. */
  readonly proof: boolean;
  readonly readOnly: boolean;
}

export const backupPaths = {
  config: '/etc/quorum/backup',
  objects: '/run/backup/objects',
  tls: '/run/backup/tls',
  databases: '/run/backup/databases',
  logs: '/run/backup/logs',
  spool: '/run/backup/spool',
  proof: '/run/backup/proof',
  scratch: '/run/backup/scratch',
  destination: '/run/backup/destination',
  credentials: '/run/backup/credentials',
  authority: '/run/backup/authority',
  chain: '/run/backup/chain',
  trial: '/run/backup/trial',
} as const;

/** Where backups lie, as their pods see it, and what they need to get there. */
export function destinationOf(backup: QuorumBackup): {
  config: BackupConfig['destination'];
  volumes: PlannedVolume[];
  egress: PolicyRule[];
} {
  const { metadata, spec } = backup;
  const folder = `${spec.consortiumRef.name}/${spec.organization}/${metadata.name}`;
  const { volume, s3 } = spec.destination;
  if (volume) {
    const source = { persistentVolumeClaim: { claimName: volume.claimName } };
    return {
      config: { kind: 'volume', directory: `${backupPaths.destination}/${folder}`, claim: volume.claimName },
      volumes: [{ name: 'destination', mountPath: backupPaths.destination, source, proof: true, readOnly: false }],
      egress: [],
    };
  }
  const { endpoint, bucket, prefix, region, credentialsSecretRef, caBundle } = s3!;
  const url = new URL(endpoint);
  const ca = caBundle && {
    name: 'authority',
    mountPath: backupPaths.authority,
    source: { configMap: { name: caBundle.configMapName } },
    proof: true,
    readOnly: true,
  };
  return {
    config: {
      kind: 's3',
      endpoint,
      bucket,
      folder: prefix === undefined ? folder : `${prefix}/${folder}`,
      region,
      credentialsDirectory: backupPaths.credentials,
      ...(caBundle ? { caFile: `${backupPaths.authority}/${caBundle.key}` } : {}),
    },
    volumes: [
      { ...secretVolume('credentials', credentialsSecretRef.name, backupPaths.credentials), proof: true },
      ...(ca ? [ca] : []),
    ],
    egress: [{ port: Number(url.port || 443), peers: peersOfHost(url.hostname) }],
  };
}

export function secretVolume(name: string, secretName: string, mountPath: string): PlannedVolume {
  return { name, mountPath, source: { secret: { secretName, defaultMode: 0o440 } }, proof: false, readOnly: true };
}
