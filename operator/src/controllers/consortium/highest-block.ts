import { RESTORED_FROM } from '@quorum-operator/common/api/backup.ts';
import type { ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import { timestamp } from '../../base/timestamp.ts';
import { isProvisional } from '../../domain/consensus/genesis-use.ts';
import { CONFIRM_LOST_BLOCKS_ANNOTATION, UNKNOWN_HEIGHT } from '../../domain/consensus/highest-block.ts';
import { getCondition } from '../../runtime/conditions.ts';
import type { GenesisResolution } from './genesis-source.ts';
import { genesisHolders, hostedValidators, type Observation } from './observation.ts';

type HighestBlock = ConsortiumStatus['highestBlock'];

/** Minimum interval between records while blocks arrive. Each record reconciles every node. */
const RECORD_SECONDS = 60;

/** Computes `status.highestBlock`, which outlives the nodes and falls only when the user confirms the loss. */
export function highestBlock(observation: Observation, genesis: GenesisResolution): HighestBlock {
  const { consortium, now } = observation;
  const recorded: HighestBlock =
    consortium.status?.highestBlock ?? (continuesChain(observation, genesis) ? { number: UNKNOWN_HEIGHT } : undefined);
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
 * Whether a restored or recreated Consortium continues an earlier one's chain. Its validators wait for block 1, and the
 * first node with chain data reports the real height.
 */
function continuesChain(observation: Observation, genesis: GenesisResolution): boolean {
  const { consortium } = observation;
  const { metadata, spec, status } = consortium;
  if (genesis.kind !== 'known' || (status?.genesis && !isProvisional(consortium))) return false;
  // Until a node starts on an import, the keys can still be restored.
  if (hostedValidators(observation).some(({ keySecret }) => keySecret?.metadata.annotations?.[RESTORED_FROM]))
    return true;
  if (status?.genesis) return false;
  const createdAt = secondsOf(metadata.creationTimestamp);
  // A created genesis has the creation time of the first Consortium.
  if (spec.genesis.create) return Number((JSON.parse(genesis.text) as { timestamp?: string }).timestamp) !== createdAt;
  // An imported one has no such mark, but a first import finds nothing that the operator has created.
  return genesisHolders(observation).some(({ genesis: stored, genesisStoredBy, caSecret }) => {
    const ca = caSecret?.metadata;
    const isEarlierCa = ca?.labels?.[labels.managedBy] === MANAGED_BY && secondsOf(ca.creationTimestamp) < createdAt;
    return isEarlierCa || (stored !== undefined && genesisStoredBy !== metadata.uid);
  });
}

const secondsOf = (time: string | undefined): number => Math.floor(Date.parse(time ?? '') / 1000);
