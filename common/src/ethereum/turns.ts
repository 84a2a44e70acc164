import { decodeRlp, getAddress } from 'ethers';

/**
 * Whose turn it is to propose. GoQuorum 24.4.1 goes round the validators in an order, and has two: by the bytes of their addresses in a node's first run of a
 * QBFT network, by their checksummed text, where `B` comes before `a`, in every later one. Each validator takes proposals only of the one whose turn it thinks it is.
 */
interface Orders {
  readonly firstRun: readonly string[];
  readonly laterRuns: readonly string[];
}

/** A block as far as it tells about turns. */
export interface Proposal {
  /** Lower case. */
  readonly proposer: string;
  /** Round in which the validators agreed on it: 0 unless turns were missed. Undefined: no QBFT block. */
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

/** Each round moves the turn by one, from whoever proposed the block before. */
function turn(order: readonly string[], before: string, round: number): string | undefined {
  return order[(order.indexOf(before) + 1 + round) % order.length];
}

/** Both orders give the same turns, so it does not matter which validator was restarted. */
export function turnsAlike(validators: readonly string[]): boolean {
  const { firstRun, laterRuns } = ordersOf(validators);
  return firstRun.every((before) => turn(firstRun, before, 0) === turn(laterRuns, before, 0));
}

/**
 * Whether a quorum of validators is known to go by the order of restarted ones: a block among these can be explained by no other. Where the orders differ and no
 * block shows that, a restarted validator that proposes nothing may be as well as can be.
 * @param proposals of successive blocks
 */
export function turnsSettled(validators: readonly string[], proposals: readonly Proposal[]): boolean {
  if (turnsAlike(validators) || proposals.some(({ round }) => round === undefined)) return true;
  const { firstRun, laterRuns } = ordersOf(validators);
  return proposals.slice(1).some(({ proposer, round = 0 }, index) => {
    const before = proposals[index]!.proposer;
    return turn(laterRuns, before, round) === proposer && turn(firstRun, before, round) !== proposer;
  });
}

/** The round of a QBFT block; undefined when this is no extraData of one. */
export function roundOf(extraData: string | undefined): number | undefined {
  try {
    const [, , , round] = decodeRlp(extraData ?? '') as string[];
    return typeof round === 'string' ? Number(round === '0x' ? 0 : round) : undefined;
  } catch {
    return undefined;
  }
}
