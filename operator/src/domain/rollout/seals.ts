import { hex } from '@quorum-operator/common/base/hex.ts';
import {
  isProposerOrderSettled,
  isProposerOrderStable,
  roundOf,
} from '@quorum-operator/common/ethereum/proposer-order.ts';
import { faultTolerance } from '@quorum-operator/common/ethereum/quorum.ts';
import type { GatewayClient, GatewayTarget } from '../gateway-client/client.ts';

type Gateways = Pick<GatewayClient, 'consensus'>;

/** Proposers of the latest blocks, as reported by one node. Addresses are lower case. */
export interface Seals {
  readonly head: number;
  /** Timestamp of the head, in Unix seconds. */
  readonly headTime: number;
  /** First block of the window, and its timestamp in Unix seconds. */
  readonly from: number;
  readonly fromTime: number;
  readonly validators: readonly string[];
  /** Number of blocks in the window, by proposer. */
  readonly proposals: Readonly<Record<string, number>>;
}

/**
 * Number of blocks in which every running validator proposes at least once. Validators propose in rotation, and up to f
 * round changes each shift the rotation by one.
 */
export function sealWindow(validators: number): number {
  return validators + faultTolerance(validators) + 1;
}

/** Reads the window that ends at the node's head. Throws GatewayError if the node does not respond. */
export async function readSeals(gateways: Gateways, target: GatewayTarget): Promise<Seals> {
  const [validators, latest] = await Promise.all([
    gateways.consensus(target, 'istanbul_getValidators', ['latest']) as Promise<string[]>,
    block(gateways, target, 'latest'),
  ]);
  const head = latest.number;
  const from = Math.max(1, head - sealWindow(validators.length) + 1);
  const [proposals, first] = await Promise.all([
    proposalsIn(gateways, target, from, head),
    block(gateways, target, hex(from)),
  ]);
  return {
    head,
    headTime: latest.time,
    from,
    fromTime: first.time,
    validators: validators.map((one) => one.toLowerCase()),
    proposals,
  };
}

/**
 * Counts blocks by proposer in an inclusive range. `istanbul_status` omits the last block and refuses a range beyond
 * the head, so the last proposer comes from that block's `miner` field.
 */
export async function proposalsIn(
  gateways: Gateways,
  target: GatewayTarget,
  from: number,
  to: number,
): Promise<Record<string, number>> {
  if (to < from) return {};
  const [status, { proposer }] = await Promise.all([
    to > from
      ? (gateways.consensus(target, 'istanbul_status', [hex(from), hex(to)]) as Promise<{
          sealerActivity?: Record<string, number>;
        } | null>)
      : undefined,
    block(gateways, target, hex(to)),
  ]);
  const activity = Object.entries(status?.sealerActivity ?? {}).map(
    ([address, blocks]) => [address.toLowerCase(), blocks] as const,
  );
  const counted: Record<string, number> = Object.fromEntries(activity);
  return { ...counted, [proposer]: (counted[proposer] ?? 0) + 1 };
}

/** In a chain shorter than the window, this includes validators that have had no turn yet. */
export function silentValidators({ validators, proposals }: Pick<Seals, 'validators' | 'proposals'>): string[] {
  return validators.filter((address) => !proposals[address]);
}

/**
 * Whether a validator's silence means that it is down. It does not while some validators use the proposer order of a
 * first run and others that of later runs. Reads the window's blocks only if the two orders differ.
 */
export async function silenceCounts(
  gateways: Gateways,
  target: GatewayTarget,
  observed?: Pick<Seals, 'validators' | 'from' | 'head'>,
): Promise<boolean> {
  const { validators, from, head } = observed ?? (await readSeals(gateways, target));
  if (isProposerOrderStable(validators)) return true;
  const numbers = Array.from({ length: head - from + 1 }, (_, index) => hex(from + index));
  return isProposerOrderSettled(
    validators,
    await Promise.all(numbers.map((number) => block(gateways, target, number))),
  );
}

/** Reads one block. `number` is `latest` or hex. The proposer is lower case, and the time is in Unix seconds. */
export async function block(
  gateways: Gateways,
  target: GatewayTarget,
  number: string,
): Promise<{ number: number; hash: string; time: number; proposer: string; round: number | undefined }> {
  const found = (await gateways.consensus(target, 'eth_getBlockByNumber', [number, false])) as {
    number: string;
    hash: string;
    timestamp: string;
    miner?: string;
    extraData?: string;
  } | null;
  if (!found) throw new BlockNotFoundError(number);
  return {
    number: Number(found.number),
    hash: found.hash,
    time: Number(found.timestamp),
    proposer: (found.miner ?? '').toLowerCase(),
    round: roundOf(found.extraData),
  };
}

export class BlockNotFoundError extends Error {
  override name = 'BlockNotFoundError';

  constructor(number: string) {
    super(`the node has no block ${number}`);
  }
}
