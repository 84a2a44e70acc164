import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import type { SettingsFrom } from './import-settings.ts';
import { endOfRound } from './rounds.ts';
import { timingInForce } from './timing-in-force.ts';

/**
 * Returns the age in seconds up to which the last block is fresh: three block periods (or an empty period plus one),
 * and two round changes, which one dead validator can cause. If the timeout is shorter than the empty period, rounds
 * already change on an idle chain, so those two rounds come later and last longer. With a 4 s timeout and a 10 s empty
 * period, blocks were up to 50 s apart.
 * @param block number of the last block; if undefined, the slowest settings apply
 * @param settings geth's consensus settings, if known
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

/** Returns the age of the last block in seconds, by the reporting node's clock. */
export function blockAge(status: NodeStatus | undefined): number | undefined {
  if (status?.blockTime === undefined) return undefined;
  return Math.max(0, Date.parse(status.time) / 1000 - status.blockTime);
}
