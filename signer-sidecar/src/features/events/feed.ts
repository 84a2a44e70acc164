/** Reads the event feed from a cursor. */
import type { EventPage } from '@quorum-operator/common/contracts/events.ts';
import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { Store } from '../../adapters/store/store.ts';
import { cursorExpired, cursorLost } from '../../base/errors.ts';
import { type FeedWindow, type Position, RETENTION_DAYS, readWindow } from './rows.ts';

/** The feed, the position, and the time of publication. */
export const CURSOR: RegExp = /^([0-9a-f]{8})-(\d{1,15})-([0-9a-z]{1,11})$/;

/** Positions that a read with a filter examines. */
const FILTERED = 1_000;
const END = 10 ** 15;

export interface FeedContext {
  readonly store: Store;
  readonly units: TokenUnits;
}

export interface FeedQuery {
  /** A cursor, `now`, or undefined for the oldest event. */
  readonly after: string | undefined;
  readonly limit: number;
  readonly types?: readonly string[] | undefined;
}

const cursorOf = (feed: string, { position, published }: Position): string =>
  `${feed.slice(0, 8)}-${position}-${published.toString(36)}`;

/** @throws RpcError if events after the cursor may be missing */
export async function readFeed({ store, units }: FeedContext, { after, limit, types }: FeedQuery): Promise<EventPage> {
  const position = after === undefined ? undefined : after === 'now' ? END : Number(CURSOR.exec(after)![2]);
  const count = types === undefined ? limit : FILTERED;
  const window = await readWindow(store, position, count, types);
  const { feed, oldest } = window;
  if (after !== undefined && after !== 'now') checkCursor(after, position!, window);
  const isCut = window.events.length > limit;
  const last = isCut ? window.events[limit - 1]! : (window.last ?? { position: 0, published: 0 });
  const events = window.events.slice(0, limit).map(async (event) => {
    const { id, type, timestamp, data, unit } = event;
    const amountText = data.amount && formatAmount(BigInt(data.amount), unit ?? (await units.read(data.token)));
    return { id, cursor: cursorOf(feed, event), type, timestamp, data: { ...data, amountText } };
  });
  const more = isCut || last.position === (position ?? oldest - 1) + count;
  return { events: await Promise.all(events), next: cursorOf(feed, last), more };
}

function checkCursor(cursor: string, position: number, { feed, oldest, published }: FeedWindow): void {
  if (cursor.startsWith(feed.slice(0, 8)) && oldest > 1 && position < oldest) throw cursorExpired(RETENTION_DAYS);
  const exists = position === 0 || published !== null;
  if (!exists || cursor !== cursorOf(feed, { position, published: published ?? 0 })) throw cursorLost();
}
