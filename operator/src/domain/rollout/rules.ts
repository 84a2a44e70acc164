import { faultTolerance, quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import { compareStages, restartsAsValidator, type Stage, stageOf } from './order.ts';

/** Lets the user allow a restart that may halt the chain. With fewer than four validators, any restart may. */
export const ALLOW_HALT_ANNOTATION = 'quorum-operator.io/allow-halt';

/** A validator's turn to stop, when other validators run in other clusters. */
export type Turn =
  | { readonly kind: 'now'; readonly until: Date }
  /** `why` is a full sentence. */
  | { readonly kind: 'later'; readonly why: string };

/** Proposers of the latest blocks, reduced to what the rollout rules need. */
export interface SealsObservation {
  readonly validators: readonly string[];
  /** Validators that proposed no block in the window. */
  readonly silent: readonly string[];
  /** Number of blocks in the window. */
  readonly window: number;
  /** The latest block is not recent, so the proposers may have stopped since. */
  readonly isStale?: boolean | undefined;
  /** This node proposed no block in the window, and the chain is long enough to fill the window. */
  readonly ownSilent: boolean;
  /**
   * False while validators disagree on the proposer order, because only some are in their first run. Silence then does
   * not mean that a validator is down.
   */
  readonly silenceCounts: boolean;
  /** A local validator that started after the window began. Its earlier proposals do not prove that it is up. */
  readonly startedRecently?: string | undefined;
  /** Undefined if all validators are in this cluster, where the lock is enough. */
  readonly turn?: Turn | undefined;
  /** Why a restarted validator would rejoin only if the others keep producing blocks. */
  readonly needsBlocks?: string | undefined;
}

export interface RolloutInput {
  readonly role: 'Validator' | 'Member';
  readonly pod?:
    | {
        readonly uid: string;
        readonly revision: 'current' | 'outdated' | 'unknown';
        readonly ready: boolean;
        readonly terminating: boolean;
        /** Whether geth is running. */
        readonly running: boolean;
      }
    | undefined;
  /** Name of the pod's Kubernetes node, if it is cordoned for a drain. */
  readonly cordoned?: string | undefined;
  /** The QuorumBackup that needs the node stopped to copy its chain data. */
  readonly copyFor?: string | undefined;
  /** Describes a deleted claim that would be lost with the pod. */
  readonly terminatingClaim?: string | undefined;
  /** Explains that a new pod would get a network ID that its peers reject. */
  readonly wrongNetworkId?: string | undefined;
  /** The setting that pauses the rollout. */
  readonly paused?: string | undefined;
  /** Whether the node is in the validator set. Undefined while no gateway responds. */
  readonly inValidatorSet?: boolean | undefined;
  /** Whether the node's latest block is recent. Undefined if the node does not respond. */
  readonly fresh: boolean | undefined;
  readonly head?: number | undefined;
  /** Seconds since the pod was first found to be outdated. */
  readonly outdatedSeconds?: number | undefined;
  /** Seconds since `fresh` became false. */
  readonly staleSeconds?: number | undefined;
  /** Number of other validators that this node is connected to. Undefined if unknown. */
  readonly running?: number | undefined;
  /** Seconds since the latest start of a running validator in this cluster, including this node. */
  readonly settledSeconds?: number | undefined;
  readonly maxRequestTimeoutSeconds?: number | undefined;
  /** Undefined if no gateway responded. */
  readonly seals?: SealsObservation | undefined;
  /** Other nodes of the consortium that this operator runs. */
  readonly others: readonly OtherNode[];
  /** The network has no other node, in any cluster. */
  readonly isOnlyNode?: boolean | undefined;
  readonly onlyGatewayCrashes?: boolean | undefined;
  /** The operator cannot parse the status of the node's gateway. */
  readonly unreadable?: boolean | undefined;
  readonly images?: string | undefined;
  /** Another node that failed with the desired images. While set, this node keeps its last working template. */
  readonly keptFor?: string | undefined;
  /** Another node that holds the consortium's rollout lock. */
  readonly lockedBy?: string | undefined;
  /** The state of that node, such as `is being evicted`. Defaults to `is being restarted`. */
  readonly holderState?: string | undefined;
  /** Name of a restarting Tessera that this node or another gateway of its signer needs. */
  readonly restartingTessera?: string | undefined;
  /** A newer gateway of the node's signer is running, so this node's gateway may be unable to sign. */
  readonly isSuperseded?: boolean | undefined;
  readonly allowHalt: boolean;
}

export type Rollout =
  | { readonly kind: 'none' }
  /** The pod is stopping or starting. */
  | {
      readonly kind: 'underway';
      readonly message?: string | undefined;
      /** Describes the failure, if the node was rolled back to its previous template. */
      readonly returnedFrom?: string | undefined;
    }
  | {
      readonly kind: 'restart';
      readonly uid: string;
      readonly why: string;
      /** The node stays stopped until its chain data is copied. */
      readonly copy?: boolean | undefined;
      /** End of the validator's turn. The pod must not be stopped later. */
      readonly until?: Date | undefined;
    }
  /** The pod may be evicted, so its PodDisruptionBudget is opened. */
  | {
      readonly kind: 'drain';
      readonly uid: string;
      readonly why: string;
      readonly kubeNode: string;
      /** End of the validator's turn. The pod must not be evicted later. */
      readonly until?: Date | undefined;
    }
  | {
      readonly kind: 'wait';
      readonly message: string;
      readonly paused?: boolean | undefined;
      /** The node is next, and its clients may be unable to sign until it restarts. */
      readonly isUrgent?: boolean | undefined;
      /** The node restarts before those of other stages. */
      readonly goesFirst?: boolean | undefined;
      /** The pod is up to date, and the wait concerns a drain. */ readonly drain?: boolean | undefined;
    }
  /** The node fails to start with its newest configuration. */
  | { readonly kind: 'failed'; readonly message: string; readonly rolledBack: boolean };

const wait = (message: string): Rollout => ({ kind: 'wait', message });

/**
 * Decides whether a pod may stop now, because its template is outdated or its Kubernetes node is being drained.
 *
 * - A pod with a Terminating claim is never stopped.
 * - A pod whose geth is not running may be replaced at any time, unless the new images failed on another node.
 * - A running pod stops only under the consortium's lock, and only if its successor gets the chain's network ID.
 * - Members restart first, so that a bad image does not stop a validator.
 * - Once one gateway of a signer has a new image, the signer's other nodes are next, even if they are validators.
 * - A sealing validator stops only if every validator, in any cluster, proposed one of the latest blocks.
 * - With fewer than four validators any stop may halt the chain, so the user must allow it.
 * - With validators in other clusters, it also waits for its turn, because two operators may see the same blocks.
 * - In a halted chain, a validator stops only if a quorum runs without it, or if its restart ends the halt.
 */
export function rollout(input: RolloutInput): Rollout {
  const decision = decideStop(input);
  if (decision.kind === 'none' && input.pod && input.keptFor !== undefined)
    return wait(failedImagesMessage(input.keptFor));
  if (decision.kind !== 'wait') return decision;
  if (input.pod?.revision === 'current') return { ...decision, drain: true };
  return input.isSuperseded ? { ...decision, goesFirst: true } : decision;
}

function decideStop(input: RolloutInput): Rollout {
  const { pod, cordoned, copyFor } = input;
  if (!pod) return { kind: 'none' };
  if (pod.terminating || pod.revision === 'unknown') return { kind: 'underway' };
  const isUpToDate = pod.revision === 'current' && cordoned === undefined;
  if (isUpToDate && (copyFor === undefined || !pod.ready)) return pod.ready ? { kind: 'none' } : { kind: 'underway' };
  const stopBecause = (why: string): Rollout =>
    isUpToDate
      ? { kind: 'restart', uid: pod.uid, why: `backup ${copyFor} needs to copy its chain data, and ${why}`, copy: true }
      : pod.revision === 'outdated'
        ? { kind: 'restart', uid: pod.uid, why }
        : { kind: 'drain', uid: pod.uid, why, kubeNode: cordoned! };
  if (input.paused !== undefined) return { kind: 'wait', message: `${input.paused} is true.`, paused: true };
  if (input.terminatingClaim) return wait(input.terminatingClaim);
  if (input.wrongNetworkId && pod.running) return wait(input.wrongNetworkId);
  const suspect = pod.revision === 'outdated' ? failedBefore(input) : undefined;
  if (suspect) return wait(failedImagesMessage(suspect));
  if (!pod.running) return stopBecause('geth is not running, so stopping the pod is safe');
  if (input.restartingTessera) return wait(tesseraRestartingMessage(input.restartingTessera));
  if (input.lockedBy) {
    const message = `${input.lockedBy} ${input.holderState ?? 'is being restarted'}, and the nodes of a consortium restart one at a time.`;
    return { kind: 'wait', message, ...(input.isSuperseded && { isUrgent: true }) };
  }
  const first = nodeAhead(input, 'Signer');
  if (first) return wait(`node ${first.name} restarts first, because another gateway of its signer has been upgraded.`);
  if (!restartsAsValidator(input)) return memberRollout(input, stopBecause);
  const decision = validatorRollout(input, stopBecause);
  return decision.kind === 'restart' && mayOvertakeMembers(input)
    ? wait('the change may not have reached the members yet, and members restart before validators.')
    : decision;
}

/** Time for one edit of the Consortium, or one apply of several nodes, to reach every node's StatefulSet. */
const SPREAD_SECONDS = 4;

function mayOvertakeMembers({ outdatedSeconds = SPREAD_SECONDS, others, fresh, isSuperseded }: RolloutInput): boolean {
  return outdatedSeconds < SPREAD_SECONDS && fresh === true && !isSuperseded && !others.every(restartsAsValidator);
}

/** Finds a node of the given stage that must restart before this one. The order does not apply to drains and copies. */
function nodeAhead(input: RolloutInput, stage: Stage): OtherNode | undefined {
  if (input.pod?.revision !== 'outdated') return undefined;
  const own = { ...input, goesFirst: input.isSuperseded };
  return input.others.find((other) => other.due && stageOf(other) === stage && compareStages(other, own) < 0);
}

export const tesseraRestartingMessage = (name: string) => `TesseraNode ${name} is restarting.`;

/** Returns the role and name of another node that failed to start with this node's desired images. */
export function failedBefore({ others, images }: Pick<RolloutInput, 'others' | 'images'>): string | undefined {
  const other = others.find(({ failedImages }) => failedImages !== undefined && failedImages === images);
  return other && `${other.role.toLowerCase()} ${other.name}`;
}

const failedImagesMessage = (other: string) => `${other} failed to start with the same images. See its conditions.`;

function memberRollout(input: RolloutInput, stopBecause: (why: string) => Rollout): Rollout {
  const busy = input.others.find((other) => !restartsAsValidator(other) && other.terminating);
  return busy
    ? wait(`member ${busy.name} is stopping, and members restart one at a time.`)
    : stopBecause('no other member is restarting');
}

/** Time until every other node's status has been refreshed. A serving node is reconciled twice a minute. */
const STATUS_REFRESH_SECONDS = 40;

function validatorRollout(input: RolloutInput, stopBecause: (why: string) => Rollout): Rollout {
  const { seals, others, pod } = input;
  if (input.fresh === false) {
    if (!others.some(({ serving }) => serving)) return haltedRollout(input, stopBecause);
    // The chain progresses without this node, so a restart is harmless and may help.
    return (input.staleSeconds ?? Number.POSITIVE_INFINITY) > STATUS_REFRESH_SECONDS
      ? stopBecause('the node has no recent block')
      : wait('the node has only just stopped receiving blocks, and the other nodes may be affected too.');
  }
  const members = nodeAhead(input, 'Member');
  if (members) return wait(`member ${members.name} is also outdated, and members restart before validators.`);
  const isRepair = (input.onlyGatewayCrashes || input.unreadable) && pod?.revision === 'outdated';
  if (!seals) {
    if (isRepair && input.onlyGatewayCrashes && input.isOnlyNode)
      return stopBecause('the gateway of the only node keeps crashing, so no client can use the chain');
    return input.allowHalt
      ? stopBecause(
          `annotation ${ALLOW_HALT_ANNOTATION} allows the restart although the recent block proposers are unknown`,
        )
      : wait(
          `no gateway of this consortium reports which validators proposed the latest blocks. To restart anyway, set annotation ${ALLOW_HALT_ANNOTATION}: "true" on this QuorumNode.`,
        );
  }
  if (faultTolerance(seals.validators.length) === 0) {
    if (seals.needsBlocks) return wait(`${seals.needsBlocks}.`);
    return input.allowHalt
      ? stopBecause(`annotation ${ALLOW_HALT_ANNOTATION} allows the chain to halt during the restart`)
      : wait(
          `a validator set of ${seals.validators.length} tolerates no failure, so a restart may halt the chain. To restart anyway, set annotation ${ALLOW_HALT_ANNOTATION}: "true" on this QuorumNode.`,
        );
  }
  if (input.unreadable && seals.isStale && !input.allowHalt) {
    return wait(
      `the chain has no recent block, and without this node's status it is unknown whether a quorum runs. To restart anyway, set annotation ${ALLOW_HALT_ANNOTATION}: "true" on this QuorumNode.`,
    );
  }
  // A silent validator may still vote, so no other validator may be down when it stops. Two silent validators do not
  // wait for each other.
  const silent = seals.silenceCounts && seals.ownSilent;
  const inTurn = (why: string) => (input.allowHalt ? stopBecause(why) : goInTurn(seals.turn, stopBecause(why)));
  const counted = otherValidators(others, seals);
  // Validators whose gateways crash or cannot be read would wait for each other forever. Their proposals show that
  // they are up.
  const proposes = ({ onlyGatewayCrashes, unreadable, address = '' }: OtherNode): boolean =>
    (onlyGatewayCrashes === true || unreadable === true) &&
    seals.validators.includes(address) &&
    !seals.silent.includes(address);
  const down = counted
    .filter((other) => !(isRepair && proposes(other)))
    .find((other) => other.restarting || !(other.serving || (other.silent && (silent || !seals.silenceCounts))));
  if (down) return wait(`validator ${down.name} is unavailable.`);
  const all = seals.validators.length;
  if (silent && (input.allowHalt || votersWithout(seals, counted) >= all - faultTolerance(all)))
    return inTurn(`this validator proposed none of the last ${seals.window} blocks`);
  if (!seals.silenceCounts) return disputedOrderRollout(input, counted.length + 1, stopBecause);
  if (seals.silent.length > 0) {
    return wait(
      `${seals.silent.length === 1 ? 'validator' : 'validators'} ${seals.silent.join(', ')} proposed none of the last ${seals.window} blocks. All validators must be sealing before one is stopped.`,
    );
  }
  if (seals.startedRecently)
    return wait(`validator ${seals.startedRecently} has just started and must seal a block first.`);
  return inTurn(
    `each of the ${seals.validators.length} validators proposed at least one of the last ${seals.window} blocks`,
  );
}

function goInTurn(turn: Turn | undefined, decision: Rollout): Rollout {
  if (turn?.kind === 'later') return wait(turn.why);
  const stops = decision.kind === 'restart' || decision.kind === 'drain';
  return turn && stops ? { ...decision, until: turn.until } : decision;
}

/**
 * Counts the voters other than this silent validator: those that propose, and silent ones in this cluster that follow
 * the chain.
 */
function votersWithout({ validators, silent }: SealsObservation, others: readonly OtherNode[]): number {
  const proposing = validators.length - silent.length;
  return proposing + others.filter((other) => other.silent).length;
}

/**
 * Returns the other nodes that are in the validator set. A node that never ran is matched by its address. A validator
 * without an address counts if the set has an address that no node in this cluster owns.
 */
function otherValidators(others: readonly OtherNode[], { validators }: SealsObservation): OtherNode[] {
  const isInSet = ({ address }: OtherNode) => address !== undefined && validators.includes(address);
  const unclaimed = validators.length - 1 - others.filter(isInSet).length;
  const mayBeInSet = ({ address, role }: OtherNode) => address === undefined && role === 'Validator' && unclaimed > 0;
  return others.filter((other) => isInSet(other) || (other.inValidatorSet ?? mayBeInSet(other)));
}

/** Time for a chain to resume once a quorum is running. With a capped round timeout, it can take twice the cap. */
const RESUME_SECONDS = 60;

/**
 * Decides for a validator of a halted chain. Stopping it could break a quorum that is about to resume, so it stops only
 * if a quorum runs without it or if its restart ends the halt. Halt recovery does not roll out changes. Evictions are
 * refused because the pod might not be scheduled again. With validators in other clusters, turns apply here too.
 */
function haltedRollout(input: RolloutInput, stopBecause: (why: string) => Rollout): Rollout {
  const { pod, seals, head, keptFor, allowHalt, running = 0, settledSeconds = 0, maxRequestTimeoutSeconds = 0 } = input;
  const needed = wait('the chain has halted and needs every running validator.');
  const inTurn = (why: string) => goInTurn(seals?.turn, stopBecause(why));
  if (pod?.revision !== 'outdated') return needed;
  if (head === 0) return stopBecause('the chain has no blocks yet');
  if (seals?.needsBlocks) return wait(`${seals.needsBlocks}.`);
  if (allowHalt)
    return stopBecause(`annotation ${ALLOW_HALT_ANNOTATION} allows the restart although the chain has halted`);
  if (keptFor !== undefined)
    return inTurn(`the node has no recent block, and ${keptFor} failed to start with the same images`);
  const quorum = seals ? quorumSize(seals.validators.length) : Number.POSITIVE_INFINITY;
  if (running >= quorum) return inTurn('the node has no recent block, and a quorum is running without it');
  if (running + 1 < quorum) return needed;
  if (!seals?.silenceCounts) return inTurn('validators disagree on the proposer order until each has been restarted');
  return settledSeconds > Math.max(RESUME_SECONDS, 2 * maxRequestTimeoutSeconds)
    ? inTurn('a quorum is running, but the chain has not resumed')
    : needed;
}

/**
 * Decides while validators disagree on the proposer order. Restarts end the disagreement, so they continue despite
 * silent validators, but only if this cluster has a quorum. With half of the validators restarted, blocks come minutes
 * apart, and this operator could not otherwise finish the job.
 */
function disputedOrderRollout(
  { seals, allowHalt }: RolloutInput,
  localValidators: number,
  stopBecause: (why: string) => Rollout,
): Rollout {
  const all = seals!.validators.length;
  return localValidators >= quorumSize(all) || allowHalt
    ? stopBecause('validators disagree on the proposer order until each has been restarted after its first run')
    : wait(
        `validators disagree on the proposer order until each has been restarted after its first run, and this cluster has only ${localValidators} of ${all}. Have the others restarted first. To restart anyway, set annotation ${ALLOW_HALT_ANNOTATION}: "true" on this QuorumNode.`,
      );
}

/** State of the pod that replaced the lock holder's stopped pod. */
export interface SuccessorInput {
  readonly ready: boolean;
  /** Describes a crash loop or an image pull error. */
  readonly trouble?: string | undefined;
  /** geth exited because Tessera was unavailable. */
  readonly lacksTessera?: boolean | undefined;
  readonly fresh: boolean;
  /** Another node of the consortium has recent blocks. */
  readonly networkSeals: boolean;
  /** False until the node has proved that it still has its earlier blocks. */
  readonly headVerified: boolean;
  readonly inValidatorSet: boolean;
  /** Blocks received since the pod became Ready. */
  readonly followed: number;
  /** The number of those blocks that the node proposed. */
  readonly proposed: number;
  /** See `SealsObservation.silenceCounts`. */
  readonly silenceCounts: boolean;
  /** Seconds since the lock was taken. */
  readonly seconds: number;
  /** Seconds since the new pod became Ready. */
  readonly readySeconds: number;
  readonly deadlineSeconds: number;
}

/** Time that a successor must be Ready in a halted chain, where it cannot prove itself by sealing. */
const HALTED_SECONDS = 45;

/** Evaluates the successor's progress. `done` lets the next node restart. */
export function successor(
  input: SuccessorInput,
): { readonly kind: 'done' } | Extract<Rollout, { kind: 'underway' | 'failed' }> {
  const underway = (message: string) => ({ kind: 'underway', message }) as const;
  const failed = (message: string) => ({ kind: 'failed', message, rolledBack: false }) as const;
  if (input.trouble) return failed(`The node failed to start with its new configuration: ${input.trouble}`);
  const late = input.seconds > input.deadlineSeconds;
  const waits = (message: string) =>
    late ? failed(`${message} The rollout has exceeded spec.rollout.progressDeadlineSeconds.`) : underway(message);
  // A missing Tessera is not the new template's fault, so the node is not rolled back. At the deadline, other nodes
  // proceed.
  if (!input.ready && input.lacksTessera)
    return late ? { kind: 'done' } : underway('geth exited because Tessera was unavailable, and is restarting.');
  if (!input.ready) return waits('The new pod is not Ready yet.');
  if (!input.fresh && !input.networkSeals) {
    return input.readySeconds >= HALTED_SECONDS ? { kind: 'done' } : underway('The chain has halted.');
  }
  if (!input.fresh) return waits('The node has no recent block yet.');
  if (!input.headVerified) return waits("The node's chain data has not been verified since its restart.");
  if (input.followed === 0) return waits('The node has not received a block since its restart.');
  if (input.inValidatorSet && input.proposed === 0 && input.silenceCounts)
    return waits('The validator has not proposed a block since its restart.');
  return { kind: 'done' };
}

export interface OtherNode {
  readonly name: string;
  readonly namespace: string;
  readonly role: 'Validator' | 'Member';
  /** Lower case. Undefined while the node has no key. */
  readonly address?: string | undefined;
  /**
   * The pod is Ready and the node reported recent blocks. This differs from condition Ready, which is False while the
   * node waits for its turn.
   */
  readonly serving: boolean;
  /** The node follows the chain but proposes no blocks. */
  readonly silent?: boolean | undefined;
  /** The pod is terminating or not Ready. False for a node that has no pod yet. */
  readonly restarting: boolean;
  /** Whether the node was in the validator set when last observed. */
  readonly inValidatorSet?: boolean | undefined;
  readonly terminating: boolean;
  /** geth runs, but the pod is not Ready because its gateway is in a crash loop. */
  readonly onlyGatewayCrashes?: boolean | undefined;
  /** The pod is Ready, but the operator cannot parse the status of its gateway. */
  readonly unreadable?: boolean | undefined;
  /** The node has a newer template and waits only for its turn to restart. */
  readonly due: boolean;
  /** The node is due, and a newer gateway of its signer has just started. */
  readonly goesFirst?: boolean | undefined;
  readonly rolloutFailed?: boolean | undefined;
  /** Images that the node failed to start with and that its spec still requests. */
  readonly failedImages?: string | undefined;
  readonly startedAt?: Date | undefined;
}
