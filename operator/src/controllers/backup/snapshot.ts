import type { QuorumBackup, QuorumBackupStatus } from '@quorum-operator/common/api/backup.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { GROUP } from '@quorum-operator/common/base/names.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { backupLabels, backupSelector, parentOf } from '../../domain/backup/parent.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { reasons } from '../../domain/reasons/backup.ts';
import { chainDataClaim } from '../../domain/retention/objects.ts';
import { waiting } from '../../runtime/finding.ts';
import { type Finding, nextBackupName } from './decide.ts';
import type { BackupObservation, VolumeSnapshot } from './observation.ts';

const VOLUMESNAPSHOTS: ResourceType<VolumeSnapshot> = {
  group: 'snapshot.storage.k8s.io',
  version: 'v1',
  plural: 'volumesnapshots',
  kind: 'VolumeSnapshot',
  namespaced: true,
};

/** Snapshot annotation with the UID and generation of its QuorumBackup. */
const MADE_FOR_ANNOTATION = `${GROUP}/made-for`;
/** Snapshot annotation with a block that the node had before the snapshot was taken. */
const BLOCK_ANNOTATION = `${GROUP}/block`;

type Deps = Pick<ControllerDeps, 'client'>;

export interface SnapshotProgress {
  /** Recorded in the status before the snapshot is created, so that no other snapshot is mistaken for it. */
  readonly awaited?: string | undefined;
  readonly finding?: Finding | undefined;
  readonly ready?: VolumeSnapshot | undefined;
}

/** Lists the snapshots of QuorumBackups with this name. Returns undefined if the cluster has no VolumeSnapshot API. */
async function snapshotsOf({ client }: Deps, { metadata }: QuorumBackup): Promise<VolumeSnapshot[] | undefined> {
  const labelSelector = Object.entries(backupSelector(metadata))
    .map(([key, value]) => `${key}=${value}`)
    .join(',');
  try {
    return (await client.list(VOLUMESNAPSHOTS, { namespace: metadata.namespace, labelSelector })).items;
  } catch (error) {
    if (error instanceof KubeApiError && error.isNotFound) return undefined;
    throw error;
  }
}

const notReady = (message: string): Finding => waiting('children', reasons.SnapshotNotReady, message);
const createdFor = ({ metadata }: QuorumBackup) => `${metadata.uid}/${metadata.generation}`;

/**
 * Creates the snapshot for the next backup, named after that backup, and returns it once it is ready. The node keeps
 * running: a snapshot is crash-consistent, and geth can start from that state.
 */
export async function awaitSnapshot(deps: Deps, observation: BackupObservation, now: Date): Promise<SnapshotProgress> {
  const { backup, nodes } = observation;
  const { chainData } = backup.spec;
  if (chainData?.method !== 'VolumeSnapshot') return {};
  const node = nodes.find(({ metadata }) => metadata.name === chainData.nodeRef.name);
  if (!node)
    return { finding: notReady(`QuorumNode ${chainData.nodeRef.name}, named by spec.chainData, does not exist.`) };
  const all = await snapshotsOf(deps, backup);
  if (!all)
    return {
      finding: notReady(
        'The cluster does not serve the VolumeSnapshot API (snapshot.storage.k8s.io/v1). Install a snapshot controller, or remove spec.chainData, which leaves the chain out of new backups.',
      ),
    };
  const awaited = unusedSnapshot(observation);
  const found = all.find(({ metadata }) => metadata.name === awaited);
  if (awaited === undefined || (found && found.metadata.annotations?.[MADE_FOR_ANNOTATION] !== createdFor(backup))) {
    const name = nextBackupName(
      observation,
      now,
      all.map(({ metadata }) => metadata.name),
    );
    return { awaited: name, finding: notReady(`VolumeSnapshot ${name} will be created.`) };
  }
  if (!found) {
    await deps.client.create(VOLUMESNAPSHOTS, snapshotOf(backup, awaited, node));
    return { awaited, finding: notReady(`VolumeSnapshot ${awaited} is being created.`) };
  }
  if (found.status?.readyToUse === true) return { awaited, ready: found };
  const error = found.status?.error?.message;
  return { awaited, finding: notReady(`VolumeSnapshot ${awaited} is not ready${error ? `: ${error}` : ''}.`) };
}

function unusedSnapshot({ backup, jobs }: BackupObservation): string | undefined {
  const awaited = backup.status?.snapshotAwaited;
  return jobs.some(({ name }) => name === awaited) ? undefined : awaited;
}

export function blockOf({ metadata }: VolumeSnapshot): number {
  return Number(metadata.annotations?.[BLOCK_ANNOTATION] ?? 0);
}

function snapshotOf(backup: QuorumBackup, name: string, node: QuorumNode): VolumeSnapshot {
  const { volumeSnapshotClassName } = backup.spec.chainData!;
  return {
    apiVersion: 'snapshot.storage.k8s.io/v1',
    kind: 'VolumeSnapshot',
    // No owner reference: like all backed-up data, the snapshot outlives the QuorumBackup.
    metadata: {
      name,
      namespace: backup.metadata.namespace,
      labels: backupLabels(parentOf(backup)),
      annotations: {
        [MADE_FOR_ANNOTATION]: createdFor(backup),
        [BLOCK_ANNOTATION]: String(node.status?.lastBlock?.number ?? 0),
      },
    },
    spec: {
      ...(volumeSnapshotClassName ? { volumeSnapshotClassName } : {}),
      source: { persistentVolumeClaimName: chainDataClaim(node) },
    },
  };
}

/**
 * Returns the snapshots to delete: those whose backups the newest Job's retention deleted, and a snapshot that is no
 * longer awaited.
 * @param awaited the snapshot that is now awaited, or that a Job has just started using
 */
export function unneededSnapshots(
  observation: BackupObservation,
  { lastBackup }: Pick<QuorumBackupStatus, 'lastBackup'>,
  awaited: string | undefined,
): string[] {
  const { backup, jobs } = observation;
  const unused = unusedSnapshot(observation);
  const newBackup = lastBackup?.name === backup.status?.lastBackup?.name ? undefined : lastBackup?.name;
  const outcome = jobs.find(({ name }) => name === newBackup)?.outcome;
  return [
    ...(unused === undefined || unused === awaited ? [] : [unused]),
    ...(outcome?.ok ? (outcome.snapshots ?? []) : []),
  ];
}

export async function removeSnapshots(deps: Deps, backup: QuorumBackup, names: readonly string[]): Promise<void> {
  if (names.length === 0) return;
  for (const { metadata } of (await snapshotsOf(deps, backup)) ?? []) {
    if (!names.includes(metadata.name)) continue;
    await deps.client.delete(VOLUMESNAPSHOTS, { namespace: metadata.namespace, name: metadata.name }, {});
  }
}
