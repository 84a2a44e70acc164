/** Limits the rows that other members can cause, by combining their postings (ADR 0073). */
import { recordOf } from './entries.ts';
import { inChainOrder, type Posting } from './scan.ts';

/** Every time zone's days begin on a quarter of an hour. */
export const QUARTER_MS: number = 15 * 60_000;

const MAX_DUST_BYTES = 256 * 2 ** 20;

export type Room = 'ample' | 'short' | 'none';

/** Dust is limited early, so that it cannot take the room of real entries. */
export function roomAt(bytes: number, maxBytes: number): Room {
  if (bytes >= maxBytes) return 'none';
  return bytes >= Math.min(maxBytes / 2, MAX_DUST_BYTES) ? 'short' : 'ample';
}

/**
 * Returns how many postings like this one keep their own rows in a block, and later in a quarter of an hour.
 * @param keys all keys of the account. A posting that one of them asked for is never combined.
 */
export function quotaOf(
  posting: Posting,
  room: Room,
  keys: readonly (string | undefined)[],
  decimals = 0,
): number | undefined {
  const amount = BigInt(posting.amount);
  const isOwn = recordOf(posting) !== undefined || (keys.includes(posting.call?.from) && !posting.unrelated);
  if (isOwn || (amount > 0n && keys.includes(posting.counterparty))) return undefined;
  const isDust = amount <= 10n ** BigInt(Math.max(decimals - 2, 0)) * BigInt(posting.count ?? 1);
  if (room === 'none') return isDust ? 1 : 20;
  return amount === 0n || (isDust && room === 'short') ? 4 : undefined;
}

/** Replaces each group of like postings that exceeds its quota by their sum. The postings are of one holding, and in order. */
export function combine(postings: readonly Posting[]): Posting[] {
  const groups = Map.groupBy(
    postings,
    ({ quota, direction, kind, amount, authorizedBy, unread }) =>
      quota && [quota, direction, kind === 'difference', amount === '0', authorizedBy, unread].join(),
  );
  return [...groups.values()]
    .flatMap((like) => (like.length > (like[0]!.quota ?? Infinity) ? sumOf(like) : like))
    .sort(inChainOrder);
}

function sumOf(postings: readonly Posting[]): Posting {
  const [first, last] = [postings[0]!, postings.at(-1)!];
  return {
    ...last,
    kind: last.kind === 'difference' ? last.kind : 'transfer',
    amount: String(postings.reduce((sum, { amount }) => sum + BigInt(amount), 0n)),
    count: postings.reduce((sum, { count = 1 }) => sum + count, 0),
    counterparty: undefined,
    reference: undefined,
    ...(last.amount !== '0' && {
      firstBlock: first.firstBlock ?? first.block,
      lastBlock: last.lastBlock ?? last.block,
    }),
  };
}
