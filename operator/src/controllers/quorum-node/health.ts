import { quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import { blockAge, freshBlockLimit } from '../../domain/consensus/block-age.ts';
import { declaredIdMismatch, networkIdOf } from '../../domain/consensus/network-id.ts';
import { timingInForce } from '../../domain/consensus/timing-in-force.ts';
import { allNodes } from '../../domain/directory/directory.ts';
import { gethStartedAt } from '../../domain/rollout/other-nodes.ts';
import { getCondition } from '../../runtime/conditions.ts';
import type { NodeObservation } from './observation.ts';
import { refusalVerdict } from './permissioning.ts';

/** Whether the node has a recent block, which shows that the network seals and the node follows it. */
export function isFresh(observation: Pick<NodeObservation, 'gateway' | 'consortium'>): boolean {
  const { gateway, consortium } = observation;
  const age = blockAge(gateway?.status);
  return (
    age !== undefined && consortium !== undefined && age <= freshBlockLimit(consortium, gateway?.status?.blockNumber)
  );
}

/** Like `isFresh`, but undefined if geth did not report its latest block. */
export function freshness(observation: Pick<NodeObservation, 'gateway' | 'consortium'>): boolean | undefined {
  const { reachable, blockTime } = observation.gateway?.status ?? {};
  return reachable && blockTime !== undefined ? isFresh(observation) : undefined;
}

/**
 * Explains why geth does not import the next block. geth reports `syncing` only after a peer has offered newer blocks,
 * and drops a peer whose block it rejects. Dropped peers may reconnect immediately, so the peer count alone does not
 * reveal this.
 */
export function rejectedBlocks(observation: NodeObservation): string | undefined {
  const { gateway, consortium, genesis, node, integrity } = observation;
  const { syncing, syncStalled, peers, blockNumber = 0 } = gateway?.status ?? {};
  if (!consortium || !syncing || (peers !== 0 && !syncStalled) || isFresh(observation)) return undefined;
  const next = blockNumber + 1;
  const rejects = `geth rejects block ${next}, which its peers offer.`;
  const reports = (integrity?.transitions ?? node.status?.transitions ?? []).filter(({ block }) => block === next);
  if (reports.length > 0) {
    const has = reports.some(({ configured }) => configured) ? 'has' : 'lacks';
    return `${rejects} This node ${has} a transition at that block. See condition TransitionReady of the Consortium.`;
  }
  const period = timingInForce(consortium, blockNumber).blockPeriodSeconds;
  if (period > 1 && genesis?.effective?.fromFlags.includes('blockPeriodSeconds'))
    return `Peers offered blocks after block ${blockNumber}, and geth imported none. The genesis sets no block period, so this node requires ${period} seconds between blocks and rejects faster ones with "invalid timestamp". Set spec.geth.blockPeriodSeconds of the Consortium to the --istanbul.blockperiod of the network.`;
  if (!syncStalled || refusalVerdict(observation)) return undefined;
  return `Peers offered block ${next}, and geth has not imported it for 30 seconds. geth rejects the block, or has lost those peers. Search its log for "BAD BLOCK".`;
}

/** Explains why the nodes that receive blocks refuse this node as a peer. */
export function wrongNetworkId({ pod, consortium }: Pick<NodeObservation, 'pod' | 'consortium'>): string | undefined {
  const [own, inUse] = [networkIdOf(pod), consortium?.status?.networkId];
  if (!consortium || own === undefined || inUse === undefined || own === inUse) return undefined;
  const remedy = declaredIdMismatch(consortium)
    ? `Set spec.networkId of Consortium ${consortium.metadata.name} to ${inUse}.`
    : 'The pod gets that ID when it restarts.';
  return `geth runs with network ID ${own}, and its peers reject it because the chain runs on ${inUse}. ${remedy}`;
}

/** Explains a chain that cannot seal block 1, because too many validators of its genesis are no longer declared. */
export function absentGenesisValidators(observation: NodeObservation): string | undefined {
  const { consortium, gateway, genesisValidators: listed = [] } = observation;
  const hasSealed = (consortium?.status?.highestBlock?.number ?? 0) > 0;
  if (!consortium || hasSealed || gateway?.status?.blockNumber !== 0) return undefined;
  const { validators } = consortium.spec;
  // Validators in other clusters may have a chain that no hosted node has reached yet.
  if (validators.some(({ address }) => address !== undefined)) return undefined;
  const absent = listed.filter(
    (name) => !validators.some(({ organization, node }) => `${organization}/${node}` === name),
  );
  if (absent.length === 0 || listed.length - absent.length >= quorumSize(listed.length)) return undefined;
  return `Block 1 cannot be sealed: the genesis lists ${absent.join(', ')} as ${absent.length === 1 ? 'a validator' : 'validators'}, which spec.validators of the Consortium no longer declares. Editing spec.validators does not change the genesis. Declare and create ${absent.length === 1 ? 'that node' : 'those nodes'}, or start afresh: delete the Consortium, its nodes and its namespaces, and apply them again. That destroys all keys and data in the namespaces (docs/runbooks/GenesisValidatorsAbsent.md).`;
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
