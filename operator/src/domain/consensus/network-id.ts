/** Finds the network ID that is in use, which the spec may contradict. geth drops peers with another ID. */
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { declaredNetworkId } from '@quorum-operator/common/api/network-id.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { reasons } from '../reasons/quorum-node.ts';

/** Reads `--networkid` from the pod. Its template may be older than the spec, and may wrap the flags in a script. */
export function networkIdOf(pod: Pod | undefined): number | undefined {
  const args = pod?.spec?.containers?.find(({ name }) => name === 'geth')?.args ?? [];
  const [, id] = /--networkid (\d+)/.exec(args.join(' ')) ?? [];
  return id === undefined ? undefined : Number(id);
}

/**
 * Computes the Consortium's `status.networkId`: the ID that a restarted node needs to rejoin the chain. There is none
 * while no node receives blocks, because the ID may then be wrong or the other organizations may have changed theirs.
 * @param validators size of the validator set
 * @param recorded the stored value, which is kept while its nodes do not respond
 */
export function networkIdInUse(
  nodes: readonly QuorumNode[],
  validators: number,
  recorded: number | undefined,
): number | undefined {
  const observed = nodes.filter(({ spec, status }) => !spec.suspend && status?.networkId !== undefined);
  const following = observed.filter((node) => receivesBlocks(node, validators));
  if (following.length === 0) {
    const users = nodes.filter(({ status }) => status?.networkId === recorded);
    return users.length > 0 && !users.some((node) => observed.includes(node) && isStale(node)) ? recorded : undefined;
  }
  if (haltsAtFirstRestart(nodes, validators)) return undefined;
  const byId = Map.groupBy(following, ({ status }) => status!.networkId!);
  // Nodes that restarted with a wrong ID still have a recent block at first, and can be peers of each other.
  if (recorded !== undefined && byId.has(recorded)) return recorded;
  return [...byId].sort(([, one], [, other]) => other.length - one.length)[0]![0];
}

function isStale({ status }: QuorumNode): boolean {
  return getCondition(status?.conditions, 'Sealing')?.reason === reasons.BlocksStale;
}

function receivesBlocks(node: QuorumNode, validators: number): boolean {
  const { conditions, peers, validator } = node.status ?? {};
  const isKnown = (getCondition(conditions, 'Sealing')?.status ?? 'Unknown') !== 'Unknown';
  return isKnown && !isStale(node) && (Boolean(peers) || (validator === true && validators === 1));
}

/**
 * Whether the hosted nodes are the whole network, and each is needed for a quorum. No node then stays on the old ID, and
 * a rollout with `allow-halt` restarts all of them.
 */
export function haltsAtFirstRestart(nodes: readonly QuorumNode[], validators: number): boolean {
  const isWholeNetwork = nodes.every(({ status }) => status?.validator && (status.peers ?? 0) < nodes.length);
  return isWholeNetwork && nodes.length === validators && quorumSize(validators) === validators;
}

/** Explains that the spec would cut a restarted node off, or returns undefined if it would not. */
export function declaredIdMismatch(consortium: Pick<Consortium, 'metadata' | 'spec' | 'status'>): string | undefined {
  const [declared, inUse] = [declaredNetworkId(consortium), consortium.status?.networkId];
  if (inUse === undefined || declared === inUse) return undefined;
  return `Consortium ${consortium.metadata.name} declares network ID ${declared}, but the chain runs on ${inUse}. A node that restarts loses its peers. Set spec.networkId to ${inUse}.`;
}
