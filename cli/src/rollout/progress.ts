/** Derives each node's progress in a rollout from stored status. */
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { acceptedBy } from '@quorum-operator/common/api/standing.ts';
import { compareStages, isRolloutReason, type Placement } from '@quorum-operator/operator/domain/rollout/order.ts';
import { isOutdated } from '../cluster/freshness.ts';
import { conditionOf, qualifiedName } from '../status/conditions.ts';

type StoredPhase = NonNullable<NonNullable<QuorumNode['status']>['rollout']>['phase'];

export interface NodeProgress {
  readonly consortium: string;
  /** `namespace/name`. */
  readonly node: string;
  readonly role: QuorumNode['spec']['role'];
  readonly image: string | undefined;
  readonly phase: StoredPhase | 'Starting' | 'NotReady' | 'Failing' | 'Blocked' | 'Suspended' | 'Unknown';
  readonly message: string;
  /** The node is Ready with its latest spec. It may still wait to stop for a drain or a backup. */
  readonly upToDate: boolean;
}

/** Reasons of condition Ready that waiting does not end. */
const FAILING: readonly string[] = [
  'BlocksRejected',
  'ContainerFailing',
  'GenesisValidatorsAbsent',
  'PodUnschedulable',
];

/** Lists the nodes that have restarted, in the order in which they finished, then the current one, then the others. */
export function progressOf(consortium: Consortium, nodes: readonly QuorumNode[]): NodeProgress[] {
  return acceptedBy(consortium, nodes)
    .map((node) => ({ node, progress: nodeProgress(consortium, node) }))
    .sort(
      (a, b) =>
        groupOf(a.progress) - groupOf(b.progress) ||
        (a.progress.upToDate ? sinceOf(a.node).localeCompare(sinceOf(b.node)) : 0) ||
        compareStages(placementOf(a.node), placementOf(b.node)) ||
        a.progress.node.localeCompare(b.progress.node),
    )
    .map(({ progress }) => progress);
}

/** No node waits for one that is blocked or suspended, so those come last. */
function groupOf({ phase, upToDate }: NodeProgress): number {
  if (upToDate) return 0;
  if (phase === 'Blocked' || phase === 'Suspended') return 3;
  return phase === 'Waiting' || phase === 'Paused' || phase === 'Unknown' ? 2 : 1;
}

function sinceOf({ status }: QuorumNode): string {
  return status?.rollout?.since ?? '';
}

function placementOf({ spec, status }: QuorumNode): Placement {
  return { role: spec.role, inValidatorSet: status?.validator, goesFirst: status?.rollout?.goesFirst };
}

function nodeProgress(consortium: Consortium, node: QuorumNode): NodeProgress {
  const { phase, message } = phaseOf(consortium, node);
  const isReady = conditionOf(node, 'Ready')?.status === 'True';
  const awaitsStop = isReady && (phase === 'Waiting' || phase === 'Paused');
  return {
    consortium: consortium.metadata.name,
    node: qualifiedName(node),
    role: node.spec.role,
    image: node.status?.image?.split('@')[0],
    phase,
    message: awaitsStop ? `The pod is up to date. A drain or a backup waits to stop it: ${message}` : message,
    upToDate: phase === 'Complete' || awaitsStop || (isReady && phase === 'Draining'),
  };
}

/**
 * The stored phase alone misleads. It is `Complete` whenever the pod matches its StatefulSet, even if the StatefulSet
 * lacks the latest spec, and `Restarting` whenever the pod is not Ready.
 */
function phaseOf(consortium: Consortium, node: QuorumNode): Pick<NodeProgress, 'phase' | 'message'> {
  const { phase, message = '' } = node.status?.rollout ?? {};
  const ready = conditionOf(node, 'Ready');
  const why = ready && ready.status !== 'True' ? `${ready.reason}: ${ready.message}` : '';
  if (node.spec.suspend) return { phase: 'Suspended', message: 'spec.suspend is true, so the node is not updated.' };
  if (consortium.status?.hibernation)
    return { phase: 'Suspended', message: 'The Consortium is hibernated, so the node is updated after it wakes.' };
  if (isOutdated(node) || isOutdated(consortium) || predatesConsortium(node, consortium))
    return { phase: 'Unknown', message: 'The operator has not observed the latest spec.' };
  if (phase === 'Failed' || phase === 'RolledBack') return { phase, message: why || message };
  const stalled = conditionOf(node, 'Stalled');
  const obstacle =
    rejection(node) ?? (stalled?.status === 'True' ? `${stalled.reason}: ${stalled.message}` : undefined);
  if (obstacle !== undefined) return { phase: 'Blocked', message: obstacle };
  const hasFault = why !== '' && !isRolloutReason(ready!.reason);
  const waits = (phase === 'Waiting' || phase === 'Paused') && message !== '';
  if (waits) return { phase, message: hasFault ? `${message} ${why}` : message };
  if (hasFault && FAILING.includes(ready!.reason)) return { phase: 'Failing', message: why };
  if (phase === undefined) return { phase: 'Starting', message: why };
  // A pod that starts outside a rollout has no message.
  if (hasFault || (why !== '' && message === '' && ready!.reason !== 'RolloutUnderway'))
    return { phase: 'NotReady', message: why };
  return { phase: phase === 'Complete' && why !== '' ? 'Restarting' : phase, message: message || why };
}

/** A node reports on a change of its Consortium later than the Consortium does. A rejected or deleted one may never. */
function predatesConsortium(node: QuorumNode, { metadata }: Consortium): boolean {
  const observed = node.status?.consortiumGeneration ?? metadata.generation;
  return observed !== metadata.generation && rejection(node) === undefined && !node.metadata.deletionTimestamp;
}

/** The rejected write that keeps the latest spec from being applied. */
export function rejection(object: Consortium | QuorumNode): string | undefined {
  const applied = conditionOf(object, 'Applied');
  const blocks = applied?.status === 'False' && conditionOf(object, 'Ready')?.status !== 'True';
  return blocks ? `${applied.reason}: ${applied.message}` : undefined;
}
