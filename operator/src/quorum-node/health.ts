import type { NodeStatus } from '../../../signer-sidecar/src/ops/types.ts';
import type { Consortium } from '../api/consortium.ts';
import type { SettingsFrom } from '../consensus/import-settings.ts';
import { endOfRound } from '../consensus/rounds.ts';
import { allNodes } from '../consortium/directory.ts';
import { getCondition } from '../kube/conditions.ts';
import type { Condition } from '../kube/types.ts';
import { gethStartedAt } from '../rollout/others.ts';
import { timingInForce } from '../transitions/in-force.ts';
import type { NodeObservation } from './observation.ts';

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

/** The node has a recent block: the network seals, and the node follows it. */
export function isFresh(observation: Pick<NodeObservation, 'door' | 'consortium'>): boolean {
  const { door, consortium } = observation;
  const age = blockAge(door?.status);
  return age !== undefined && consortium !== undefined && age <= freshBlockLimit(consortium, door?.status?.blockNumber);
}

/**
 * Why geth drops its peers, where the block period comes from a flag. It reports `syncing` only after a peer has shown it newer blocks, and it drops
 * a peer whose blocks are closer together than its own period.
 */
export function rejectedBlocks(
  observation: Pick<NodeObservation, 'door' | 'consortium' | 'genesis'>,
): string | undefined {
  const { door, consortium, genesis } = observation;
  const { syncing, peers, blockNumber } = door?.status ?? {};
  if (!consortium || !syncing || peers !== 0 || isFresh(observation)) return undefined;
  if (!genesis?.effective?.fromFlags.includes('blockPeriodSeconds')) return undefined;
  const period = timingInForce(consortium, blockNumber).blockPeriodSeconds;
  if (period === 1) return undefined;
  return `Peers offered blocks after block ${blockNumber}, and geth dropped them without importing any. The genesis sets no block period, so this node requires ${period} seconds between blocks and rejects faster ones with "invalid timestamp". Set spec.geth.blockPeriodSeconds of the Consortium to the --istanbul.blockperiod of the network.`;
}

/** Other nodes that the member directory knows. */
export function expectedPeers(
  observation: Pick<NodeObservation, 'directory' | 'identity'>,
): { publicKey: string; enode: string; name: string }[] {
  const { directory, identity } = observation;
  if (!directory) return [];
  return allNodes(directory).filter((node) => node.publicKey !== identity?.publicKey);
}

/**
 * A validator that had its turn several times and proposed nothing: geth runs, but does not mine, or the others refuse what it proposes.
 * Judged only once it has been in the set, and running, for as many turns as that takes.
 */
export function proposesNothing(observation: Pick<NodeObservation, 'node' | 'pod' | 'door' | 'consortium'>): boolean {
  const { node, pod, door, consortium } = observation;
  const { isValidator, sealers, sealersWindow = 0, validators = [], time } = door?.status ?? {};
  const address = node.status?.address?.toLowerCase();
  if (!isValidator || !sealers || !address || !consortium || !time) return false;
  if (sealersWindow < 3 * validators.length || (sealers[address] ?? 0) > 0) return false;
  const { blockPeriodSeconds, emptyBlockPeriodSeconds, requestTimeoutSeconds } = timingInForce(consortium);
  const turn = (emptyBlockPeriodSeconds ?? blockPeriodSeconds) + requestTimeoutSeconds;
  const since = Date.parse(time) - 3000 * validators.length * turn;
  const seated = getCondition(node.status?.conditions as Condition[] | undefined, 'InValidatorSet');
  const runsSince = pod && gethStartedAt(pod);
  return (
    seated?.status === 'True' &&
    Date.parse(seated.lastTransitionTime) < since &&
    (runsSince?.getTime() ?? since) < since
  );
}
