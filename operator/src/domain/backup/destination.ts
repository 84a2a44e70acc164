import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import { type BackupConfig, defaultStsEndpoint } from '@quorum-operator/common/contracts/backup-config.ts';
import type { Volume, VolumeProjection } from '@quorum-operator/common/kube/manifests.ts';
import { type PolicyRule, peersOfHost } from '../workload/networking/network-policy.ts';
import { serviceAccountNameOf } from './service-account.ts';

export interface PlannedVolume {
  readonly name: string;
  readonly mountPath: string;
  readonly source: Omit<Volume, 'name'>;
  /** Whether the restore test's containers also mount it. */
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
  identity: '/run/backup/identity',
  ca: '/run/backup/authority',
  chain: '/run/backup/chain',
  restoreTest: '/run/backup/trial',
} as const;

/** The kubelet replaces the token before it expires. */
const TOKEN_SECONDS = 3600;

export function destinationOf(backup: QuorumBackup): {
  config: BackupConfig['destination'];
  volumes: PlannedVolume[];
  egress: PolicyRule[];
  serviceAccountName?: string | undefined;
} {
  const { metadata, spec } = backup;
  const folder = `${spec.consortiumRef.name}/${spec.organization}/${metadata.name}`;
  const { volume, s3 } = spec.destination;
  if (volume) {
    const source: PlannedVolume['source'] = { persistentVolumeClaim: { claimName: volume.claimName } };
    return {
      config: { kind: 'volume', directory: `${backupPaths.destination}/${folder}`, claim: volume.claimName },
      volumes: [{ name: 'destination', mountPath: backupPaths.destination, source, proof: true, readOnly: false }],
      egress: [],
    };
  }
  const { endpoint, bucket, prefix, region, addressing, credentialsSecretRef, webIdentity, caBundle } = s3!;
  const role = webIdentity && {
    roleArn: webIdentity.roleArn,
    tokenFile: `${backupPaths.credentials}/token`,
    stsEndpoint: webIdentity.stsEndpoint ?? defaultStsEndpoint(endpoint, region),
    sessionName: `quorum-backup-${metadata.name}`,
  };
  const credentials = webIdentity
    ? tokenVolume(webIdentity.audience)
    : secretVolume('credentials', credentialsSecretRef!.name, backupPaths.credentials);
  const ca: PlannedVolume | undefined = caBundle && {
    name: 'authority',
    mountPath: backupPaths.ca,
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
      ...(addressing === 'VirtualHosted' ? { virtualHosted: true } : {}),
      ...(role ? { webIdentity: role } : { credentialsDirectory: backupPaths.credentials }),
      ...(caBundle ? { caFile: `${backupPaths.ca}/${caBundle.key}` } : {}),
    },
    volumes: [{ ...credentials, proof: true }, ...(ca ? [ca] : [])],
    egress: egressTo([endpoint, ...(role ? [role.stsEndpoint] : [])]),
    serviceAccountName: serviceAccountNameOf(backup),
  };
}

function egressTo(endpoints: readonly string[]): PolicyRule[] {
  const rules = endpoints
    .map((endpoint) => new URL(endpoint))
    .map(({ port, hostname }) => ({ port: Number(port || 443), peers: peersOfHost(hostname) }));
  return [...new Map(rules.map((rule) => [JSON.stringify(rule), rule])).values()];
}

function tokenVolume(audience: string): PlannedVolume {
  const serviceAccountToken: VolumeProjection['serviceAccountToken'] = {
    path: 'token',
    audience,
    expirationSeconds: TOKEN_SECONDS,
  };
  const source: PlannedVolume['source'] = { projected: { defaultMode: 0o440, sources: [{ serviceAccountToken }] } };
  return { name: 'credentials', mountPath: backupPaths.credentials, source, proof: false, readOnly: true };
}

export function secretVolume(name: string, secretName: string, mountPath: string): PlannedVolume {
  return { name, mountPath, source: { secret: { secretName, defaultMode: 0o440 } }, proof: false, readOnly: true };
}
