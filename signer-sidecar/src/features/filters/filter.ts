/** A filter is a position in the chain, stored independently of any node (ADR 0037). */
import type { Criteria } from './criteria.ts';

export type Definition =
  | { kind: 'blocks' }
  | { kind: 'pending' }
  /** `tessera` names the Tessera whose private state the gateway served when the filter was created. */
  | { kind: 'logs'; criteria: Criteria; tessera?: string | undefined };

export interface Progress {
  /** Last block whose changes were delivered. */
  block: number;
  /** For `pending` filters: hash prefixes of delivered transactions that are not mined yet, oldest first. */
  pooled?: string[];
}

export interface Filter {
  id: string;
  /** `identityKey` of the user. */
  owner: string;
  definition: Definition;
  progress: Progress;
  version: number;
  /** Unix time in milliseconds, rounded up by some seconds. */
  polledAt: number;
}

export const FILTER_LIMITS = {
  perUser: 256,
  /** Each poll of a pending-transaction filter reads the whole transaction pool. */
  pendingPerUser: 8,
  /** Maximum JSON size of a log filter's criteria. About 1400 addresses. */
  criteriaBytes: 65_536,
  /** Longer than geth's 5 minutes: ethers polls only after a new block, and never creates a filter again. */
  lifetimeMs: 60 * 60_000,
  /** After this long without a poll, a filter may be evicted to make room. */
  idleMs: 5 * 60_000,
  blocksPerPoll: 1_024,
} as const;

/** Storage for filters. Methods reject only with RpcError. */
export interface FilterStore {
  /** Also removes the filters that have expired at `filter.polledAt`. Throws RpcError `too_many_filters`. */
  add(filter: Filter): Promise<void>;
  find(owner: string, id: string): Promise<Filter | undefined>;
  touch(filter: Filter, now: number): Promise<void>;
  /** @returns false if the filter was removed, or advanced by another poll, since it was read */
  advance(filter: Filter, progress: Progress): Promise<boolean>;
  remove(filter: Filter): Promise<boolean>;
}

/** Describes the limit that one more filter would exceed, if any. `held` lists the kinds of the user's filters. */
export function exceededLimit(held: Definition['kind'][], kind: Definition['kind']): string | undefined {
  const { perUser, pendingPerUser } = FILTER_LIMITS;
  if (held.length >= perUser) return String(perUser);
  const pending = held.filter((other) => other === 'pending').length;
  return kind === 'pending' && pending >= pendingPerUser ? `${pendingPerUser} for pending transactions` : undefined;
}
