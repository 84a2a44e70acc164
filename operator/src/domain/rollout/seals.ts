import { faultTolerance } from '@quorum-operator/common/ethereum/quorum.ts';
import { roundOf, turnsAlike, turnsSettled } from '@quorum-operator/common/ethereum/turns.ts';
import type { DoorClient, DoorTarget } from '../gateway-client/client.ts';

type Doors = Pick<DoorClient, 'consensus'>;

/** Who proposed the last blocks, as one node tells it. Addresses in lower case. */
export interface Seals {
  readonly head: number;
  /** Time of the head, seconds since 1970. */
  readonly headTime: number;
  /** First block of the window, and its time in seconds since 1970. */
  readonly from: number;
  readonly fromTime: number;
  readonly validators: readonly string[];
  /** Blocks of the window by proposer. */
  readonly proposals: Readonly<Record<string, number>>;
}

/**
 * Blocks in which each of n validators that are up proposes at least once: they take turns, and each round change moves the turn by
 * one, which f of them may cause.
 */
export function sealWindow(validators: number): number {
  return validators + faultTolerance(validators) + 1;
}

/**
 * Reads the window up to the node's head.
 * @throws DoorError when the node does not answer.
 */
export async function readSeals(doors: Doors, target: DoorTarget): Promise<Seals> {
  const [validators, latest] = await Promise.all([
    doors.consensus(target, 'istanbul_getValidators', ['latest']) as Promise<string[]>,
    block(doors, target, 'latest'),
  ]);
  const head = latest.number;
  const from = Math.max(1, head - sealWindow(validators.length) + 1);
  const [proposals, first] = await Promise.all([
    proposalsIn(doors, target, from, head),
    block(doors, target, hex(from)),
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
 * Blocks by proposer in a range, both ends included; empty when there is none. `istanbul_status` leaves the last block out and
 * refuses to look beyond the head, so the last one is told by its own field `miner`.
 */
export async function proposalsIn(
  doors: Doors,
  target: DoorTarget,
  from: number,
  to: number,
): Promise<Record<string, number>> {
  if (to < from) return {};
  const [status, { proposer }] = await Promise.all([
    to > from
      ? (doors.consensus(target, 'istanbul_status', [hex(from), hex(to)]) as Promise<{
          sealerActivity?: Record<string, number>;
        } | null>)
      : undefined,
    block(doors, target, hex(to)),
  ]);
  const activity = Object.entries(status?.sealerActivity ?? {}).map(
    ([address, blocks]) => [address.toLowerCase(), blocks] as const,
  );
  const counted: Record<string, number> = Object.fromEntries(activity);
  return { ...counted, [proposer]: (counted[proposer] ?? 0) + 1 };
}

/** Validators without a proposal in the window; all of them while the chain is shorter than the window. */
export function silentValidators({ validators, proposals }: Pick<Seals, 'validators' | 'proposals'>): string[] {
  return validators.filter((address) => !proposals[address]);
}

/**
 * Whether the silence of a validator says something about it: not while some go by the order of a first run and others by that of later ones. Only where the two
 * differ are the blocks of the window read one by one.
 */
export async function silenceCounts(
  doors: Doors,
  target: DoorTarget,
  seen?: Pick<Seals, 'validators' | 'from' | 'head'>,
): Promise<boolean> {
  const { validators, from, head } = seen ?? (await readSeals(doors, target));
  if (turnsAlike(validators)) return true;
  const numbers = Array.from({ length: head - from + 1 }, (_, index) => hex(from + index));
  return turnsSettled(validators, await Promise.all(numbers.map((number) => block(doors, target, number))));
}

/** One block; `number` is `latest` or hexadecimal. The proposer is in lower case, the time in seconds since 1970. */
export async function block(
  doors: Doors,
  target: DoorTarget,
  number: string,
): Promise<{ number: number; hash: string; time: number; proposer: string; round: number | undefined }> {
  const found = (await doors.consensus(target, 'eth_getBlockByNumber', [number, false])) as {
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

/** The node does not have the block (yet). */
export class BlockNotFoundError extends Error {
  override name = 'BlockNotFoundError';

  constructor(number: string) {
    super(`the node has no block ${number}`);
  }
}

export const hex = (value: number): string => `0x${value.toString(16)}`;
