import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { RESTART_ANNOTATION } from '@quorum-operator/common/api/restart-request.ts';
import { faultTolerance } from '@quorum-operator/common/ethereum/quorum.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import { pausedBy } from '@quorum-operator/operator/controllers/quorum-node/rollout/rollouts.ts';
import { mayServeBeside } from '@quorum-operator/operator/controllers/tessera-node/payloads.ts';
import { stageOf } from '@quorum-operator/operator/domain/rollout/order.ts';
import { ALLOW_HALT_ANNOTATION, type Rollout, rollout } from '@quorum-operator/operator/domain/rollout/rules.ts';
import { isSameTessera, type TesseraRef, tesseraInPod } from '@quorum-operator/operator/domain/tessera/node-link.ts';
import { podName } from '@quorum-operator/operator/domain/workload/pod-status/pod.ts';
import { titleOf } from '../../manifests/identify.ts';
import { type Effect, listed } from '../effect.ts';
import type { Settled } from '../model/network.ts';
import type { Workload } from '../model/workloads.ts';
import { counterpart, networkOf } from '../revision.ts';
import type { Comparison } from './comparison.ts';
import { hibernates } from './hibernation.ts';
import { restartCauses } from './restart-causes.ts';
import { signersPausedBy } from './signing.ts';
import type { Election } from './votes.ts';

/** The first three start at once. A node waits for the nodes of earlier stages, and its stage restarts in any order. */
const STAGES = {
  Database: 'at once',
  Signer: 'at once, one pod at a time',
  Tessera: 'one Tessera at a time',
  Member: 'one node at a time, before the validators',
  Validator: 'one at a time, each once all validators have sealed',
} as const;

interface Restart {
  readonly workload: Workload;
  readonly stage: keyof typeof STAGES;
  readonly causes: readonly string[];
  /** Why the operator does not restart the pod until a user acts. */
  readonly waits?: string | undefined;
  /** The workloads that have no serving pod meanwhile. */
  readonly down: readonly Workload[];
  /** Name of the Tessera for whose restart this node is stopped. */
  readonly stoppedFor?: string;
}

type Sets = ReadonlyMap<string, Election>;

export function restartEffects(comparison: Comparison, sets: Sets): Effect[] {
  const { before, after, unknown } = comparison;
  const released = [...before.held].filter((title) => after.resources.has(title) && !after.held.has(title));
  if (released.length > 0)
    unknown(
      `Pods may restart for edits that were held back while these were stalled or suspended: ${listed(released)}.`,
    );
  const own = [...after.workloads].flatMap(([title, workload]) => {
    const earlier = hibernates(after, networkOf(workload.owner)) ? undefined : before.workloads.get(title);
    return (earlier && restartOf(comparison, sets, earlier, workload)) ?? [];
  });
  const stages = Object.keys(STAGES);
  return withStoppedNodes(own)
    .sort((one, other) => stages.indexOf(one.stage) - stages.indexOf(other.stage))
    .map((restart) => effectOf(comparison, sets, restart));
}

function restartOf(comparison: Comparison, sets: Sets, earlier: Workload, workload: Workload): Restart | undefined {
  const causes = restartCauses(earlier, workload);
  if (workload.kind === 'node') return nodeRestart(comparison, sets, earlier, workload, causes);
  if (causes.length === 0) return undefined;
  if (workload.kind === 'database') return { workload, stage: 'Database', causes, down: [workload] };
  if (workload.kind === 'signer')
    return { workload, stage: 'Signer', causes, down: workload.object.spec.replicas === 1 ? [workload] : [] };
  if (mayServeBeside(earlier.template as Pod, workload.template))
    return { workload, stage: 'Tessera', causes, down: [] };
  const { before, after } = comparison;
  const tessera = keyOf(workload.owner) as TesseraRef;
  const nodes = [...after.workloads].flatMap(([title, one]) =>
    isSameTessera(tesseraInPod(before.workloads.get(title)?.template), tessera) ? one : [],
  );
  const [waits] = nodes.flatMap(({ owner }) => {
    const paused = pausedBy({ node: owner as QuorumNode, consortium: consortiumOf(after, owner) });
    const why = paused ? `${paused} is true` : after.held.has(titleOf(owner)) && 'it is stalled or suspended';
    return why ? `node ${owner.metadata.name} must be stopped first, but ${why}.` : [];
  });
  return { workload, stage: 'Tessera', causes, waits, down: [workload, ...nodes] };
}

function nodeRestart(
  { before, after }: Comparison,
  sets: Sets,
  earlier: Workload,
  workload: Workload,
  changed: readonly string[],
): Restart | undefined {
  const [stored, node] = [earlier.owner, workload.owner] as [QuorumNode, QuorumNode];
  const election = sets.get(networkOf(node));
  if (!election || after.held.has(titleOf(node))) return undefined;
  // A vote is over sooner than the rollout reaches the validators, but a node that joins restarts before it is proposed.
  const validators = election.after.filter((one) => one !== node.status?.address || election.before.includes(one));
  const decision = decisionOn(after, node, validators);
  const isReleased =
    ['Paused', 'Waiting'].includes(stored.status?.rollout?.phase ?? '') &&
    decisionOn(before, stored, election.before).kind === 'wait' &&
    decision.kind === 'restart';
  const [was, is] = [stored, node].map(({ metadata }) => metadata.annotations?.[RESTART_ANNOTATION]);
  const causes = [
    ...changed,
    ...(isReleased ? ['an earlier edit that was waiting'] : []),
    ...(is !== undefined && is !== was ? [`annotation ${RESTART_ANNOTATION}`] : []),
  ];
  if (causes.length === 0) return undefined;
  const stage = stageOf({ role: node.spec.role, inValidatorSet: validators.includes(node.status!.address!) });
  return { workload, stage, causes, waits: decision.kind === 'wait' ? decision.message : undefined, down: [workload] };
}

/** Asks the rollout rules about an outdated pod, in a network that is healthy and whose other nodes are done. */
function decisionOn(side: Settled, node: QuorumNode, validators: readonly string[]): Rollout {
  return rollout({
    role: node.spec.role,
    pod: { uid: '', revision: 'outdated', ready: true, terminating: false, running: true },
    paused: pausedBy({ node, consortium: consortiumOf(side, node) }),
    inValidatorSet: validators.includes(node.status!.address!),
    fresh: true,
    seals: { validators, silent: [], window: validators.length, ownSilent: false, silenceCounts: true },
    others: [],
    allowHalt: node.metadata.annotations?.[ALLOW_HALT_ANNOTATION] === 'true',
  });
}

function consortiumOf({ published }: Settled, resource: QuorumNode | Workload['owner']) {
  return published.get(networkOf(resource))?.observation.consortium;
}

/** A Tessera that cannot serve during its restart has all its nodes stopped first. */
function withStoppedNodes(restarts: readonly Restart[]): Restart[] {
  return restarts.flatMap((restart): Restart[] => {
    const { workload, down, waits } = restart;
    if (workload.kind !== 'tessera' || waits) return [restart];
    const stoppedFor = workload.owner.metadata.name;
    const stopped = down
      .slice(1)
      .map((node): Restart => ({ workload: node, stage: 'Tessera', causes: [], down: [], stoppedFor }));
    return [restart, ...stopped];
  });
}

function effectOf({ before, after }: Comparison, sets: Sets, restart: Restart): Effect {
  const { workload, stage, causes, waits, down, stoppedFor } = restart;
  const { name } = workload.object.metadata;
  const replicas = workload.object.spec.replicas ?? 1;
  const pods =
    workload.kind === 'signer'
      ? [`${name}-*`]
      : Array.from({ length: replicas }, (_, index) => podName(name).replace(/0$/, `${index}`));
  const set = sets.get(networkOf(workload.owner))?.after ?? [];
  const validators = down.filter(
    ({ kind, owner }) => kind === 'node' && set.includes((owner as QuorumNode).status!.address!),
  );
  const pauses = {
    chain: validators.length > 0 && validators.length > faultTolerance(set.length),
    signing: signersPausedBy(after, down)
      .filter((signer: HsmSigner) => counterpart(before, signer))
      .map(titleOf),
    privateTransactions: down.some(({ kind }) => kind === 'tessera'),
  };
  const isPlural = pods.length > 1 || workload.kind === 'signer';
  const subject = `${isPlural ? 'Pods' : 'Pod'} ${pods.join(', ')}`;
  const consequences = [
    pauses.chain ? 'The chain halts meanwhile.' : validators.length > 0 && 'The chain keeps sealing.',
    pauses.signing.length > 0 && `Signing pauses for ${listed(pauses.signing)}.`,
    pauses.privateTransactions && 'Private transactions with this Tessera pause.',
  ].filter(Boolean);
  const message = stoppedFor
    ? `${subject} is stopped while TesseraNode ${stoppedFor} restarts.`
    : [
        `${subject} ${isPlural ? 'restart' : 'restarts'} for ${causes.join(', ')}.`,
        waits ? `The restart waits: ${waits}` : `Order: ${STAGES[stage]}.`,
        ...consequences,
      ].join(' ');
  return {
    section: 'restarts',
    severity: waits || pauses.chain ? 'Danger' : 'Info',
    reason: waits ? 'RolloutWaiting' : 'Restart',
    resource: titleOf(workload.owner),
    message,
    details: { workload: titleOf(workload.object), stage, causes, pauses },
  };
}
