import { faultTolerance, quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';

/** Word of a person that a restart may halt the chain: with fewer than four validators every one may. */
export const ALLOW_HALT_ANNOTATION = 'quorum-operator.io/allow-halt';

/** When a validator may be stopped, where others run in other clusters. */
export type Turn =
  | { readonly kind: 'now'; readonly until: Date }
  /** `why` is a sentence. */
  | { readonly kind: 'later'; readonly why: string };

/** Who proposed the last blocks, as far as the rule needs to know. */
export interface SealsSeen {
  /** Addresses of the chain's validators. */
  readonly validators: readonly string[];
  /** Those that proposed none of the last blocks. */
  readonly silent: readonly string[];
  /** Number of blocks looked at. */
  readonly window: number;
  /** The node itself proposed none of them, and there are as many as it takes to say so. */
  readonly ownSilent: boolean;
  /** False: validators disagree on whose turn it is, since some run for the first time and others do not; silence then says nothing about who is up. */
  readonly silenceCounts: boolean;
  /** A validator here whose process started after the first of these blocks: what it proposed before says nothing. */
  readonly startedLately?: string | undefined;
  /** Undefined: all validators are in this cluster, whose lock is enough. */
  readonly turn?: Turn | undefined;
}

/** What the rule about restarts looks at. */
export interface RolloutInput {
  readonly role: 'Validator' | 'Member';
  /** Undefined: there is no pod, so nothing to restart. */
  readonly pod?:
    | {
        readonly uid: string;
        readonly revision: 'current' | 'outdated' | 'unknown';
        readonly ready: boolean;
        readonly terminating: boolean;
        /** geth runs in it. */
        readonly running: boolean;
      }
    | undefined;
  /** The machine under the pod when it takes no new pods: somebody is about to drain it. */
  readonly cordoned?: string | undefined;
  /** The QuorumBackup that asks for a copy of its chain data, for which it is stopped. */
  readonly copyFor?: string | undefined;
  /** Whose word it is that nothing is restarted. */
  readonly paused?: string | undefined;
  /** The node is in the chain's validator set; unknown while no door answers. */
  readonly inValidatorSet?: boolean | undefined;
  /** The node's last block is fresh: the network seals, and the node follows it. Undefined: it does not answer. */
  readonly fresh: boolean | undefined;
  /** Number of its last block. */
  readonly head?: number | undefined;
  /** Seconds since that is not fresh any more. */
  readonly staleSeconds?: number | undefined;
  /** Validators of the chain that run besides this one: it is connected to them. Undefined: not known. */
  readonly running?: number | undefined;
  /** Seconds since a validator here that runs was started last, this one included. */
  readonly settledSeconds?: number | undefined;
  /** Cap of the round time-out. */
  readonly maxRequestTimeoutSeconds?: number | undefined;
  /** Undefined: nobody could be asked. */
  readonly seals?: SealsSeen | undefined;
  /** Other nodes of the consortium that this operator runs. */
  readonly others: readonly OtherNode[];
  /** Images that the node is to run. */
  readonly images?: string | undefined;
  /** The node that did not come up with these images, while this one keeps the template with which it served last. */
  readonly keptFor?: string | undefined;
  /** Another node that holds the consortium's roll-out lock, and why. */
  readonly lockedBy?: string | undefined;
  /** Its transaction manager, while that restarts. */
  readonly managerAway?: string | undefined;
  readonly allowHalt: boolean;
}

export type Rollout =
  /** The pod runs what it should. */
  | { readonly kind: 'none' }
  /** The pod is going or coming. */
  | {
      readonly kind: 'underway';
      readonly message?: string | undefined;
      /** What did not come up, when the node was returned to the template of before. */
      readonly returnedFrom?: string | undefined;
    }
  | {
      readonly kind: 'restart';
      readonly uid: string;
      readonly why: string;
      /** It stays stopped until its chain data is copied. */
      readonly copy?: boolean | undefined;
      /** End of its turn: later it must not be stopped. */
      readonly until?: Date | undefined;
    }
  /** The pod may be evicted: its disruption budget is open. */
  | {
      readonly kind: 'drain';
      readonly uid: string;
      readonly why: string;
      readonly machine: string;
      /** As above. */
      readonly until?: Date | undefined;
    }
  | {
      readonly kind: 'wait';
      readonly message: string;
      readonly paused?: boolean | undefined;
      /** Somebody drains its machine; the pod itself runs what it should. */ readonly drain?: boolean | undefined;
    }
  /** The node does not come up with its newest configuration. */
  | { readonly kind: 'failed'; readonly message: string; readonly rolledBack: boolean };

const wait = (message: string): Rollout => ({ kind: 'wait', message });

/**
 * Whether a pod may be stopped now, because its template is outdated or its machine is to be drained.
 *
 * A pod whose geth does not run may be replaced at any time, but for images with which another node did not come up. One that runs stops
 * only under the consortium's lock. A validator that seals stops only while every validator of the chain, those in other clusters
 * included, has proposed one of the last blocks, so whoever is down for any reason holds it back; with fewer than four validators any stop may halt the chain,
 * which needs a person's word. With validators in other clusters it also waits for its turn, since two operators may see the same blocks. Members go first: an image that is no good stops one of them, not a validator. While the chain stands still, a validator stops
 * only if a quorum runs without it, or if its restart is what ends that.
 */
export function rollout(input: RolloutInput): Rollout {
  const decision = decided(input);
  if (decision.kind === 'none' && input.pod && input.keptFor !== undefined) return wait(didNotComeUp(input.keptFor));
  return decision.kind === 'wait' && input.pod?.revision === 'current' ? { ...decision, drain: true } : decision;
}

function decided(input: RolloutInput): Rollout {
  const { pod, cordoned, copyFor } = input;
  if (!pod) return { kind: 'none' };
  if (pod.terminating || pod.revision === 'unknown') return { kind: 'underway' };
  const calm = pod.revision === 'current' && cordoned === undefined;
  if (calm && (copyFor === undefined || !pod.ready)) return pod.ready ? { kind: 'none' } : { kind: 'underway' };
  const go = (why: string): Rollout =>
    calm
      ? { kind: 'restart', uid: pod.uid, why: `backup ${copyFor} needs to copy its chain data, and ${why}`, copy: true }
      : pod.revision === 'outdated'
        ? { kind: 'restart', uid: pod.uid, why }
        : { kind: 'drain', uid: pod.uid, why, machine: cordoned! };
  if (input.paused !== undefined) return { kind: 'wait', message: `${input.paused} is true.`, paused: true };
  const suspect = pod.revision === 'outdated' ? failedBefore(input) : undefined;
  if (suspect) return wait(didNotComeUp(suspect));
  if (!pod.running) return go('geth is not running, so stopping the pod is safe');
  if (input.managerAway) return wait(managerRestarts(input.managerAway));
  if (input.lockedBy)
    return wait(`${input.lockedBy} is being restarted, and the nodes of a consortium restart one at a time.`);
  const seated = input.inValidatorSet ?? input.role === 'Validator';
  return seated ? validatorRollout(input, go) : memberRollout(input, go);
}

export const managerRestarts = (name: string) => `its TesseraNode ${name} is restarting.`;

/** Another node that did not come up with the images that this one is to run, by role and name. */
export function failedBefore({ others, images }: Pick<RolloutInput, 'others' | 'images'>): string | undefined {
  const other = others.find(({ failedImages }) => failedImages !== undefined && failedImages === images);
  return other && `${other.role.toLowerCase()} ${other.name}`;
}

const didNotComeUp = (other: string) => `${other} failed to start with the same images. See its conditions.`;

function memberRollout(input: RolloutInput, go: (why: string) => Rollout): Rollout {
  const busy = input.others.find((other) => other.role === 'Member' && other.terminating);
  return busy
    ? wait(`member ${busy.name} is stopping, and members restart one at a time.`)
    : go('no other member is restarting');
}

/** Seconds until every other node was looked at: one that serves is twice a minute. */
const OTHERS_SECONDS = 40;

function validatorRollout(input: RolloutInput, go: (why: string) => Rollout): Rollout {
  const { seals, others, pod } = input;
  if (input.fresh === false) {
    if (!others.some(({ serving }) => serving)) return haltedRollout(input, go);
    // The chain goes on without it: a restart takes nothing away and may help.
    return (input.staleSeconds ?? Number.POSITIVE_INFINITY) > OTHERS_SECONDS
      ? go('the node has no recent block')
      : wait('the node has only just stopped receiving blocks, and the other nodes may be affected too.');
  }
  const members = pod?.revision === 'outdated' && others.find((other) => other.role === 'Member' && other.due);
  if (members) return wait(`member ${members.name} is also outdated, and members restart before validators.`);
  if (!seals) {
    return input.allowHalt
      ? go(`annotation ${ALLOW_HALT_ANNOTATION} allows the restart although the recent block proposers are unknown`)
      : wait(
          `no gateway of this consortium reports which validators proposed the latest blocks. To restart anyway, set annotation ${ALLOW_HALT_ANNOTATION}: "true" on this QuorumNode.`,
        );
  }
  if (faultTolerance(seals.validators.length) === 0) {
    return input.allowHalt
      ? go(`annotation ${ALLOW_HALT_ANNOTATION} allows the chain to halt during the restart`)
      : wait(
          `a validator set of ${seals.validators.length} tolerates no failure, so a restart may halt the chain. To restart anyway, set annotation ${ALLOW_HALT_ANNOTATION}: "true" on this QuorumNode.`,
        );
  }
  // One that proposes nothing may vote all the same, so nobody is to be down when it stops. Of two such neither waits for the other.
  const silent = seals.silenceCounts && seals.ownSilent;
  const inTurn = (why: string) => (input.allowHalt ? go(why) : goInTurn(seals.turn, go(why)));
  const counted = otherValidators(others, seals);
  const down = counted.find(
    (other) => other.restarting || !(other.serving || (other.silent && (silent || !seals.silenceCounts))),
  );
  if (down) return wait(`validator ${down.name} is unavailable.`);
  const all = seals.validators.length;
  if (silent && (input.allowHalt || votersWithout(seals, counted) >= all - faultTolerance(all)))
    return inTurn(`this validator proposed none of the last ${seals.window} blocks`);
  if (!seals.silenceCounts) return disagreeing(input, counted.length + 1, go);
  if (seals.silent.length > 0) {
    return wait(
      `${seals.silent.length === 1 ? 'validator' : 'validators'} ${seals.silent.join(', ')} proposed none of the last ${seals.window} blocks. All validators must be sealing before one is stopped.`,
    );
  }
  if (seals.startedLately)
    return wait(`validator ${seals.startedLately} has just started and must seal a block first.`);
  return inTurn(
    `each of the ${seals.validators.length} validators proposed at least one of the last ${seals.window} blocks`,
  );
}

function goInTurn(turn: Turn | undefined, decision: Rollout): Rollout {
  if (turn?.kind === 'later') return wait(turn.why);
  const stops = decision.kind === 'restart' || decision.kind === 'drain';
  return turn && stops ? { ...decision, until: turn.until } : decision;
}

/** Validators that vote without this one, which proposes nothing: those that propose, and those here that follow the chain. */
function votersWithout({ validators, silent }: SealsSeen, others: readonly OtherNode[]): number {
  const proposing = validators.length - silent.length;
  return proposing + others.filter((other) => other.silent).length;
}

/**
 * Those that the chain counts. One that never ran has not said whether it is among them, so its address tells. Without an address it may have any seat that belongs
 * to nobody here.
 */
function otherValidators(others: readonly OtherNode[], { validators }: SealsSeen): OtherNode[] {
  const hasSeat = ({ address }: OtherNode) => address !== undefined && validators.includes(address);
  const seatsLeft = validators.length - 1 - others.filter(hasSeat).length;
  const mayHaveSeat = ({ address, role }: OtherNode) => address === undefined && role === 'Validator' && seatsLeft > 0;
  return others.filter((other) => hasSeat(other) || (other.seated ?? mayHaveSeat(other)));
}

/** Seconds in which a chain goes on by itself once a quorum runs; with a cap of the time-out it is up to two of them. */
const GOES_ON_SECONDS = 60;

/**
 * Whoever stops while a quorum that is there again looks for its next block takes that away. So a validator stops only where a quorum runs without it, or where
 * its restart is what ends the halt: the recovery brings nobody a change. An evicted pod may not find another machine, so none is let go. With validators in other
 * clusters it waits for its turn here, too.
 */
function haltedRollout(input: RolloutInput, go: (why: string) => Rollout): Rollout {
  const { pod, seals, head, keptFor, allowHalt, running = 0, settledSeconds = 0, maxRequestTimeoutSeconds = 0 } = input;
  const needed = wait('the chain has halted and needs every running validator.');
  const inTurn = (why: string) => goInTurn(seals?.turn, go(why));
  if (pod?.revision !== 'outdated') return needed;
  if (head === 0) return go('the chain has no blocks yet');
  if (allowHalt) return go(`annotation ${ALLOW_HALT_ANNOTATION} allows the restart although the chain has halted`);
  if (keptFor !== undefined)
    return inTurn(`the node has no recent block, and ${keptFor} failed to start with the same images`);
  const quorum = seals ? quorumSize(seals.validators.length) : Number.POSITIVE_INFINITY;
  if (running >= quorum) return inTurn('the node has no recent block, and a quorum is running without it');
  if (running + 1 < quorum) return needed;
  if (!seals?.silenceCounts) return inTurn('validators disagree on the proposer order until each has been restarted');
  return settledSeconds > Math.max(GOES_ON_SECONDS, 2 * maxRequestTimeoutSeconds)
    ? inTurn('a quorum is running, but the chain has not resumed')
    : needed;
}

/**
 * Restarts are what ends the disagreement, so they go on although some propose nothing: but only where the validators here are a quorum. While half of all are
 * restarted, blocks come minutes apart, and nobody here could end that.
 */
function disagreeing({ seals, allowHalt }: RolloutInput, here: number, go: (why: string) => Rollout): Rollout {
  const all = seals!.validators.length;
  return here >= quorumSize(all) || allowHalt
    ? go('validators disagree on the proposer order until each has been restarted after its first run')
    : wait(
        `validators disagree on the proposer order until each has been restarted after its first run, and this cluster has only ${here} of ${all}. Have the others restarted first. To restart anyway, set annotation ${ALLOW_HALT_ANNOTATION}: "true" on this QuorumNode.`,
      );
}

/** What is known of the successor of a pod that the lock's holder had stopped. */
export interface SuccessorInput {
  readonly ready: boolean;
  /** A container of it ends again and again, or its image cannot be had. */
  readonly trouble?: string | undefined;
  /** geth ended since its transaction manager did not serve. */
  readonly lacksManager?: boolean | undefined;
  readonly fresh: boolean;
  /** Another node of the consortium has recent blocks. */
  readonly networkSeals: boolean;
  /** False: it has not proved yet that it has the blocks that it had before. */
  readonly headVerified: boolean;
  readonly seated: boolean;
  /** Blocks that it got since it is ready. */
  readonly followed: number;
  /** Those of them that it proposed. */
  readonly proposed: number;
  /** As in SealsSeen. */
  readonly silenceCounts: boolean;
  /** Seconds since the lock was taken. */
  readonly seconds: number;
  /** Seconds since the new pod is Ready. */
  readonly readySeconds: number;
  readonly deadlineSeconds: number;
}

/** Seconds from its return that a successor has in a chain that stands still, where sealing cannot be waited for. */
const HALTED_SECONDS = 45;

/** How far the successor is: `done` when the next node may go. */
export function successor(
  input: SuccessorInput,
): { readonly kind: 'done' } | Extract<Rollout, { kind: 'underway' | 'failed' }> {
  const underway = (message: string) => ({ kind: 'underway', message }) as const;
  const failed = (message: string) => ({ kind: 'failed', message, rolledBack: false }) as const;
  if (input.trouble) return failed(`The node failed to start with its new configuration: ${input.trouble}`);
  const late = input.seconds > input.deadlineSeconds;
  const waits = (message: string) =>
    late ? failed(`${message} The rollout has exceeded spec.rollout.progressDeadlineSeconds.`) : underway(message);
  // That is no fault of what it runs, so it is not returned to what it ran before, and nobody waits for longer.
  if (!input.ready && input.lacksManager)
    return late ? { kind: 'done' } : underway('geth exited because Tessera was unavailable, and is restarting.');
  if (!input.ready) return waits('The new pod is not Ready yet.');
  if (!input.fresh && !input.networkSeals) {
    return input.readySeconds >= HALTED_SECONDS ? { kind: 'done' } : underway('The chain has halted.');
  }
  if (!input.fresh) return waits('The node has no recent block yet.');
  if (!input.headVerified) return waits("The node's chain data has not been verified since its restart.");
  if (input.followed === 0) return waits('The node has not received a block since its restart.');
  if (input.seated && input.proposed === 0 && input.silenceCounts)
    return waits('The validator has not proposed a block since its restart.');
  return { kind: 'done' };
}

export interface OtherNode {
  readonly name: string;
  readonly namespace: string;
  readonly role: 'Validator' | 'Member';
  /** Lower case; undefined while it has no key. */
  readonly address?: string | undefined;
  /** Its pod is Ready and it reported recent blocks. Not the Ready condition: that is False while it waits for its own turn. */
  readonly serving: boolean;
  /** It would be serving if it proposed blocks: it follows the chain. */
  readonly silent?: boolean | undefined;
  /** Its pod is being deleted, or is not Ready. A node without a pod yet is not restarting. */
  readonly restarting: boolean;
  /** Whether the chain counts it among its validators, as it was seen last. */
  readonly seated?: boolean | undefined;
  /** Its pod is being deleted. */
  readonly terminating: boolean;
  /** It is to run a newer template, and nothing but its turn keeps it from a restart. */
  readonly due: boolean;
  /** Images with which it did not come up, and which it is still asked to run. */
  readonly failedImages?: string | undefined;
  /** Since when its geth runs. */
  readonly startedAt?: Date | undefined;
}
