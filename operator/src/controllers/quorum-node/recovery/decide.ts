import { backoff } from '@quorum-operator/common/base/backoff.ts';
import { faultTolerance, quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import { endOfRound } from '../../../domain/consensus/rounds.ts';
import { haltedTurnsSeconds, nextHaltedTurn } from '../../../domain/rollout/pace.ts';

/** A validator whose gateway this operator can query. */
export interface WatchedValidator {
  /** `namespace/name` of its QuorumNode. */
  readonly name: string;
  /** Lowercase. */
  readonly address: string;
  /** Whether geth responds. */
  readonly up: boolean;
  readonly startedAt?: Date | undefined;
  readonly lastBlock?: Date | undefined;
  /** Lowercase addresses of its connected peers. */
  readonly peers: readonly string[];
  /** Reason why the pod must not be restarted, as a sentence fragment. Undefined if it may be. */
  readonly heldBack?: string | undefined;
}

export interface HaltInput {
  readonly now: Date;
  /** Median time of the hosts, so that a fast operator clock is not taken for a halt. Defaults to `now`. */
  readonly clock?: Date | undefined;
  /** Lowercase addresses of the validator set. Empty if unknown. */
  readonly validators: readonly string[];
  readonly watched: readonly WatchedValidator[];
  /** Maximum age of the last block for the chain to count as alive. */
  readonly freshSeconds: number;
  /** Time since which a quorum has been up and connected. Undefined if there was none at the last reconcile. */
  readonly quorumSince?: Date | undefined;
  /** Longest interval between blocks on a healthy chain. */
  readonly blockPeriodSeconds: number;
  readonly requestTimeoutSeconds: number;
  /** Cap on the round timeout. If undefined, the timeout doubles without limit. */
  readonly maxRequestTimeoutSeconds?: number | undefined;
  /** Number of times that all validators were restarted together since the last block. */
  readonly restartsOfAll?: number | undefined;
  /** Whether operators in other clusters also restart validators, so that each may restart only in its turn. */
  readonly takesTurns?: boolean | undefined;
  /** Whether every responding node is below the Consortium's highest block. */
  readonly lacksBlocks?: boolean | undefined;
}

export type Diagnosis =
  /** Blocks arrive. `behind` lists the nodes that do not receive them. */
  | { readonly kind: 'alive'; readonly behind: readonly string[] }
  /** No node reports a validator set and a block. */
  | { readonly kind: 'unknown' }
  /** Fewer than a quorum of validators are running, so restarts cannot help. */
  | { readonly kind: 'validators-missing'; readonly missing: readonly string[]; readonly needed: number }
  /** A quorum is running but partitioned. */
  | { readonly kind: 'disconnected'; readonly groups: readonly (readonly string[])[]; readonly needed: number }
  /** A quorum is running and connected, but agrees on no block. */
  | {
      readonly kind: 'no-agreement';
      readonly step:
        | { readonly kind: 'wait'; readonly seconds: number }
        | {
            readonly kind: 'restart';
            readonly nodes: readonly string[];
            readonly all: boolean;
            /** End of the turn, after which the nodes must not be stopped. */
            readonly until?: Date | undefined;
          }
        /** Restarts would help, but these nodes must not be restarted. */
        | { readonly kind: 'held'; readonly nodes: readonly { readonly name: string; readonly why: string }[] }
        /** The validators started below the highest block, so they do not seal, and would not after a restart. */
        | { readonly kind: 'sealing-held' }
        /** Repeated restarts of all validators produced no block, so the cause is not diverging rounds. */
        | { readonly kind: 'exhausted' };
    };

/** Time for a restart to take effect: a new pod, syncing, and one round with its timeout. */
const EFFECT_SECONDS = 40;
/** Longest wait for the chain to resume by itself. A restart takes about as long, and may fail. */
const MAX_WAIT_SECONDS = 30;
/** Maximum number of restarts of all validators in one halt. Further restarts would not help. */
export const RESTARTS_OF_ALL = 2;
/** Tolerated clock skew between hosts. */
const CLOCK_SKEW_SECONDS = 10;

/**
 * Diagnoses a halted chain and chooses the next step.
 *
 * A survivor, a validator that stayed up while others were down, is in a late round with a long timeout. Returning
 * validators start in the first round. Once more than f survivors time out, the others join their next round and a
 * block follows. With a capped timeout that happens soon, and a restart would only remove a survivor. Without a cap it
 * can take as long as the halt has lasted, and a restart resets a survivor to the first round.
 *
 * So survivors are restarted if waiting is slower or did not help, at most f at a time, with a pause for the effect.
 * All validators are restarted together only after each was restarted alone. A second attempt follows after twice the
 * wait, and then the user must intervene.
 *
 * With validators in other clusters, each restarts only in its turn. All hosted ones restart together in the turn of
 * one of them, after every validator has had a turn. Turns follow the clock, so a dead operator blocks no other.
 */
export function diagnose(input: HaltInput): Diagnosis {
  const { watched, validators, now, clock = now } = input;
  const responding = watched.filter(({ up }) => up);
  const newest = Math.max(...responding.map(({ lastBlock }) => lastBlock?.getTime() ?? 0));
  if (responding.length === 0 || validators.length === 0 || newest <= 0) return { kind: 'unknown' };
  const isFresh = (time: number) => clock.getTime() - time <= input.freshSeconds * 1000;
  if (isFresh(newest)) {
    const behind = responding.filter(({ lastBlock }) => !isFresh(lastBlock?.getTime() ?? 0));
    return { kind: 'alive', behind: behind.map(({ name }) => name) };
  }
  const needed = quorumSize(validators.length);
  const reachable = new Set(responding.flatMap(({ address, peers }) => [address, ...peers]));
  const present = validators.filter((address) => reachable.has(address));
  if (present.length < needed) {
    return { kind: 'validators-missing', missing: validators.filter((one) => !reachable.has(one)), needed };
  }
  const groups = connectedGroups(present, responding);
  if (groups[0]!.length < needed) return { kind: 'disconnected', groups, needed };
  return { kind: 'no-agreement', step: nextStep(input, responding, newest) };
}

/** Groups the validators that are connected directly or through each other, largest group first. */
function connectedGroups(present: readonly string[], responding: readonly WatchedValidator[]): string[][] {
  const links = responding.flatMap(({ address, peers }) => peers.map((peer) => [address, peer] as const));
  const rest = new Set(present);
  const groups: string[][] = [];
  for (const first of present) {
    if (!rest.delete(first)) continue;
    const group = [first];
    for (const one of group) {
      for (const [a, b] of links) {
        const other = a === one ? b : b === one ? a : undefined;
        if (other !== undefined && rest.delete(other)) group.push(other);
      }
    }
    groups.push(group.sort());
  }
  return groups.sort((a, b) => b.length - a.length);
}

type Step = Extract<Diagnosis, { kind: 'no-agreement' }>['step'];

function nextStep(input: HaltInput, responding: readonly WatchedValidator[], newest: number): Step {
  const { now, validators, quorumSince = now, requestTimeoutSeconds } = input;
  const { maxRequestTimeoutSeconds = 0, restartsOfAll = 0, takesTurns = false } = input;
  const tolerated = faultTolerance(validators.length);
  const since = (time: number) => (now.getTime() - time) / 1000;
  const inSet = responding.filter(({ address }) => validators.includes(address));
  const survivors = inSet.filter(({ startedAt }) => (startedAt?.getTime() ?? 0) < newest + CLOCK_SKEW_SECONDS * 1000);
  if (input.lacksBlocks && survivors.length === 0) return { kind: 'sealing-held' };
  const started = inSet
    .filter((validator) => !survivors.includes(validator))
    .map(({ startedAt }) => startedAt!.getTime());
  const lastStart = started.length > 0 ? Math.max(...started) : undefined;
  // Allow one round in which returning validators and survivors may converge by themselves.
  const nextRoundSeconds = survivors.length > tolerated ? secondsToNextRound(input, newest, quorumSince) : 0;
  const roundWaitSeconds = nextRoundSeconds <= MAX_WAIT_SECONDS ? nextRoundSeconds : 0;
  const waits = [roundWaitSeconds + requestTimeoutSeconds + 4 - since(quorumSince.getTime())];
  // With turns, the schedule already leaves this pause, and waiting longer would miss the next turn.
  if (!takesTurns && lastStart !== undefined && lastStart > quorumSince.getTime()) {
    waits.push(EFFECT_SECONDS - since(lastStart));
  }
  if (lastStart !== undefined && survivors.length === 0) {
    const effect = backoff(restartsOfAll, Math.max(60, 2 * maxRequestTimeoutSeconds));
    waits.push(Math.max(effect, takesTurns ? haltedTurnsSeconds(validators.length) : 0) - since(lastStart));
  }
  const seconds = Math.ceil(Math.max(...waits));
  if (seconds > 0) return { kind: 'wait', seconds };
  const all = survivors.length === 0;
  if (all && restartsOfAll >= RESTARTS_OF_ALL) return { kind: 'exhausted' };
  const candidates = [...(all ? inSet : survivors)].sort((a, b) => (a.name < b.name ? -1 : 1));
  const free = candidates.filter(({ heldBack }) => heldBack === undefined);
  if (free.length === 0)
    return { kind: 'held', nodes: candidates.map(({ name, heldBack: why = '' }) => ({ name, why })) };
  const names = free.map(({ name }) => name);
  if (!takesTurns) return { kind: 'restart', nodes: all ? names : names.slice(0, Math.max(1, tolerated)), all };
  const time = now.getTime() / 1000;
  const turns = free.map(({ name, address }) => ({ name, ...nextHaltedTurn(validators, address, time) }));
  const next = turns.reduce((one, other) => (other.from < one.from ? other : one));
  if (next.from > time) return { kind: 'wait', seconds: Math.ceil(next.from - time) };
  return { kind: 'restart', nodes: all ? names : [next.name], all, until: new Date(next.until * 1000) };
}

/** Returns the seconds from `moment` to the end of the survivors' current round. */
function secondsToNextRound(input: HaltInput, newest: number, moment: Date): number {
  const haltedSeconds = (moment.getTime() - newest) / 1000 - input.blockPeriodSeconds;
  return endOfRound(input, haltedSeconds) - haltedSeconds;
}
