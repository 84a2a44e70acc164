import { faultTolerance, quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import { endOfRound } from '../../../domain/consensus/rounds.ts';
import { haltedTurnsSeconds, nextHaltedTurn } from '../../../domain/rollout/pace.ts';

/** A validator whose door this operator can ask. */
export interface WatchedValidator {
  /** `namespace/name` of its QuorumNode. */
  readonly name: string;
  /** Lower case. */
  readonly address: string;
  /** geth answers. */
  readonly up: boolean;
  /** Since when its geth runs; undefined while it does not. */
  readonly startedAt?: Date | undefined;
  /** Time of its last block. */
  readonly lastBlock?: Date | undefined;
  /** Addresses of the nodes that it is connected to, lower case. */
  readonly peers: readonly string[];
  /** Why its pod must not be restarted, as the end of a sentence; undefined: it may be. */
  readonly heldBack?: string | undefined;
}

export interface HaltInput {
  readonly now: Date;
  /** The time by most machines, against which blocks are old: where `now` alone runs ahead, no chain stands still. Default: now. */
  readonly clock?: Date | undefined;
  /** Addresses of the chain's validators, lower case; empty: nobody tells. */
  readonly validators: readonly string[];
  readonly watched: readonly WatchedValidator[];
  /** Age of the last block, seconds, up to which the chain lives. */
  readonly freshSeconds: number;
  /** Since when a quorum of validators is up and connected; undefined while it was not when last looked. */
  readonly quorumSince?: Date | undefined;
  /** Longest pause between two blocks of a chain that goes on. */
  readonly blockPeriodSeconds: number;
  readonly requestTimeoutSeconds: number;
  /** Cap of the round time-out; undefined: it doubles without end. */
  readonly maxRequestTimeoutSeconds?: number | undefined;
  /** How often all were restarted at once since the last block. */
  readonly restartsOfAll?: number | undefined;
  /** Operators of other clusters restart validators, too, so that each is restarted in its turn only. */
  readonly takesTurns?: boolean | undefined;
}

export type Diagnosis =
  /** Blocks arrive. `behind`: nodes that do not get them. */
  | { readonly kind: 'alive'; readonly behind: readonly string[] }
  /** Nobody answers, so nothing is known. */
  | { readonly kind: 'unknown' }
  /** Fewer than a quorum of validators run; those that do can only wait. */
  | { readonly kind: 'validators-missing'; readonly missing: readonly string[]; readonly needed: number }
  /** A quorum runs, and its members are not connected. */
  | { readonly kind: 'disconnected'; readonly groups: readonly (readonly string[])[]; readonly needed: number }
  /** A quorum runs and is connected, and agrees on no block. */
  | {
      readonly kind: 'no-agreement';
      readonly step:
        | { readonly kind: 'wait'; readonly seconds: number }
        | {
            readonly kind: 'restart';
            readonly nodes: readonly string[];
            readonly all: boolean;
            /** End of the turn: later they must not be stopped. */
            readonly until?: Date | undefined;
          }
        /** Restarts would help, and these must not be restarted. */
        | { readonly kind: 'held'; readonly nodes: readonly { readonly name: string; readonly why: string }[] }
        /** All were restarted, more than once, and no block followed: this is no matter of rounds. */
        | { readonly kind: 'exhausted' };
    };

/** Seconds in which a restart shows its effect: a new pod, synchronisation, a round with its time-out. */
const EFFECT_SECONDS = 40;
/** Seconds that a chain may take to go on by itself before a restart is faster: that takes about as long, and may fail. */
const PATIENCE_SECONDS = 30;
/** How often all are restarted at once in one halt: what that does not end, no restart ends. */
export const RESTARTS_OF_ALL = 2;
/** Clocks of machines may differ by this much, seconds. */
const CLOCK_SECONDS = 10;

/**
 * What keeps a chain from going on, and what to do about it.
 *
 * A validator that stayed up while the others were away waits in a late round, with a time-out that grew with each one; those that
 * come back begin at the first. When the time-outs of more than f survivors end, the others join them in the next round, and a block follows: with a cap that is
 * soon, and a restart would only take one of them away; without one it may be as far off as the halt is old. Then a restart takes a survivor back to the
 * first round. So survivors are restarted when waiting takes longer or did not help, no more at a time than the network tolerates to be down, each
 * time with a wait for the effect; and all at once only when every one of them was restarted and it did not help. After the second time, which comes after
 * twice the wait, a person has to find out what keeps them apart.
 *
 * With validators in other clusters one is restarted in its turn only, and all here at once in the turn of one of them, after everybody had one. Turns go by
 * the clock: those of an operator that is gone pass.
 */
export function diagnose(input: HaltInput): Diagnosis {
  const { watched, validators, now, clock = now } = input;
  const answering = watched.filter(({ up }) => up);
  const newest = Math.max(...answering.map(({ lastBlock }) => lastBlock?.getTime() ?? 0));
  if (answering.length === 0 || validators.length === 0 || newest <= 0) return { kind: 'unknown' };
  const isFresh = (time: number) => clock.getTime() - time <= input.freshSeconds * 1000;
  if (isFresh(newest)) {
    const behind = answering.filter(({ lastBlock }) => !isFresh(lastBlock?.getTime() ?? 0));
    return { kind: 'alive', behind: behind.map(({ name }) => name) };
  }
  const needed = quorumSize(validators.length);
  const reachable = new Set(answering.flatMap(({ address, peers }) => [address, ...peers]));
  const present = validators.filter((address) => reachable.has(address));
  if (present.length < needed) {
    return { kind: 'validators-missing', missing: validators.filter((one) => !reachable.has(one)), needed };
  }
  const groups = connectedGroups(present, answering);
  if (groups[0]!.length < needed) return { kind: 'disconnected', groups, needed };
  return { kind: 'no-agreement', step: nextStep(input, answering, newest) };
}

/** Validators that reach each other, by way of others where need be; the largest group first. */
function connectedGroups(present: readonly string[], answering: readonly WatchedValidator[]): string[][] {
  const links = answering.flatMap(({ address, peers }) => peers.map((peer) => [address, peer] as const));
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

function nextStep(input: HaltInput, answering: readonly WatchedValidator[], newest: number): Step {
  const { now, validators, quorumSince = now, requestTimeoutSeconds } = input;
  const { maxRequestTimeoutSeconds = 0, restartsOfAll = 0, takesTurns = false } = input;
  const tolerated = faultTolerance(validators.length);
  const since = (time: number) => (now.getTime() - time) / 1000;
  const seats = answering.filter(({ address }) => validators.includes(address));
  const stayed = seats.filter(({ startedAt }) => (startedAt?.getTime() ?? 0) < newest + CLOCK_SECONDS * 1000);
  const started = seats.filter((seat) => !stayed.includes(seat)).map(({ startedAt }) => startedAt!.getTime());
  const lastStart = started.length > 0 ? Math.max(...started) : undefined;
  // A round, in which those that are back and those that stayed may meet by themselves.
  const meeting = stayed.length > tolerated ? secondsToNextRound(input, newest, quorumSince) : 0;
  const patience = meeting <= PATIENCE_SECONDS ? meeting : 0;
  const waits = [patience + requestTimeoutSeconds + 4 - since(quorumSince.getTime())];
  // Turns leave time for it, and who waited longer would miss the next one.
  if (!takesTurns && lastStart !== undefined && lastStart > quorumSince.getTime()) {
    waits.push(EFFECT_SECONDS - since(lastStart));
  }
  if (lastStart !== undefined && stayed.length === 0) {
    const effect = Math.max(60, 2 * maxRequestTimeoutSeconds) * 2 ** restartsOfAll;
    waits.push(Math.max(effect, takesTurns ? haltedTurnsSeconds(validators.length) : 0) - since(lastStart));
  }
  const seconds = Math.ceil(Math.max(...waits));
  if (seconds > 0) return { kind: 'wait', seconds };
  const all = stayed.length === 0;
  if (all && restartsOfAll >= RESTARTS_OF_ALL) return { kind: 'exhausted' };
  const candidates = [...(all ? seats : stayed)].sort((a, b) => (a.name < b.name ? -1 : 1));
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

/** Seconds from a moment of a halt to the end of the round in which validators are that were up all the time. */
function secondsToNextRound(input: HaltInput, newest: number, moment: Date): number {
  const standing = (moment.getTime() - newest) / 1000 - input.blockPeriodSeconds;
  return endOfRound(input, standing) - standing;
}
