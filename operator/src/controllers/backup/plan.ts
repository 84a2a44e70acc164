import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { labels, objectNames, ports } from '@quorum-operator/common/base/names.ts';
import type { BackupConfig, SignerLoadConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import type { ResourceRequirements } from '@quorum-operator/common/kube/manifests.ts';
import { asWritten, CONFIRM_POLICY_DEFAULT } from '@quorum-operator/common/policies/access.ts';
import { backupPaths, destinationOf, type PlannedVolume, secretVolume } from '../../domain/backup/destination.ts';
import { knownBackups } from '../../domain/backup/retention.ts';
import { keyOpeningUrl } from '../../domain/gateway/signer.ts';
import { withoutRestoreLabel } from '../../domain/retention/restored-volumes.ts';
import { databasePeers } from '../../domain/workload/networking/database-pods.ts';
import { type PolicyRule, podsInOwnNamespace } from '../../domain/workload/networking/network-policy.ts';
import { expectedOf } from './expected.ts';
import type { BackupObservation, ChainCopy } from './observation.ts';
import { hasGateway, includesContent } from './sources.ts';

interface EmbeddedDatabase {
  readonly tessera: string;
  readonly image: string;
  readonly resources?: ResourceRequirements | undefined;
}

export interface BackupPlan {
  readonly image: string;
  readonly config: BackupConfig;
  /** Custom resources to back up, without status or server-set fields. */
  readonly resources: readonly unknown[];
  readonly volumes: readonly PlannedVolume[];
  readonly egress: readonly PolicyRule[];
  readonly serviceAccountName?: string | undefined;
  readonly chain?: ChainCopy | undefined;
  /** Tesseras whose embedded database the restore test opens, each with the image that contains H2. */
  readonly embedded: readonly EmbeddedDatabase[];
  readonly requirements?: ResourceRequirements | undefined;
}

const tlsFiles = {
  caFile: `${backupPaths.tls}/ca.crt`,
  certFile: `${backupPaths.tls}/tls.crt`,
  keyFile: `${backupPaths.tls}/tls.key`,
};

export function backupTlsName(backup: string): string {
  return `${backup}-backup-tls`;
}

export function tlsVolume({ metadata }: QuorumBackup): PlannedVolume {
  return secretVolume('tls', backupTlsName(metadata.name), backupPaths.tls);
}

export function gatewayEgress({ spec }: QuorumBackup): PolicyRule {
  return {
    port: ports.ops,
    peers: ['node', 'signer'].map((component) =>
      podsInOwnNamespace({ [labels.component]: component, [labels.organization]: spec.organization }),
    ),
  };
}

/** Returns how a Job connects to the ops ports of a signer's gateways, ready or not. */
export function gatewaysOf({ metadata: { name, namespace } }: HsmSigner): SignerLoadConfig['signer'] {
  return { name, url: keyOpeningUrl(name, namespace), serverName: `${name}.${namespace}.svc`, tls: tlsFiles };
}

/** Equal observations give equal plans. */
export function planOf(observation: BackupObservation, name: string, time: string): BackupPlan {
  const { backup, operator } = observation;
  const { spec, metadata } = backup;
  const destination = destinationOf(backup);
  const signers = signersOf(observation);
  const databases = observation.tesseras.filter(
    ({ spec: { database } }) => !database.embedded && includesContent(backup, 'TesseraDatabase'),
  );
  const embedded = embeddedOf(observation);
  const config: BackupConfig = {
    name,
    time,
    backup: { namespace: metadata.namespace, name: metadata.name },
    consortium: spec.consortiumRef.name,
    organization: spec.organization,
    network: observation.consortium?.status?.genesis?.sha256,
    recipients: spec.recipients,
    restoreTest: spec.restoreTest,
    retention: spec.retention,
    destination: destination.config,
    ...(spec.destination.s3 ? { known: knownBackups(backup) } : {}),
    objects: observation.sources.map(({ content, manifest }, index) => ({
      content,
      directory: `${backupPaths.objects}/${index}`,
      manifest: manifest as BackupConfig['objects'][number]['manifest'],
    })),
    resourcesFile: `${backupPaths.config}/resources.json`,
    signers,
    databases: databases.map(databaseOf),
    embedded: embedded.map(({ metadata: { name: tessera, namespace } }) => ({
      name: tessera,
      url: `https://${tessera}.${namespace}.svc:${ports.ops}`,
      serverName: `${tessera}.${namespace}.svc`,
      tls: tlsFiles,
    })),
    ...(spec.logs ? { logsDirectory: backupPaths.logs } : {}),
    ...(spec.chainData && observation.snapshot
      ? {
          snapshot: {
            name: observation.snapshot.metadata.name,
            node: spec.chainData.nodeRef.name,
            shown: observation.snapshotSummary,
            unopened: observation.snapshotUnopened,
          },
        }
      : {}),
    ...(observation.copy
      ? {
          chain: {
            directory: backupPaths.chain,
            node: observation.copy.node,
            block: observation.copy.block,
            trialDirectory: backupPaths.restoreTest,
          },
        }
      : {}),
    expected: expectedOf(observation),
    spoolDirectory: backupPaths.spool,
    scratchDirectory: backupPaths.scratch,
    proofDirectory: backupPaths.proof,
  };
  return {
    image: operator.sidecarImage,
    config,
    serviceAccountName: destination.serviceAccountName,
    resources: [
      ...[observation.consortium ?? [], observation.nodes, observation.tesseras].flat().map(declared),
      ...observation.signers.map(declaredSigner),
      declared(backup),
    ],
    volumes: [
      ...observation.sources.map((source, index) => objectVolume(source, index)),
      ...destination.volumes,
      ...databases.flatMap(databaseVolumes),
      ...(needsClientCertificate(observation) ? [tlsVolume(backup)] : []),
      ...(spec.logs
        ? [
            {
              name: 'logs',
              mountPath: backupPaths.logs,
              readOnly: true,
              proof: false,
              source: { persistentVolumeClaim: { claimName: spec.logs.claimName, readOnly: true } },
            },
          ]
        : []),
    ],
    egress: [
      ...destination.egress,
      ...(signers.length > 0 ? [gatewayEgress(backup)] : []),
      ...(embedded.length > 0
        ? [
            {
              port: ports.ops,
              peers: [podsInOwnNamespace({ [labels.component]: 'tessera', [labels.organization]: spec.organization })],
            },
          ]
        : []),
      ...databases.map(databaseEgress),
    ],
    chain: observation.copy,
    embedded: embedded.flatMap((tessera) => {
      const { image = operator.defaultTesseraImage } = tessera.spec;
      const resources = tessera.spec.resources as EmbeddedDatabase['resources'];
      // Without an image Tessera is not running, which the container that fetches its database reports.
      return image === undefined ? [] : [{ tessera: tessera.metadata.name, image, resources }];
    }),
    requirements: spec.resources as ResourceRequirements | undefined,
  };
}

export function needsClientCertificate(observation: BackupObservation): boolean {
  return signersOf(observation).length > 0 || embeddedOf(observation).length > 0;
}

function embeddedOf({ backup, tesseras }: BackupObservation): TesseraNode[] {
  return tesseras.filter(({ spec: { database } }) => database.embedded && includesContent(backup, 'TesseraDatabase'));
}

function signersOf(observation: BackupObservation): BackupConfig['signers'] {
  const { backup, signers } = observation;
  const [database, audit] = [includesContent(backup, 'SignerDatabase'), includesContent(backup, 'AuditLog')];
  if (!database && !audit) return [];
  return signers
    .filter((signer) => hasGateway(signer, observation))
    .map((signer) => ({
      ...gatewaysOf(signer),
      publicKeys: [
        signer.status?.service,
        ...(signer.status?.accounts ?? []).filter(({ imported }) => !imported),
      ].flatMap((key) => (key?.publicKey ? [key.publicKey] : [])),
      database,
      databaseId: signer.status?.database?.id,
      audit,
    }));
}

export function databaseEgress({ spec: { database } }: TesseraNode): PolicyRule {
  return { port: database.postgres?.port ?? ports.postgres, peers: databasePeers(database) };
}

export function databaseOf({ metadata, spec: { database } }: TesseraNode): BackupConfig['databases'][number] {
  const folder = `${backupPaths.databases}/${metadata.name}`;
  const { clusterRef } = database;
  if (clusterRef) {
    const { name, user, certificate } = clusterRef;
    return {
      name: metadata.name,
      host: `${name}-rw.${metadata.namespace}.svc`,
      port: ports.postgres,
      database: clusterRef.database,
      user,
      caFile: `${folder}/ca/ca.crt`,
      ...(certificate
        ? { certFile: `${folder}/credentials/tls.crt`, keyFile: `${folder}/credentials/tls.key` }
        : { passwordFile: `${folder}/credentials/password` }),
    };
  }
  const { host, port, name, user, caConfigMapRef, passwordSecretRef } = database.postgres!;
  return {
    name: metadata.name,
    host,
    port,
    database: name,
    user,
    caFile: `${folder}/ca/${caConfigMapRef?.key ?? 'ca.crt'}`,
    ...(passwordSecretRef
      ? { passwordFile: `${folder}/credentials/${passwordSecretRef.key}` }
      : { certFile: `${folder}/credentials/tls.crt`, keyFile: `${folder}/credentials/tls.key` }),
  };
}

export function databaseVolumes({ metadata, spec: { database } }: TesseraNode, index: number): PlannedVolume[] {
  const folder = `${backupPaths.databases}/${metadata.name}`;
  if (database.clusterRef) {
    const { name, certificate } = database.clusterRef;
    // Mount only the certificate: the CA's Secret also holds its private key.
    const ca: PlannedVolume['source'] = {
      secret: { secretName: `${name}-ca`, defaultMode: 0o440, items: [{ key: 'ca.crt', path: 'ca.crt' }] },
    };
    return [
      { name: `database-ca-${index}`, mountPath: `${folder}/ca`, source: ca, proof: false, readOnly: true },
      secretVolume(`database-${index}`, certificate?.secretRef.name ?? `${name}-app`, `${folder}/credentials`),
    ];
  }
  const { caConfigMapRef, passwordSecretRef, certificate } = database.postgres!;
  const secret = passwordSecretRef?.name ?? certificate?.secretRef?.name ?? objectNames.databaseTls(metadata.name);
  const ca: PlannedVolume['source'] = { configMap: { name: caConfigMapRef?.name ?? objectNames.organizationCa } };
  return [
    { name: `database-ca-${index}`, mountPath: `${folder}/ca`, source: ca, proof: false, readOnly: true },
    secretVolume(`database-${index}`, secret, `${folder}/credentials`),
  ];
}

function objectVolume({ kind, name }: BackupObservation['sources'][number], index: number): PlannedVolume {
  const mountPath = `${backupPaths.objects}/${index}`;
  if (kind === 'Secret') return secretVolume(`object-${index}`, name, mountPath);
  return { name: `object-${index}`, mountPath, source: { configMap: { name } }, proof: false, readOnly: true };
}

interface Declared {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly labels?: Record<string, string> };
  readonly spec: unknown;
}

/** Marks a chosen `policyDefault: Allow` with the annotation that `kubectl quorum restore` reads. */
function declaredSigner(signer: HsmSigner): object {
  const written = asWritten(signer);
  const resource = declared(written);
  if (written.spec.policyDefault !== 'Allow') return resource;
  return { ...resource, metadata: { ...resource.metadata, annotations: { [CONFIRM_POLICY_DEFAULT]: 'Allow' } } };
}

function declared({ apiVersion, kind, metadata, spec }: Declared): Declared {
  const { name, namespace, labels: own } = metadata;
  return {
    apiVersion,
    kind,
    metadata: { name, ...(namespace ? { namespace } : {}), ...(own ? { labels: withoutRestoreLabel(own) } : {}) },
    spec,
  };
}
