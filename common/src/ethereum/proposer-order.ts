import { decodeRlp, getAddress } from 'ethers';

/**
 * The two proposer orders of GoQuorum 24.4.1 under QBFT. A node sorts validators by address bytes on its first run, and
 * by checksummed text (`B` before `a`) on every later run. A validator accepts a proposal only from the proposer that
 * its own order selects.
 */
interface Orders {
  readonly firstRun: readonly string[];
  readonly laterRuns: readonly string[];
}

export interface Proposal {
  /** Lowercase address. */
  readonly proposer: string;
  /** Round in which the block was committed: 0 unless turns were missed. Undefined if it is not a QBFT block. */
  readonly round?: number | undefined;
}

function ordersOf(validators: readonly string[]): Orders {
  const firstRun = validators.map((address) => address.toLowerCase()).sort();
  const laterRuns = validators
    .map((address) => getAddress(address.toLowerCase()))
    .sort()
    .map((address) => address.toLowerCase());
  return { firstRun, laterRuns };
}

/** The turn starts after the previous block's proposer and advances by one per round. */
function turn(order: readonly string[], before: string, round: number): string | undefined {
  return order[(order.indexOf(before) + 1 + round) % order.length];
}

/** Whether both orders give the same turns, so that restarts do not matter. */
export function isProposerOrderStable(validators: readonly string[]): boolean {
  const { firstRun, laterRuns } = ordersOf(validators);
  return firstRun.every((before) => turn(firstRun, before, 0) === turn(laterRuns, before, 0));
}

/**
 * Whether a quorum is known to use the post-restart order, because one of these blocks fits only that order. If the
 * orders differ and no block shows this, a restarted validator that proposes nothing may still be healthy.
 * @param proposals of consecutive blocks
 */
export function isProposerOrderSettled(validators: readonly string[], proposals: readonly Proposal[]): boolean {
  if (isProposerOrderStable(validators) || proposals.some(({ round }) => round === undefined)) return true;
  const { firstRun, laterRuns } = ordersOf(validators);
  return proposals.slice(1).some(({ proposer, round = 0 }, index) => {
    const before = proposals[index]!.proposer;
    return turn(laterRuns, before, round) === proposer && turn(firstRun, before, round) !== proposer;
  });
}

export function roundOf(extraData: string | undefined): number | undefined {
  try {
    const [, , , round] = decodeRlp(extraData ?? '') as string[];
    return typeof round === 'string' ? Number(round === '0x' ? 0 : round) : undefined;
  } catch {
    return undefined;
  }
}
