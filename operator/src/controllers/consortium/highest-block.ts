import type { Consortium, ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import { timestamp } from '../../base/timestamp.ts';
import { CONFIRM_LOST_BLOCKS_ANNOTATION, UNKNOWN_HEIGHT } from '../../domain/consensus/highest-block.ts';
import { getCondition } from '../../runtime/conditions.ts';
import type { GenesisResolution } from './genesis-source.ts';
import type { Observation } from './observation.ts';

type HighestBlock = ConsortiumStatus['highestBlock'];

/** Minimum interval between records while blocks arrive. Each record reconciles every node. */
const RECORD_SECONDS = 60;

/** Computes `status.highestBlock`, which outlives the nodes and falls only when the user confirms the loss. */
export function highestBlock(observation: Observation, genesis: GenesisResolution): HighestBlock {
  const { consortium, now } = observation;
  const recorded = consortium.status?.highestBlock ?? inheritedHeight(consortium, genesis);
  const { isFresh, ...head } = highestHead(observation) ?? { number: 0, time: undefined, isFresh: false };
  const confirmation = consortium.metadata.annotations?.[CONFIRM_LOST_BLOCKS_ANNOTATION];
  if (recorded && head.number < recorded.number && confirmation === String(recorded.number))
    return { ...head, lossConfirmedAt: timestamp(now) };
  if (head.number <= (recorded?.number ?? 0)) return recorded;
  const seconds = (Date.parse(head.time ?? '') - Date.parse(recorded?.time ?? '')) / 1000;
  return isFresh && seconds >= 0 && seconds < RECORD_SECONDS ? recorded : { ...recorded, ...head };
}

/** Only responding nodes count. The status of any other node may describe a volume that no longer exists. */
function highestHead({
  consortium,
  nodes,
}: Observation): { number: number; time: string; isFresh: boolean } | undefined {
  const hash = consortium.status?.genesis?.hash;
  const heads = nodes.flatMap(({ quorumNode }) => {
    const { lastBlock, conditions, genesisHash } = quorumNode?.status ?? {};
    const sealing = getCondition(conditions, 'Sealing')?.status ?? 'Unknown';
    const isForeign = hash !== undefined && genesisHash !== hash;
    if (!lastBlock || sealing === 'Unknown' || quorumNode?.spec.suspend || isForeign) return [];
    return { number: lastBlock.number, time: lastBlock.time, isFresh: sealing === 'True' };
  });
  return heads.sort((one, other) => other.number - one.number)[0];
}

/**
 * A restored or recreated Consortium has no status, but its genesis has the creation time of the first one. Its
 * validators wait for block 1, and the first node with chain data reports the real height.
 */
function inheritedHeight({ metadata, spec, status }: Consortium, genesis: GenesisResolution): HighestBlock {
  if (status?.genesis || !spec.genesis.create || genesis.kind !== 'known') return undefined;
  const createdAt = Number((JSON.parse(genesis.text) as { timestamp?: string }).timestamp);
  return createdAt === Math.floor(Date.parse(metadata.creationTimestamp ?? '') / 1000)
    ? undefined
    : { number: UNKNOWN_HEIGHT };
}
