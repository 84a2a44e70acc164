/** Detects changes that a contract made to the validator set. GoQuorum's snapshots of past blocks do not show them. */

import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { CHECKPOINT_BLOCKS, lastCheckpoint } from '@quorum-operator/common/ethereum/quorum.ts';
import type { GatewayClient, GatewayTarget } from '../gateway-client/client.ts';
import { proposalsIn, type Seals, sealWindow } from './seals.ts';

type Gateways = Pick<GatewayClient, 'consensus'>;

/** Whether a contract selected the validators at any block from `from` to `to`. */
export function contractSelects({ status }: Pick<Consortium, 'status'>, from: number, to: number): boolean {
  return (status?.genesis?.validatorSelection ?? []).some(
    ({ block, contract }, index, all) => contract && block <= to && (all[index + 1]?.block ?? Infinity) >= from,
  );
}

/**
 * Whether a validator joined or left after block `past`, judged by the proposers. A validator that was down just before
 * that block and is back also counts.
 */
export async function proposersChanged(
  gateways: Gateways,
  target: GatewayTarget,
  { validators, head }: Pick<Seals, 'validators' | 'head'>,
  past: number,
): Promise<boolean> {
  const window = sealWindow(validators.length);
  const split = Math.min(Math.max(past, window), head - 1);
  const [all, later] = await Promise.all([
    proposalsIn(gateways, target, Math.max(1, split - window + 1), head),
    proposalsIn(gateways, target, split + 1, head),
  ]);
  // The head's proposer comes from `miner`, which under IBFT is the subject of a vote, and zero without one.
  return Object.entries(all).some(
    ([address, blocks]) =>
      blocks > 0 && Number(address) !== 0 && (!validators.includes(address) || later[address] === blocks),
  );
}

/**
 * Explains why no validator may restart in a halted chain, or undefined if one may.
 *
 * From the first block that a validator added by a contract proposes until the next checkpoint, geth starts consensus
 * with an empty validator set. The gateway repairs the snapshot, but consensus reads it only when the next block arrives.
 *
 * Before that block, a restart is the only remedy for validators that kept the previous set at the change.
 * @param halted if false, an added validator counts before its first block, which it may propose at any moment
 */
export async function restartNeedsBlocks(
  gateways: Gateways,
  target: GatewayTarget,
  consortium: Pick<Consortium, 'status'>,
  { head, halted }: { readonly head: number; readonly halted: boolean },
): Promise<string | undefined> {
  const checkpoint = lastCheckpoint(head);
  if (head === checkpoint || !contractSelects(consortium, checkpoint, head)) return undefined;
  const why = `GoQuorum cannot resume a halted chain after a restart until block ${checkpoint + CHECKPOINT_BLOCKS}`;
  try {
    const [stored, proposals] = await Promise.all([
      gateways.consensus(target, 'istanbul_getValidators', [hex(checkpoint)]) as Promise<string[]>,
      proposalsIn(gateways, target, Math.max(1, checkpoint), head),
    ]);
    const known = new Set(stored.map((address) => address.toLowerCase()));
    // `istanbul_status` also lists the current validators that have proposed nothing.
    const proposers = Object.keys(proposals).filter((address) => !halted || proposals[address]! > 0);
    const added = proposers.find((address) => Number(address) !== 0 && !known.has(address));
    return added && `the validator contract added ${added}, and ${why}`;
  } catch {
    return `the validator contract may have added a validator, and ${why}`;
  }
}
