import { type Seals, sealWindow } from './seals.ts';

/** Clocks of machines may differ by this much, seconds. */
const CLOCK_SECONDS = 10;

/** Seconds from the stop of a pod until geth runs in the next one: 10 s were measured, and a machine may be busy. */
export const AWAY_SECONDS = 20;

/** Seconds until somebody looks whether it is a node's turn, and once more whether its successor counts. */
export const LOOK_SECONDS = 5;

/** Whether the blocks of a window tell something about a validator: it ran for all of them. Before that nobody else stops. */
export function blocksTell({ fromTime }: Pick<Seals, 'fromTime'>, startedAt: Date): boolean {
  return startedAt.getTime() <= (fromTime - CLOCK_SECONDS) * 1000;
}

/** Seconds of a turn in which its validator may be stopped, once all have proposed: somebody looks every five. */
const STOP_SECONDS = 30;

/** Seconds at the end of a turn in which nobody is stopped any more: clocks differ, and a request to the API server may take fifteen. */
export const CLOSING_SECONDS = 30;

/** The time between two blocks, seconds. */
interface Periods {
  readonly blockPeriodSeconds: number;
  /** Absent: empty blocks come as soon as full ones. */
  readonly emptyBlockPeriodSeconds?: number | undefined;
}

/** Length of a turn: every validator proposes in it, then one may be stopped, and that is over before the next turn. */
export function turnSeconds(validators: number, periods: Periods): number {
  const { blockPeriodSeconds, emptyBlockPeriodSeconds = blockPeriodSeconds } = periods;
  return sealWindow(validators) * emptyBlockPeriodSeconds + STOP_SECONDS + CLOSING_SECONDS;
}

/**
 * Length of a turn while the chain stands still, and the part of it at its end in which nobody is stopped any more, seconds. No block has to come in it, and none
 * shows whether whoever was stopped is back, so there is time for that.
 */
const HALTED_TURN_SECONDS = 60;
const HALTED_CLOSING_SECONDS = CLOCK_SECONDS + AWAY_SECONDS + 10;

/** When a validator may be stopped, seconds since 1970. */
interface StopTime {
  readonly from: number;
  readonly until: number;
}

/**
 * The turn of a validator that runs, if there is time left in it for a stop, else its next one.
 * @param now seconds since 1970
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

/** The same while the chain stands still. */
export function nextHaltedTurn(validators: readonly string[], own: string, now: number): StopTime {
  return nextTurn(validators, own, now, HALTED_TURN_SECONDS, HALTED_CLOSING_SECONDS);
}

/** Seconds in which each validator of a chain that stands still has a turn. */
export function haltedTurnsSeconds(validators: number): number {
  return validators * HALTED_TURN_SECONDS;
}

export interface Network extends Periods {
  /** Of the chain, wherever they run: roll-outs of several clusters wait for each other. */
  readonly validators: number;
  /** Other nodes that are restarted. */
  readonly members: number;
  readonly requestTimeoutSeconds: number;
  /** Some of the validators run in other clusters, so they take turns. */
  readonly takesTurns?: boolean | undefined;
}

/**
 * Blocks that a chain makes at most while every node is restarted, one after the other. After each validator a whole window has to pass that tells about it;
 * a member has to get a block. A round in which a node comes back may end by its time-out. Where validators take turns, the first may have just missed its own.
 */
export function rollOutBlocks(network: Network): number {
  const { validators, members, blockPeriodSeconds, requestTimeoutSeconds } = network;
  const restart = AWAY_SECONDS + 2 * LOOK_SECONDS + requestTimeoutSeconds;
  if (network.takesTurns) {
    const turns = (validators + 1) * turnSeconds(validators, network);
    return Math.ceil((members * restart + turns) / blockPeriodSeconds) + members;
  }
  const seconds = (validators + members) * restart + validators * CLOCK_SECONDS;
  return Math.ceil(seconds / blockPeriodSeconds) + validators * sealWindow(validators) + members;
}
