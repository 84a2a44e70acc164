import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { timestamp } from '../../base/timestamp.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { reasons } from '../../domain/reasons/backup.ts';
import { haltReasons, PROGRESS_CONDITION } from '../../domain/reasons/consortium.ts';
import { chainDataClaim } from '../../domain/retention/objects.ts';
import { podName } from '../../domain/workload/pod-status/pod.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { stalled, waiting } from '../../runtime/finding.ts';
import { type Finding, nextBackupName } from './decide.ts';
import type { BackupObservation, ChainCopy, JobObservation } from './observation.ts';
import { type Failure, failureOf } from './status.ts';

/**
 * Seconds that the Job's pod has to start copying while the node is stopped. Moving a volume from another Kubernetes
 * node takes a minute or two. The limit is lower if the pod has a known problem, such as a missing image or no
 * capacity.
 */
const START_TIMEOUT_SECONDS = { quiet: 300, troubled: 120 } as const;

/** Hours that any container of a backup may wait to start. A running container ends itself when it stalls. */
const WAIT_HOURS = 6;

type Deps = Pick<ControllerDeps, 'client'>;
type StopRequest = NonNullable<NonNullable<QuorumBackup['status']>['copy']>;

/**
 * Progress of a cold copy. The stop request is stored in the status, and the QuorumNode controller acts on it under the
 * rollout lock.
 */
export interface ColdCopyProgress {
  /** Stop request to store in the status. If absent, the node restarts. */
  readonly copy?: StopRequest | undefined;
  readonly finding?: Finding | undefined;
  /** Set once the node has stopped and its data can be read. */
  readonly ready?: ChainCopy | undefined;
}

/**
 * Requests that the node be stopped, and returns its chain data once it has. The request exists only in the status, so
 * it survives an operator restart. It is written before the node stops, read by the QuorumNode controller, and removed
 * when the copy finishes or is aborted.
 */
export async function requestNodeStop(
  deps: Deps,
  observation: BackupObservation,
  now: Date,
): Promise<ColdCopyProgress> {
  const { backup } = observation;
  const { chainData } = backup.spec;
  if (chainData?.method !== 'ColdCopy') return {};
  const node = observation.nodes.find(({ metadata }) => metadata.name === chainData.nodeRef.name);
  const refused = refusal(observation, node);
  if (refused || !node) return { finding: refused };
  const before = backup.status?.copy;
  const copy: StopRequest =
    before?.node === node.metadata.name
      ? before
      : {
          node: node.metadata.name,
          name: nextBackupName(observation, now),
          since: timestamp(now),
          block: node.status!.lastBlock!.number,
        };
  if (before === copy && (await isStopped(deps, node)))
    return { copy, ready: chainCopySource(observation, node, copy.block) };
  const rolloutMessage = node.status?.rollout?.message;
  const rolloutSuffix = rolloutMessage ? ` ${rolloutMessage}` : '';
  return {
    copy,
    finding: notReady(`QuorumNode ${copy.node} will be stopped so that its chain data can be copied.${rolloutSuffix}`),
  };
}

const notReady = (message: string): Finding => waiting('children', reasons.ChainCopyNotReady, message);

/**
 * Returns the reason why the node must not be stopped, if any. A validator is accepted only if there is no member, and
 * the rollout rules then decide when it stops.
 */
export function refusal(observation: BackupObservation, node: QuorumNode | undefined): Finding | undefined {
  const { backup, nodes } = observation;
  const { name } = backup.spec.chainData!.nodeRef;
  if (!node) return notReady(`QuorumNode ${name}, named by spec.chainData, does not exist.`);
  const member = nodes.find((other) => !isValidator(other) && !other.spec.suspend);
  if (isValidator(node) && member) {
    const message = `QuorumNode ${name} is a validator. Set spec.chainData.nodeRef to ${member.metadata.name}, which is not a validator and can be stopped without delaying blocks.`;
    return stalled('children', reasons.ChainCopyNotReady, message);
  }
  if (node.spec.suspend) return notReady(`QuorumNode ${name} is suspended, so the operator does not stop or start it.`);
  if (!node.status?.lastBlock) return notReady(`QuorumNode ${name} has not reported a block yet.`);
  if (!imageOf(observation, node)) return notReady(`QuorumNode ${name} has no image.`);
  if (isNeeded(observation, node)) return notReady(`QuorumNode ${name} cannot be stopped now: ${CHAIN_HALTED}.`);
  return undefined;
}

const CHAIN_HALTED = 'the chain has halted and may need this node to resume';

/**
 * Whether the chain has halted and would resume sooner without the copy. Either other validators failed after this one
 * was stopped, or recovery is waiting for the rollout lock, which the stopped node holds.
 */
function isNeeded({ consortium }: BackupObservation, node: QuorumNode): boolean {
  const progress = getCondition(consortium?.status?.conditions, PROGRESS_CONDITION);
  return progress?.status === 'False' && (isValidator(node) || progress.reason === haltReasons.ChainHalted);
}

function isValidator({ status, spec }: QuorumNode): boolean {
  return status?.validator ?? spec.role === 'Validator';
}

function imageOf({ operator }: BackupObservation, { spec }: QuorumNode): string | undefined {
  return spec.image ?? (spec.environment === 'Development' ? operator.defaultQuorumImage : undefined);
}

export function chainCopySource(observation: BackupObservation, node: QuorumNode, block: number): ChainCopy {
  const { adopt } = node.spec;
  return {
    node: node.metadata.name,
    claimName: chainDataClaim(node),
    ...(adopt?.mode === 'InPlace' && adopt.path ? { folder: adopt.path } : {}),
    block,
    image: imageOf(observation, node)!,
    resources: node.spec.resources as ChainCopy['resources'],
  };
}

/** Reads from the API server, because the cache may not yet show that the node was restarted. */
async function isStopped({ client }: Deps, { metadata }: QuorumNode): Promise<boolean> {
  const { namespace } = metadata;
  const [sets, pods] = await Promise.all([client.list(STATEFULSETS, { namespace }), client.list(PODS, { namespace })]);
  const set = sets.items.find((each) => each.metadata.name === metadata.name);
  return set?.spec?.replicas === 0 && !pods.items.some((pod) => pod.metadata.name === podName(metadata.name));
}

/** Returns the existing stop request while a Job is copying, or while the namespace's Jobs cannot be read. */
export function activeStopRequest({ backup, jobs, prepared }: BackupObservation): StopRequest | undefined {
  const copies = jobs.some(({ copy }) => copy === 'pending' || copy === 'running');
  return copies || !prepared ? backup.status?.copy : undefined;
}

export function stuckCopy(jobs: readonly JobObservation[], now: Date): JobObservation | undefined {
  return jobs.find(
    (job) => job.copy === 'pending' && now.getTime() - Date.parse(job.createdAt) > startTimeoutSeconds(job) * 1000,
  );
}

function stuckJob(jobs: readonly JobObservation[], now: Date): JobObservation | undefined {
  return jobs.find(
    ({ waitingSince }) => waitingSince && now.getTime() - waitingSince.getTime() > WAIT_HOURS * 3_600_000,
  );
}

function startTimeoutSeconds({ trouble }: JobObservation): number {
  return trouble === undefined ? START_TIMEOUT_SECONDS.quiet : START_TIMEOUT_SECONDS.troubled;
}

export function jobRefused(backup: QuorumBackup, name: string, error: unknown, now: Date): Failure {
  const message = `the Job could not be created, so the node is being restarted: ${messageOf(error)}`;
  return failureOf(backup, name, { reason: reasons.BackupFailed, message }, now);
}

export function harmfulCopy(observation: BackupObservation): JobObservation | undefined {
  const { backup, jobs, nodes } = observation;
  const node = nodes.find(({ metadata }) => metadata.name === backup.status?.copy?.node);
  if (!node || !isNeeded(observation, node)) return undefined;
  return jobs.find(({ copy }) => copy === 'pending' || copy === 'running');
}

interface Abort {
  readonly job: JobObservation;
  readonly lastFailure: Failure;
}

/** Finds a Job that must no longer keep its node stopped, or that cannot start, and the failure to record for it. */
export function decideAbort(observation: BackupObservation, now: Date): Abort | undefined {
  const { backup, jobs } = observation;
  const harmful = harmfulCopy(observation);
  const stopsNode = harmful ?? stuckCopy(jobs, now);
  const job = stopsNode ?? jobs.find(({ outdated }) => outdated) ?? stuckJob(jobs, now);
  if (!job) return undefined;
  const cause = harmful
    ? CHAIN_HALTED
    : `the backup pod did not start copying within ${startTimeoutSeconds(job) / 60} minutes`;
  const description = job.outdated
    ? 'the Job could not start with the previous pod settings, and is retried with the new ones'
    : stopsNode
      ? `${cause}, so the node is being restarted`
      : `the backup pod has waited ${WAIT_HOURS} hours for a container to start`;
  const message = `${description}${!harmful && job.trouble ? `: ${job.trouble}` : ''}`;
  return { job, lastFailure: failureOf(backup, job.name, { reason: reasons.BackupFailed, message }, now) };
}
