import type { QuorumBackup, QuorumBackupStatus } from '@quorum-operator/common/api/backup.ts';
import {
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { CONFIGMAPS, JOBS, PODS, SERVICEACCOUNTS } from '@quorum-operator/common/kube/resources.ts';
import { type Key, type KubeObject, keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { timestamp } from '../../base/timestamp.ts';
import { backupSelector, parentOf } from '../../domain/backup/parent.ts';
import { backupPodSettings } from '../../domain/backup/pod-settings.ts';
import { retentionEvent } from '../../domain/backup/retention.ts';
import { backupServiceAccount } from '../../domain/backup/service-account.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { unlessHibernating } from '../../domain/hibernation/gate.ts';
import { reasons } from '../../domain/reasons/backup.ts';
import { followNamespace } from '../../domain/workload/children/follow.ts';
import { withPodSettings } from '../../domain/workload/pod-template/pod-settings.ts';
import { settingEvents } from '../../domain/workload/sizing/setting-warnings.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { Controller, type Outcome } from '../../runtime/controller.ts';
import { waiting } from '../../runtime/finding.ts';
import { rejectionOf } from '../../runtime/rejection.ts';
import { Rejections } from '../../runtime/rejections.ts';
import { ensureNetworkPolicy, ensureOwnCertificate } from './access.ts';
import { backupConfigMap, backupJob } from './build/job.ts';
import { activeStopRequest, decideAbort, jobRefused, requestNodeStop } from './cold-copy.ts';
import { decide, type Finding, findings, nextBackupName, type Step } from './decide.ts';
import { gather, instanceOf } from './gather.ts';
import { holdOf } from './hold.ts';
import { reconcileLoads } from './load.ts';
import type { BackupObservation, JobObservation } from './observation.ts';
import { type BackupPlan, needsClientCertificate, planOf } from './plan.ts';
import { awaitSnapshot, removeSnapshots, unneededSnapshots } from './snapshot.ts';
import { removeRestoreTests, testSnapshot } from './snapshot-restore-test.ts';
import { recorded, status, verdict } from './status.ts';

const CONCURRENCY = 2;
/** Requeue delays, in seconds. Polling is needed because user-owned objects are not watched. */
const REQUEUE_SECONDS = { missing: 10, running: 60, longest: 3600 } as const;

export function quorumBackupController(deps: ControllerDeps): Controller {
  const backups = deps.informers.of(QUORUMBACKUPS);
  const inSameNamespace = ({ metadata }: KubeObject): Key[] => backups.list(metadata.namespace).map(keyOf);
  return new Controller({
    name: 'quorumbackup',
    primary: backups,
    concurrency: CONCURRENCY,
    log: deps.log,
    now: deps.now,
    reconcile: (key) => reconcile(deps, key),
    watches: [
      ...[JOBS, PODS, SERVICEACCOUNTS].map((type: ResourceType) => ({
        informer: deps.informers.of(type),
        keys: instanceOf,
      })),
      ...[QUORUMNODES, TESSERANODES, HSMSIGNERS].map((type: ResourceType) => ({
        informer: deps.informers.of(type),
        keys: inSameNamespace,
      })),
      {
        informer: deps.informers.of(CONSORTIUMS),
        keys: (consortium: KubeObject) =>
          backups
            .list()
            .filter(({ spec }) => spec.consortiumRef.name === consortium.metadata.name)
            .map(keyOf),
      },
    ],
    debounceMs: 2_000,
  });
}

async function reconcile(deps: ControllerDeps, key: Key): Promise<Outcome> {
  const found = deps.informers.of(QUORUMBACKUPS).get(key);
  if (!found || found.metadata.deletionTimestamp) return { kind: 'done' };
  const rejections = new Rejections(deps, QUORUMBACKUPS, found);
  return rejections.during(() =>
    unlessHibernating({ ...deps, rejections }, found, () => reconcileBackup(deps, found, rejections)),
  );
}

async function reconcileBackup(deps: ControllerDeps, found: QuorumBackup, rejections: Rejections): Promise<Outcome> {
  const prepared = await followNamespace(deps, found.metadata.namespace);
  const now = deps.now();
  const gathered = await gather(deps, found, prepared);
  if (prepared) await rejections.attempt(() => ensureServiceAccount(deps, found));
  const abort = decideAbort(gathered, now);
  const aborted = abort && (await rejections.attempt(() => removeJob(deps, found, abort.job).then(() => abort)));
  const observation = aborted ? { ...gathered, jobs: gathered.jobs.filter((job) => job !== aborted.job) } : gathered;
  // Record the last Job's result first: it determines when the next backup is due.
  const record = {
    ...recorded(found, observation.jobs, now),
    ...(aborted ? { lastFailure: aborted.lastFailure } : {}),
  };
  const backup: QuorumBackup = { ...found, status: { ...found.status, ...record } };
  if (!record.lastFailure && backup.status) delete (backup.status as { lastFailure?: unknown }).lastFailure;
  const problems = findings(observation);
  let copy = activeStopRequest(observation);
  let awaited = prepared ? undefined : found.status?.snapshotAwaited;
  let step: Step = problems.length > 0 ? { kind: 'wait' } : decide({ backup, jobs: observation.jobs }, now);
  const hold = holdOf({ ...observation, backup }, step);
  if (hold) {
    problems.push(hold);
    step = { kind: 'wait' };
  }
  let handled = record.requestHandled;
  const begin = async (): Promise<void> => {
    if (step.kind !== 'start') return;
    // Check the last prerequisite before stopping a node.
    const missing = needsClientCertificate(observation) ? await ensureOwnCertificate(deps, observation) : undefined;
    const coldCopy = missing ? { finding: missing } : await requestNodeStop(deps, observation, now);
    copy = coldCopy.copy;
    const snapshotProgress = coldCopy.finding ? {} : await awaitSnapshot(deps, observation, now);
    const restoreTest = snapshotProgress.ready
      ? await testSnapshot(deps, observation, snapshotProgress.ready, now)
      : {};
    awaited = snapshotProgress.awaited;
    if (restoreTest.failure) {
      record.lastFailure = restoreTest.failure;
      handled = step.request ?? handled;
      awaited = undefined;
    }
    // The new snapshot supersedes that of the failed backup.
    if (restoreTest.shown && record.lastFailure) await removeSnapshots(deps, found, [record.lastFailure.name]);
    const ready = {
      ...observation,
      copy: coldCopy.ready,
      snapshot: snapshotProgress.ready,
      snapshotSummary: restoreTest.shown,
      snapshotUnopened: restoreTest.unopened,
    };
    const started =
      coldCopy.finding ??
      snapshotProgress.finding ??
      restoreTest.finding ??
      (await start(deps, ready, now, copy?.name ?? awaited).catch((error: unknown) => {
        if (!coldCopy.ready || (error instanceof KubeApiError && (error.isAlreadyExists || error.isConflict)))
          throw error;
        const rejection = rejectionOf(error);
        if (rejection) rejections.add(rejection);
        // Restart the node if the Job cannot be created.
        record.lastFailure = jobRefused(found, copy!.name, error, now);
        copy = undefined;
        return waiting('children', reasons.BackupFailed, record.lastFailure.message);
      }));
    if ('reason' in started) problems.push(started);
    else {
      handled = step.request ?? handled;
      deps.events.event(found, {
        type: 'Normal',
        reason: reasons.BackupRunning,
        message: `Backup ${started.name} started (${step.why}).`,
        action: 'Backup',
      });
      step = { kind: 'running', job: started };
    }
  };
  await rejections.attempt(begin);
  // Restart the node if the backup cannot start.
  if (rejections.interrupted && step.kind === 'start') copy = undefined;
  const snapshot =
    step.kind === 'running' && found.spec.chainData?.method === 'VolumeSnapshot' ? { snapshot: step.job.name } : {};
  const { copy: _, snapshotAwaited: __, ...kept } = record;
  const updatedRecord = {
    ...kept,
    ...(handled ? { requestHandled: handled } : {}),
    ...snapshot,
    ...(awaited && step.kind !== 'running' ? { snapshotAwaited: awaited } : {}),
    ...(copy ? { copy } : {}),
  };
  const loads = (await rejections.attempt(() => reconcileLoads(deps, observation, now))) ?? [];
  const next = status(observation, updatedRecord, problems, step, now, loads);
  if (prepared) {
    await rejections.attempt(() => removeSnapshots(deps, found, unneededSnapshots(observation, record, awaited)));
    await rejections.attempt(() => removeRestoreTests(deps, found, step.kind === 'running' ? undefined : awaited));
  }
  if (await rejections.report(next, verdict(updatedRecord, observation, problems, step, now))) {
    emitReadyEvent(deps, found, next);
    const warning = retentionEvent(found.status, next);
    if (warning) deps.events.event(found, warning);
  }
  for (const event of settingEvents(found.status, next)) deps.events.event(found, event);
  // A load is retried also while a problem stalls backups.
  if (loads.some(({ reason }) => reason !== reasons.BackupLoaded))
    return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.missing };
  return outcome(problems, step, next.nextSchedule, now);
}

function outcome(problems: readonly Finding[], step: Step, next: string | undefined, now: Date): Outcome {
  const [first] = problems;
  if (first?.kind === 'stalled') return { kind: 'stalled', reason: first.reason, message: first.message };
  if (first) return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.missing };
  if (step.kind !== 'wait') return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.running };
  const until = step.until ?? (next === undefined ? undefined : new Date(next));
  if (!until) return { kind: 'done' };
  const seconds = Math.ceil((until.getTime() - now.getTime()) / 1000);
  return { kind: 'requeue', afterSeconds: Math.min(Math.max(seconds, 1), REQUEUE_SECONDS.longest) };
}

async function start(
  deps: ControllerDeps,
  observation: BackupObservation,
  now: Date,
  chosenName?: string,
): Promise<JobObservation> {
  const name = chosenName ?? nextBackupName(observation, now);
  const time = timestamp(now);
  const plan = planOf(observation, name, time);
  // The Job deletes the backups that `spec.retention` does not keep.
  await deps.preconditions.requireUnchanged(observation.backup);
  await deletePreviousJobs(deps, observation);
  return createJob(deps, observation, plan, time);
}

/** Also runs between backups, because the destination check Jobs use this ServiceAccount. */
async function ensureServiceAccount({ informers, applier }: ControllerDeps, backup: QuorumBackup): Promise<void> {
  const account = backupServiceAccount(backup);
  if (account) await applier.apply(SERVICEACCOUNTS, account, informers.serviceAccounts.get(keyOf(account)) ?? null);
}

async function createJob(
  deps: ControllerDeps,
  { backup }: BackupObservation,
  plan: BackupPlan,
  createdAt: string,
): Promise<JobObservation> {
  const parent = parentOf(backup);
  await ensureNetworkPolicy(deps, backup, plan);
  await deps.applier.createOnly(CONFIGMAPS, backupConfigMap(parent, plan), null);
  const job = await deps.client.create(JOBS, withPodSettings(backupJob(parent, plan), backupPodSettings(deps, backup)));
  return {
    name: job.metadata.name,
    uid: job.metadata.uid!,
    createdAt: job.metadata.creationTimestamp ?? createdAt,
    state: 'running',
  };
}

async function removeJob({ client }: ControllerDeps, backup: QuorumBackup, job: JobObservation): Promise<void> {
  await client.delete(JOBS, { ...keyOf(backup), name: job.name }, { uid: job.uid });
}

/** Deletes earlier Jobs and their ConfigMaps. They are kept for their logs until the next backup starts. */
async function deletePreviousJobs(deps: ControllerDeps, { backup, jobs }: BackupObservation): Promise<void> {
  const { namespace, name } = backup.metadata;
  for (const job of jobs) await removeJob(deps, backup, job);
  const selector = Object.entries(backupSelector({ name }));
  for (const { metadata } of deps.informers.of(CONFIGMAPS).list(namespace)) {
    if (!selector.every(([key, value]) => metadata.labels?.[key] === value)) continue;
    await deps.client.delete(CONFIGMAPS, { namespace, name: metadata.name }, {});
  }
}

function emitReadyEvent(deps: ControllerDeps, before: QuorumBackup, after: QuorumBackupStatus): void {
  const ready = (status: QuorumBackupStatus | undefined) => getCondition(status?.conditions, 'Ready');
  const [previous, current] = [ready(before.status), ready(after)];
  const hasNewBackup = before.status?.lastBackup?.name !== after.lastBackup?.name;
  // The stored message may end with a rejection.
  if (
    !current ||
    (previous?.reason === current.reason && previous.message.startsWith(current.message) && !hasNewBackup)
  )
    return;
  const bad =
    current.status === 'False' &&
    ![reasons.BackupRunning, reasons.BackupPending].includes(current.reason as 'BackupRunning');
  const type = bad ? 'Warning' : 'Normal';
  deps.events.event(before, {
    type,
    reason: current.reason,
    message: current.message,
    action: 'Backup',
  });
}
