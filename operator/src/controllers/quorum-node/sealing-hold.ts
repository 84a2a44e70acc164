/** The operator's side of build/seal-guard.ts. */

import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { CONFIRM_LOST_BLOCKS_ANNOTATION, requiredHeight } from '../../domain/consensus/highest-block.ts';
import { sealingHoldReasons } from '../../domain/reasons/sealing-hold.ts';
import type { Verdict } from '../../runtime/conditions.ts';
import { sealFromFile } from './build/seal-guard.ts';
import { isFresh } from './health.ts';
import { type LastStop, mayValidate, type NodeObservation } from './observation.ts';

/** Returns the entry of ConfigMap `<node>-peers` that the guard reads. A node that cannot seal has none. */
export function sealingFiles(observation: Pick<NodeObservation, 'node' | 'consortium'>): Record<string, string> {
  const { consortium } = observation;
  return consortium && mayValidate(observation) ? sealFromFile(requiredHeight(consortium)) : {};
}

/** While another node receives blocks, a validator that is behind only has to sync, and reports the usual reasons. */
export function sealingHeld(observation: NodeObservation): Verdict | undefined {
  const { consortium, gateway, others } = observation;
  const { blockNumber: head, syncing, peers } = gateway?.status ?? {};
  const highest = consortium?.status?.highestBlock;
  if (!consortium || !highest || head === undefined || head >= highest.number || !mayValidate(observation))
    return undefined;
  if (isFresh(observation) || others.some(({ serving }) => serving)) return undefined;
  const { name } = consortium.metadata;
  const reason = sealingHoldReasons.SealingHeld;
  const seen = highest.time
    ? `Consortium ${name} has seen block ${highest.number}`
    : `Consortium ${name} was restored or recreated, and its chain may have blocks`;
  if (syncing && peers)
    return { kind: 'progressing', reason, message: `${seen}. This validator seals once it has fetched the chain.` };
  const message = [
    `${seen}, but this validator has only block ${head}. It does not seal, because that would start a second chain with the same keys.`,
    `It continues by itself once it has fetched the blocks from a peer, and has ${peers ?? 0} peers now.`,
    'If no node has the blocks, restore the chain data (docs/runbooks/SealingHeld.md).',
    `To give them up for good, with their transactions, run: kubectl annotate --overwrite consortium ${name} ${CONFIRM_LOST_BLOCKS_ANNOTATION}=${highest.number}`,
  ].join(' ');
  return { kind: 'failing', reason, message };
}

/** After a confirmed loss, a node is compared with the other nodes again, but need not regain its earlier height. */
export function withoutLostBlocks(
  stop: LastStop | undefined,
  consortium: Consortium | undefined,
): LastStop | undefined {
  const confirmedAt = Date.parse(consortium?.status?.highestBlock?.lossConfirmedAt ?? '');
  return stop?.block && Date.parse(stop.time) <= confirmedAt ? { ...stop, block: 0, headVerified: false } : stop;
}
