/** When the last block of a node counts as recent. */

import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import type { SettingsFrom } from './import-settings.ts';
import { endOfRound } from './rounds.ts';
import { timingInForce } from './timing-in-force.ts';

/**
 * Age in seconds up to which a last block is fresh: three block periods, or an empty period and the next block, and two
 * round changes on top, which is what one validator that is down costs now and then. Where the time-out is shorter than the empty period, rounds change
 * while nobody has a block to propose yet, so these two come later and last longer: with 4 s and 10 s, blocks were up to 50 s apart.
 * @param block the last block; undefined: the slowest settings count
 * @param settings those that geth runs with, where they are known
 */
export function freshBlockLimit(
  consortium: Pick<Consortium, 'spec' | 'status'>,
  block?: number,
  settings?: readonly SettingsFrom[],
): number {
  const timing = timingInForce(consortium, block, settings);
  const { blockPeriodSeconds, emptyBlockPeriodSeconds: empty = 0, requestTimeoutSeconds } = timing;
  if (empty > requestTimeoutSeconds) return blockPeriodSeconds + endOfRound(timing, empty, 2);
  return Math.max(3 * blockPeriodSeconds, empty + blockPeriodSeconds) + 2 * requestTimeoutSeconds;
}

/** Age of the last block, seconds, by the clock of the machine that reported it. */
export function blockAge(status: NodeStatus | undefined): number | undefined {
  if (status?.blockTime === undefined) return undefined;
  return Math.max(0, Date.parse(status.time) / 1000 - status.blockTime);
}
