import { blockAge, freshBlockLimit } from '../../domain/consensus/block-age.ts';
import { timingInForce } from '../../domain/consensus/timing-in-force.ts';
import { allNodes } from '../../domain/directory/directory.ts';
import { gethStartedAt } from '../../domain/rollout/other-nodes.ts';
import { getCondition } from '../../runtime/conditions.ts';
import type { NodeObservation } from './observation.ts';

/** Whether the node has a recent block, which shows that the network seals and the node follows it. */
export function isFresh(observation: Pick<NodeObservation, 'gateway' | 'consortium'>): boolean {
  const { gateway, consortium } = observation;
  const age = blockAge(gateway?.status);
  return (
    age !== undefined && consortium !== undefined && age <= freshBlockLimit(consortium, gateway?.status?.blockNumber)
  );
}

/**
 * Explains why geth imports no blocks when the block period comes from a flag. geth reports `syncing` only after a peer
 * has offered newer blocks, and drops a peer whose blocks are closer together than its own period. Dropped peers may
 * reconnect immediately, so the peer count alone does not reveal this.
 */
export function rejectedBlocks(
  observation: Pick<NodeObservation, 'gateway' | 'consortium' | 'genesis'>,
): string | undefined {
  const { gateway, consortium, genesis } = observation;
  const { syncing, syncStalled, peers, blockNumber } = gateway?.status ?? {};
  if (!consortium || !syncing || (peers !== 0 && !syncStalled) || isFresh(observation)) return undefined;
  if (!genesis?.effective?.fromFlags.includes('blockPeriodSeconds')) return undefined;
  const period = timingInForce(consortium, blockNumber).blockPeriodSeconds;
  if (period === 1) return undefined;
  return `Peers offered blocks after block ${blockNumber}, and geth imported none. The genesis sets no block period, so this node requires ${period} seconds between blocks and rejects faster ones with "invalid timestamp". Set spec.geth.blockPeriodSeconds of the Consortium to the --istanbul.blockperiod of the network.`;
}

export function expectedPeers(
  observation: Pick<NodeObservation, 'directory' | 'identity'>,
): { publicKey: string; enode: string; name: string }[] {
  const { directory, identity } = observation;
  if (!directory) return [];
  return allNodes(directory).filter((node) => node.publicKey !== identity?.publicKey);
}

/**
 * Whether a validator has proposed nothing in three turns, because geth does not mine or its proposals are rejected.
 * Applies only once the node has been running and in the validator set for that long.
 */
export function proposesNothing(
  observation: Pick<NodeObservation, 'node' | 'pod' | 'gateway' | 'consortium'>,
): boolean {
  const { node, pod, gateway, consortium } = observation;
  const { isValidator, sealers, sealersWindow = 0, validators = [], time } = gateway?.status ?? {};
  const address = node.status?.address?.toLowerCase();
  if (!isValidator || !sealers || !address || !consortium || !time) return false;
  if (sealersWindow < 3 * validators.length || (sealers[address] ?? 0) > 0) return false;
  const { blockPeriodSeconds, emptyBlockPeriodSeconds, requestTimeoutSeconds } = timingInForce(consortium);
  const turn = (emptyBlockPeriodSeconds ?? blockPeriodSeconds) + requestTimeoutSeconds;
  const since = Date.parse(time) - 3000 * validators.length * turn;
  const inSet = getCondition(node.status?.conditions, 'InValidatorSet');
  const runsSince = pod && gethStartedAt(pod);
  return (
    inSet?.status === 'True' && Date.parse(inSet.lastTransitionTime) < since && (runsSince?.getTime() ?? since) < since
  );
}
