import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { JOBS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { Condition } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { reasons } from '../../domain/reasons/backup.ts';
import { haltReasons, PROGRESS_CONDITION } from '../../domain/reasons/consortium.ts';
import { podName } from '../../domain/workload/pod.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { type Finding, nextBackupName } from './decide.ts';
import type { BackupObservation, ChainCopy, JobReading } from './observation.ts';
import { type Failure, failureOf } from './status.ts';

/**
 * Seconds that the pod of a Job has to begin its copy while a node is stopped for it: volumes that come from another machine take a minute
 * or two. Less where it is known what the pod lacks, an image or a machine that has room.
 */
const BEGIN_SECONDS = { quiet: 300, troubled: 120 } as const;

type Deps = Pick<ControllerDeps, 'client'>;
type Wish = NonNullable<NonNullable<QuorumBackup['status']>['copy']>;

/** How far a cold copy is: the wish stands in the status, the node's controller follows it under the lock of roll-outs. */
export interface Turn {
  /** What the status asks for; without it the node starts again. */
  readonly copy?: Wish | undefined;
  readonly finding?: Finding | undefined;
  /** The node is stopped, and its data may be read. */
  readonly ready?: ChainCopy | undefined;
}

/**
 * Asks for the node to be stopped, and tells when it is. Nothing but the status says so: it is written before anything is stopped, read by
 * the controller of the node, and gone, with or without this process, once the copy is made or given up.
 */
export async function takeTurn(deps: Deps, observation: BackupObservation, now: Date): Promise<Turn> {
  const { backup } = observation;
  const { chainData } = backup.spec;
  if (chainData?.method !== 'ColdCopy') return {};
  const node = observation.nodes.find(({ metadata }) => metadata.name === chainData.nodeRef.name);
  const refused = refusal(observation, node);
  if (refused || !node) return { finding: refused };
  const before = backup.status?.copy;
  const copy: Wish =
    before?.node === node.metadata.name
      ? before
      : {
          node: node.metadata.name,
          name: nextBackupName(observation, now),
          since: seconds(now),
          block: node.status!.lastBlock!.number,
        };
  if (before === copy && (await isStopped(deps, node))) return { copy, ready: sourceOf(observation, node, copy.block) };
  const turn = node.status?.rollout?.message;
  const waits = turn ? ` ${turn}` : '';
  return {
    copy,
    finding: waiting(`QuorumNode ${copy.node} will be stopped so that its chain data can be copied.${waits}`),
  };
}

const waiting = (message: string): Finding => ({ kind: 'waiting', reason: reasons.ChainCopyNotReady, message });

/** Why the node is not to be stopped. A validator is, where there is nothing else, and then by the rule of the roll-outs. */
export function refusal(observation: BackupObservation, node: QuorumNode | undefined): Finding | undefined {
  const { backup, nodes } = observation;
  const { name } = backup.spec.chainData!.nodeRef;
  if (!node) return waiting(`QuorumNode ${name}, named by spec.chainData, does not exist.`);
  const member = nodes.find((other) => !isSeated(other) && !other.spec.suspend);
  if (isSeated(node) && member) {
    const message = `QuorumNode ${name} is a validator. Set spec.chainData.nodeRef to ${member.metadata.name}, which is not a validator and can be stopped without delaying blocks.`;
    return { kind: 'stalled', reason: reasons.ChainCopyNotReady, message };
  }
  if (node.spec.suspend) return waiting(`QuorumNode ${name} is suspended, so the operator does not stop or start it.`);
  if (!node.status?.lastBlock) return waiting(`QuorumNode ${name} has not reported a block yet.`);
  if (!imageOf(observation, node)) return waiting(`QuorumNode ${name} has no image.`);
  if (isNeeded(observation, node)) return waiting(`QuorumNode ${name} cannot be stopped now: ${STANDS_STILL}.`);
  return undefined;
}

const STANDS_STILL = 'the chain has halted and may need this node to resume';

/**
 * The chain stands still, and goes on sooner without the copy: others failed after the validator was stopped for it, or the recovery waits for the roll-out lock,
 * which a node has until it is back.
 */
function isNeeded({ consortium }: BackupObservation, node: QuorumNode): boolean {
  const progress = getCondition(consortium?.status?.conditions as Condition[] | undefined, PROGRESS_CONDITION);
  return progress?.status === 'False' && (isSeated(node) || progress.reason === haltReasons.ChainHalted);
}

function isSeated({ status, spec }: QuorumNode): boolean {
  return status?.validator ?? spec.role === 'Validator';
}

function imageOf({ operator }: BackupObservation, { spec }: QuorumNode): string | undefined {
  return spec.image ?? (spec.environment === 'Development' ? operator.defaultQuorumImage : undefined);
}

/** Where the chain data of a node is, and what geth opens a copy of it with. */
export function sourceOf(observation: BackupObservation, node: QuorumNode, block: number): ChainCopy {
  const { adopt, resources } = node.spec;
  return {
    node: node.metadata.name,
    claimName: chainClaim(node),
    ...(adopt?.mode === 'InPlace' && adopt.path ? { folder: adopt.path } : {}),
    block,
    image: imageOf(observation, node)!,
    resources: resources as ChainCopy['resources'],
  };
}

/** Name of the claim that the node runs on: one that it took over in place, or its own. */
export function chainClaim({ metadata, spec: { adopt } }: QuorumNode): string {
  return adopt?.mode === 'InPlace' ? adopt.claimName : `data-${podName(metadata.name)}`;
}

/** Asked of the API server: a cache may not know yet that the node was started again. */
async function isStopped({ client }: Deps, { metadata }: QuorumNode): Promise<boolean> {
  const namespace = metadata.namespace!;
  const [sets, pods] = await Promise.all([client.list(STATEFULSETS, { namespace }), client.list(PODS, { namespace })]);
  const set = sets.items.find((each) => each.metadata.name === metadata.name);
  return set?.spec?.replicas === 0 && !pods.items.some((pod) => pod.metadata.name === podName(metadata.name));
}

/** The wish of before, while a Job still copies; also while it cannot be seen what Jobs there are. */
export function copyGoesOn({ backup, jobs, prepared }: BackupObservation): Wish | undefined {
  const copies = jobs.some(({ copy }) => copy === 'pending' || copy === 'running');
  return copies || !prepared ? backup.status?.copy : undefined;
}

/** A Job that does not begin keeps a node down for nothing. */
export function stuckCopy(jobs: readonly JobReading[], now: Date): JobReading | undefined {
  return jobs.find(
    (job) => job.copy === 'pending' && now.getTime() - Date.parse(job.createdAt) > beginSeconds(job) * 1000,
  );
}

function beginSeconds({ trouble }: JobReading): number {
  return trouble === undefined ? BEGIN_SECONDS.quiet : BEGIN_SECONDS.troubled;
}

/** The failure of a backup whose Job the API server did not take. */
export function jobRefused(backup: QuorumBackup, name: string, error: unknown, now: Date): Failure {
  const message = `the Job could not be created, so the node is being restarted: ${(error as Error).message}`;
  return failureOf(backup, name, { reason: reasons.BackupFailed, message }, now);
}

/** A copy that keeps a node away which the chain needs. */
export function harmfulCopy(observation: BackupObservation): JobReading | undefined {
  const { backup, jobs, nodes } = observation;
  const node = nodes.find(({ metadata }) => metadata.name === backup.status?.copy?.node);
  if (!node || !isNeeded(observation, node)) return undefined;
  return jobs.find(({ copy }) => copy === 'pending' || copy === 'running');
}

/** Ends a Job for which no node may stay stopped, or that cannot start with outdated pod settings. @returns the failure, for the status. */
export async function endCopy(
  { client }: Deps,
  observation: BackupObservation,
  now: Date,
): Promise<{ lastFailure: Failure; gone: string } | undefined> {
  const { backup, jobs } = observation;
  const harmful = harmfulCopy(observation);
  const job = harmful ?? stuckCopy(jobs, now) ?? jobs.find(({ outdated }) => outdated);
  if (!job) return undefined;
  try {
    const key = { namespace: backup.metadata.namespace!, name: job.name };
    await client.delete(JOBS, key, { uid: job.uid, propagationPolicy: 'Background' });
  } catch (error) {
    if (!(error instanceof KubeApiError && error.isNotFound)) throw error;
  }
  const why = harmful ? STANDS_STILL : `the backup pod did not start copying within ${beginSeconds(job) / 60} minutes`;
  const what = job.outdated
    ? 'the Job could not start with the previous pod settings, and is retried with the new ones'
    : `${why}, so the node is being restarted`;
  const message = `${what}${!harmful && job.trouble ? `: ${job.trouble}` : ''}`;
  return { gone: job.name, lastFailure: failureOf(backup, job.name, { reason: reasons.BackupFailed, message }, now) };
}

function seconds(time: Date): string {
  return time.toISOString().replace(/\.\d{3}Z$/, 'Z');
}
