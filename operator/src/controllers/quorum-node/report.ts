import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { exposureEvents, withExposurePoll } from '../../domain/gateway-exposure/status.ts';
import { secondsUntil } from '../../domain/pki/inspect.ts';
import { readyEvents } from '../../domain/ready-event.ts';
import { reasons } from '../../domain/reasons/quorum-node.ts';
import { riskEvents } from '../../domain/retention/risks.ts';
import type { Rollout } from '../../domain/rollout/rules.ts';
import { settingEvents } from '../../domain/workload/sizing/setting-warnings.ts';
import type { Verdict } from '../../runtime/conditions.ts';
import { getCondition } from '../../runtime/conditions.ts';
import type { Outcome } from '../../runtime/controller.ts';
import type { Rejections } from '../../runtime/rejections.ts';
import type { Assessment } from './apply.ts';
import { integrityConditions, newIntegrityFailures } from './health-integrity.ts';
import type { NodeObservation } from './observation.ts';
import { permissioningCondition, reportsUndeclared } from './permissioning.ts';
import { secondsUntilReport } from './report-delay.ts';
import { risksOf } from './retention.ts';
import { status, unobservedStatus } from './status.ts';
import { voteRequeueSeconds } from './validator-membership.ts';

const REQUEUE_SECONDS = { ready: 30, notReady: 10, starting: 2, stopping: 1, turn: 5, missingKeys: 2 } as const;
/** Age up to which a pod counts as starting. */
const STARTING_MS = 120_000;

/** Reasons for which a node that adopts data has not started yet. */
const DATA_REASONS: ReadonlySet<string> = new Set([
  reasons.DataUnderProof,
  reasons.DataInUse,
  reasons.DataRefused,
  reasons.KeyRequired,
  reasons.NodeKeyNotReady,
]);

/** State of a node after the writes of one reconcile. */
export interface Progress extends Assessment {
  readonly decision: Rollout;
  /** The node's health, regardless of a vote. */
  readonly serves: Verdict;
  /** State of the vote on this node, which replaces `serves` in condition Ready. */
  readonly vote: Verdict | undefined;
}

/** Writes the status and its events, and schedules the next reconcile. */
export async function report(deps: ControllerDeps, progress: Progress, rejections: Rejections): Promise<Outcome> {
  const { observation, serves, vote } = progress;
  const delay = rejections.first ? 0 : secondsUntilReport(observation.node, vote ?? serves, deps.now());
  if (delay > 0) return { kind: 'requeue', afterSeconds: delay };
  await writeStatus(deps, progress, rejections);
  return withExposurePoll(outcomeOf(progress, deps.now()), observation.exposure);
}

/** Reports the vote on a deleted validator that is not observed. */
export async function reportRemoval(
  deps: ControllerDeps,
  node: QuorumNode,
  removal: Verdict,
  rejections: Rejections,
): Promise<Outcome> {
  await rejections.report(unobservedStatus(node, removal, deps.now()), aboveRejections(removal));
  recordRemovalEvent(deps, node, removal);
  return { kind: 'requeue', afterSeconds: voteRequeueSeconds(removal) };
}

/** The next reconcile reads the state of a vote from the reason of Ready, so a rejection must not replace that reason. */
export function aboveRejections(vote: Verdict): Verdict {
  return vote.kind === 'progressing' ? { ...vote, kind: 'failing' } : vote;
}

/** A vote must not hide a problem such as a lost key. The problem comes first, because a vote's message can end with a command. */
function withProblems(vote: Verdict, serves: Verdict, observation: NodeObservation): Verdict {
  const needsAction = serves.kind === 'stalled' || serves.kind === 'failing';
  const parts = [
    risksOf(observation).VolumeTerminating,
    needsAction && `${serves.reason}: ${serves.message}`,
    vote.message,
  ];
  return { ...vote, message: parts.filter(Boolean).join(' ') };
}

function recordRemovalEvent(deps: ControllerDeps, node: QuorumNode, { reason = '', message }: Verdict): void {
  const before = getCondition(node.status?.conditions, 'Ready');
  if (before?.reason === reason && before.message?.includes(message)) return;
  const isRoutine = [reasons.VotingOut, reasons.RemovalWaiting, reasons.Hibernating].some((one) => one === reason);
  const type = isRoutine ? 'Normal' : 'Warning';
  deps.events.event(node, { type, reason, message, action: 'Delete' });
}

async function writeStatus(
  deps: ControllerDeps,
  { observation, decision, serves, vote }: Progress,
  rejections: Rejections,
): Promise<void> {
  const result = vote ? withProblems(vote, serves, observation) : serves;
  const { node } = observation;
  const before = getCondition(node.status?.conditions, 'Ready');
  const next = status(observation, result, deps.now(), decision, serves, rejections.first !== undefined);
  const reported = await rejections.report(next, vote ? aboveRejections(result) : result);
  if (node.metadata.deletionTimestamp) recordRemovalEvent(deps, node, vote ?? result);
  // Kubernetes emits its own events for the creation of the first pod.
  else if (reported && !(before === undefined && result.reason === reasons.PodStarting))
    for (const event of readyEvents(node.status?.conditions, result, reasons.Serving)) deps.events.event(node, event);
  if (reportsUndeclared({ ...node, status: next }) && !reportsUndeclared(node)) {
    const { reason, message } = permissioningCondition(observation)!;
    deps.events.event(node, { type: 'Warning', reason, message, action: 'Observe' });
  }
  for (const event of [
    ...settingEvents(node.status, next),
    ...riskEvents(node.status, next),
    ...exposureEvents(node.status, next),
  ])
    deps.events.event(node, event);
  const integrity = integrityConditions(observation.integrity ?? {});
  for (const { reason, message } of newIntegrityFailures(node.status?.conditions, integrity)) {
    deps.events.event(node, { type: 'Warning', reason, message, action: 'Observe' });
  }
  if (decision.kind === 'restart') {
    const message = `Restarting pod ${observation.pod?.metadata.name}: ${decision.why}.`;
    deps.events.event(node, { type: 'Normal', reason: reasons.RolloutUnderway, message, action: 'Restart' });
  }
}

function outcomeOf({ observation, findings, decision, serves, vote }: Progress, now: Date): Outcome {
  if (observation.heldFor) return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.starting };
  if (vote && (vote.kind !== 'stalled' || decision.kind === 'none'))
    return { kind: 'requeue', afterSeconds: voteRequeueSeconds(vote) };
  if ((decision.kind === 'restart' && decision.copy) || (decision.kind === 'wait' && decision.isUrgent))
    return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.stopping };
  if (vote || ['wait', 'drain', 'failed'].includes(decision.kind))
    return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.turn };
  if (findings.some(({ reason }) => reason === reasons.JwksNotFound || reason === reasons.JwksInvalid)) {
    // Poll, because watching users' ConfigMaps would need permission to read all of them.
    return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.missingKeys };
  }
  // Poll, because the adoption Job's pod lacks the node's labels, and a refusing Job is recreated after a minute.
  if (findings.some(({ reason }) => DATA_REASONS.has(reason)))
    return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.missingKeys };
  // Poll, because a key restored from a backup may lack the operator's labels and trigger no watch.
  if (findings.some(({ reason }) => reason === reasons.KeyLost || reason === reasons.KeyInvalid))
    return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.notReady };
  if (serves.kind === 'stalled') return { kind: 'stalled', reason: serves.reason, message: serves.message };
  const renewals = (observation.certificates ?? []).map(({ renewAt }) => secondsUntil(renewAt, now));
  if (serves.kind === 'ready') return { kind: 'requeue', afterSeconds: Math.min(REQUEUE_SECONDS.ready, ...renewals) };
  if (!observation.pod) return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.ready };
  const created = Date.parse(observation.pod.metadata.creationTimestamp ?? '');
  const starting = now.getTime() - created < STARTING_MS;
  return { kind: 'requeue', afterSeconds: starting ? REQUEUE_SECONDS.starting : REQUEUE_SECONDS.notReady };
}
