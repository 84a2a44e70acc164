import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { ContainerStatus, Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import { JOBS, PERSISTENTVOLUMECLAIMS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { parentOf } from '../../domain/backup/parent.ts';
import { backupPodSettings } from '../../domain/backup/pod-settings.ts';
import { type DataReport, parseReport } from '../../domain/chain-data/report.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { reasons } from '../../domain/reasons/backup.ts';
import { withMissingClass } from '../../domain/retention/missing-class.ts';
import { chainDataClaim } from '../../domain/retention/objects.ts';
import { deleteJob, ensureJob } from '../../domain/workload/jobs/job.ts';
import { jobCondition } from '../../domain/workload/jobs/stuck-job.ts';
import { podProblem } from '../../domain/workload/pod-status/pod.ts';
import { withPodSettings } from '../../domain/workload/pod-template/pod-settings.ts';
import { stallOf } from '../../domain/workload/pod-template/stall-watchdog.ts';
import { waiting } from '../../runtime/finding.ts';
import { RESTORE_TEST_COMPONENT, restoreTestName, snapshotRestoreTestJob } from './build/snapshot-restore-test.ts';
import { chainCopySource } from './cold-copy.ts';
import type { Finding } from './decide.ts';
import type { BackupObservation, VolumeSnapshot } from './observation.ts';
import { blockOf } from './snapshot.ts';
import { type Failure, failureOf } from './status.ts';

/** Minutes to wait for the pod's volume. Some drivers first copy the whole snapshot, and report no progress. */
const START_TIMEOUT_MINUTES = { least: 10, perGibibyte: 1 } as const;
/** Maximum length of a reason, which must fit into the backup Job's termination message. */
const MAX_REASON_LENGTH = 300;

type Deps = Pick<ControllerDeps, 'client' | 'informers' | 'config'>;

export interface SnapshotRestoreTest {
  /** Set while the test is running or after it failed. It keeps the backup from starting. */
  readonly finding?: Finding | undefined;
  readonly failure?: Failure | undefined;
  /** Description of the snapshot for the backup's list of contents. */
  readonly shown?: string | undefined;
  /** Reason why the snapshot could not be tested. The backup still runs, but is not verified. */
  readonly unopened?: string | undefined;
}

/** Has geth open a volume restored from the snapshot. The Job remains until `removeRestoreTests` deletes it. */
export async function testSnapshot(
  deps: Deps,
  observation: BackupObservation,
  snapshot: VolumeSnapshot,
  now: Date,
): Promise<SnapshotRestoreTest> {
  const { backup, nodes } = observation;
  const { name, namespace } = snapshot.metadata;
  if (!backup.spec.restoreTest) return { shown: 'ChainData (VolumeSnapshot)' };
  const node = nodes.find(({ metadata }) => metadata.name === backup.spec.chainData?.nodeRef.name)!;
  const job = deps.informers.of(JOBS).get({ namespace, name: restoreTestName(name) });
  const message = `The restore test is opening a volume restored from VolumeSnapshot ${name}.`;
  const finding: Finding = waiting('children', reasons.SnapshotNotReady, message);
  if (!job) {
    const plan = await planOf(deps, observation, snapshot, node);
    const restoreTest = withPodSettings(
      snapshotRestoreTestJob(parentOf(backup), plan),
      backupPodSettings(deps, backup),
    );
    await ensureJob(deps.client, restoreTest);
    return { finding };
  }
  const pod = await withMissingClass(deps, podOf(deps, job));
  const terminated = stateOf(pod)?.terminated;
  const report = terminated?.message === undefined ? undefined : parseReport(terminated.message);
  if (report) {
    const verdict = evaluateSnapshot(report, node, blockOf(snapshot));
    if ('shown' in verdict) return verdict;
    const refused = {
      reason: reasons.RestoreFailed,
      message: `VolumeSnapshot ${name} of ${node.metadata.name} cannot be restored: ${verdict.refused}`,
    } as const;
    return {
      finding: waiting('children', refused.reason, refused.message),
      failure: failureOf(backup, name, refused, now),
    };
  }
  const why = terminated
    ? (stallOf({ terminated }) ??
      `the restore test container exited with code ${terminated.exitCode} (${terminated.reason ?? 'no reason given'})`)
    : stuck(job, pod, now);
  if (why === undefined) return { finding };
  return { shown: 'ChainData (VolumeSnapshot, not opened)', unopened: why.slice(0, MAX_REASON_LENGTH) };
}

async function planOf(deps: Deps, observation: BackupObservation, snapshot: VolumeSnapshot, node: QuorumNode) {
  const { name, namespace } = snapshot.metadata;
  const claim = await deps.client.get(PERSISTENTVOLUMECLAIMS, { namespace, name: chainDataClaim(node) });
  const storageClassName = claim?.spec?.storageClassName;
  const size =
    snapshot.status?.restoreSize ?? claim?.status?.capacity?.storage ?? claim?.spec?.resources?.requests?.storage;
  const chain = chainCopySource(observation, node, blockOf(snapshot));
  return { snapshot: name, chain, size: String(size ?? '1Gi'), storageClassName };
}

function podOf({ informers }: Deps, job: Job): Pod | undefined {
  const belongsToJob = ({ metadata }: KubeObject) =>
    metadata.labels?.['batch.kubernetes.io/job-name'] === job.metadata.name;
  return informers.of(PODS).list(job.metadata.namespace).find(belongsToJob);
}

function stateOf(pod: Pod | undefined): ContainerStatus['state'] {
  return pod?.status?.containerStatuses?.[0]?.state;
}

/** Returns why the restore test cannot finish, or undefined if it still can. */
function stuck(job: Job, pod: Pod | undefined, now: Date): string | undefined {
  const failed = jobCondition(job, 'Failed');
  if (failed) return failed.message ?? 'the restore test Job failed';
  const age = now.getTime() - Date.parse(job.metadata.creationTimestamp!);
  const minutes = startTimeoutMinutes(job);
  if (stateOf(pod)?.running || age < minutes * 60_000) return undefined;
  const trouble = pod && podProblem(pod)?.message;
  return `the restore test pod did not start within ${minutes} minutes${trouble ? ` (${trouble})` : ''}. The storage driver may not support restoring volumes from snapshots`;
}

function startTimeoutMinutes({ spec }: Job): number {
  const claim = spec.template.spec.volumes?.find(({ ephemeral }) => ephemeral)?.ephemeral?.volumeClaimTemplate?.spec;
  const gibibytes = Number((parseQuantity(claim?.resources?.requests?.storage) ?? 0n) / parseQuantity('1Gi')!);
  return Math.max(START_TIMEOUT_MINUTES.least, gibibytes * START_TIMEOUT_MINUTES.perGibibyte);
}

/** Matches the error of a stand-in for geth, which has no blocks. */
const STAND_IN = /stand-in/i;

/**
 * Evaluates geth's report on a node's snapshot.
 * @param block a block that the node had before the snapshot was taken
 */
export function evaluateSnapshot(
  { state, found, head = 0, detail: errorMessage = 'no error message' }: DataReport,
  { spec, status }: Pick<QuorumNode, 'spec' | 'status'>,
  block: number,
): { readonly shown: string } | { readonly refused: string } {
  if (state !== 'read') {
    if (STAND_IN.test(errorMessage)) return { shown: 'ChainData (VolumeSnapshot; the image is a stand-in for geth)' };
    return { refused: `geth cannot open the chain data: ${errorMessage}` };
  }
  const genesis = status?.genesisHash;
  if (genesis !== undefined && found !== genesis)
    return { refused: `its genesis hash is ${found ?? 'unknown'}, but the network has ${genesis}` };
  // With gcMode Full, recent state is only in memory, so geth rewinds to the last state on disk.
  if (head < block && spec.gcMode !== 'Full')
    return { refused: `its last block with state is ${head}, but the node had reached block ${block}` };
  return { shown: `ChainData (VolumeSnapshot, opened at block ${head})` };
}

/** Deletes restore test Jobs and their ephemeral volumes, except for the snapshot that is being tested. */
export async function removeRestoreTests(deps: Deps, backup: QuorumBackup, except: string | undefined): Promise<void> {
  const { name, namespace } = backup.metadata;
  for (const job of deps.informers.of(JOBS).list(namespace)) {
    const { metadata } = job;
    const isRestoreTest =
      metadata.labels?.[labels.component] === RESTORE_TEST_COMPONENT && metadata.labels[labels.instance] === name;
    if (!isRestoreTest || metadata.deletionTimestamp || (except && metadata.name === restoreTestName(except))) continue;
    await deleteJob(deps.client, job);
  }
}
