import { type Seals, sealWindow } from './seals.ts';

/** Tolerated clock skew between hosts. */
const CLOCK_SKEW_SECONDS = 10;

/** Assumed time from a pod's stop until geth runs in its successor. 10 s were measured, and a host may be busy. */
export const DOWNTIME_SECONDS = 20;

/** Interval between checks of whether a node may stop, and whether its successor has recovered. */
export const POLL_SECONDS = 5;

/** Whether a validator has been running for the whole seal window. Until it has, no other validator is stopped. */
export function ranForWholeWindow({ fromTime }: Pick<Seals, 'fromTime'>, startedAt: Date): boolean {
  return startedAt.getTime() <= (fromTime - CLOCK_SKEW_SECONDS) * 1000;
}

/** Part of a turn in which the validator may be stopped, after all have proposed. It spans several checks. */
const STOP_SECONDS = 30;

/** Final part of a turn, in which no stop may begin. Covers clock skew and an API request of up to 15 seconds. */
export const CLOSING_SECONDS = 30;

interface Periods {
  readonly blockPeriodSeconds: number;
  /** Defaults to `blockPeriodSeconds`. */
  readonly emptyBlockPeriodSeconds?: number | undefined;
}

/**
 * Length of a restart turn: a seal window in which every validator proposes, the time to stop one validator, and a
 * margin before the next turn.
 */
export function turnSeconds(validators: number, periods: Periods): number {
  const { blockPeriodSeconds, emptyBlockPeriodSeconds = blockPeriodSeconds } = periods;
  return sealWindow(validators) * emptyBlockPeriodSeconds + STOP_SECONDS + CLOSING_SECONDS;
}

/**
 * Length of a restart turn while the chain is halted, and of its final part, in which no stop may begin. No block shows
 * that a stopped validator is back, so the final part also covers its restart.
 */
const HALTED_TURN_SECONDS = 60;
const HALTED_CLOSING_SECONDS = CLOCK_SKEW_SECONDS + DOWNTIME_SECONDS + 10;

/** Interval in which a validator may be stopped, in Unix seconds. */
interface StopTime {
  readonly from: number;
  readonly until: number;
}

/**
 * Returns the validator's current turn if it still leaves time for a stop, or else its next turn.
 * @param now Unix seconds
 */
export function nextTurn(
  validators: readonly string[],
  own: string,
  now: number,
  length: number,
  closing = CLOSING_SECONDS,
): StopTime {
  const index = [...validators].sort().indexOf(own);
  let turn = Math.floor(now / length);
  while (turn % validators.length !== index || now > (turn + 1) * length - closing) turn += 1;
  return { from: turn * length, until: (turn + 1) * length - closing };
}

export function nextHaltedTurn(validators: readonly string[], own: string, now: number): StopTime {
  return nextTurn(validators, own, now, HALTED_TURN_SECONDS, HALTED_CLOSING_SECONDS);
}

/** Time until every validator of a halted chain has had a turn. */
export function haltedTurnsSeconds(validators: number): number {
  return validators * HALTED_TURN_SECONDS;
}

export interface Network extends Periods {
  /** Validators in all clusters, because their rollouts wait for each other. */
  readonly validators: number;
  /** Non-validator nodes to restart. */
  readonly members: number;
  readonly requestTimeoutSeconds: number;
  /** Some validators run in other clusters, so restarts follow the schedule of turns. */
  readonly takesTurns?: boolean | undefined;
}

/**
 * Upper bound on the blocks produced while all nodes restart one by one. Each validator restart is followed by a full
 * seal window, and each member restart by one block. The round in which a node returns may time out. With turns, the
 * first validator may have just missed its turn.
 */
export function rollOutBlocks(network: Network): number {
  const { validators, members, blockPeriodSeconds, requestTimeoutSeconds } = network;
  const restart = DOWNTIME_SECONDS + 2 * POLL_SECONDS + requestTimeoutSeconds;
  if (network.takesTurns) {
    const turns = (validators + 1) * turnSeconds(validators, network);
    return Math.ceil((members * restart + turns) / blockPeriodSeconds) + members;
  }
  const seconds = (validators + members) * restart + validators * CLOCK_SKEW_SECONDS;
  return Math.ceil(seconds / blockPeriodSeconds) + validators * sealWindow(validators) + members;
}
