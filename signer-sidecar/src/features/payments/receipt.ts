import { setTimeout as sleep } from 'node:timers/promises';
import { withTimeout } from '@quorum-operator/common/base/timeout.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { type Receipt, receiptOf } from '../../adapters/geth/receipts.ts';
import type { Store } from '../../adapters/store/store.ts';
import { type TransactionView, transactionById } from './history-rows.ts';

export type WaitOutcome =
  | { kind: 'mined'; receipt: Receipt }
  /** The transaction was abandoned or replaced. */
  | { kind: 'ended'; transaction: TransactionView }
  | { kind: 'pending' };

const LOOKUP_MS = 3_000;
const POLL_MS = 250;
/** The database is checked only once per this many polls, because abandoned transactions are rare. */
const POLLS_PER_DATABASE_CHECK = 8;

/** @param deadline in milliseconds of performance.now() */
export async function waitForOutcome(
  { chain, store }: { chain: ChainClient; store: Store },
  { id, hash }: { id: string; hash: string },
  deadline: number,
  stopWaiting?: AbortSignal,
): Promise<WaitOutcome> {
  for (let poll = 0; ; poll += 1) {
    // An unavailable or hung node must not delay the response beyond the caller's deadline.
    const receipt = await before(deadline, receiptOf(chain, hash)).catch(() => undefined);
    if (receipt !== undefined) return { kind: 'mined', receipt };
    if (poll % POLLS_PER_DATABASE_CHECK === POLLS_PER_DATABASE_CHECK - 1) {
      const found = await before(deadline, transactionById(store, id)).catch(() => undefined);
      // The transaction may have been repriced.
      hash = found?.hash ?? hash;
      const state = found?.state;
      if (found !== undefined && (state === 'failed' || state === 'replaced')) {
        return { kind: 'ended', transaction: found };
      }
    }
    const left = deadline - performance.now();
    if (left <= 0 || stopWaiting?.aborted) return { kind: 'pending' };
    await sleep(Math.min(POLL_MS, left));
  }
}

/** @param deadline in milliseconds of performance.now(). `work` always gets at least one poll interval. */
export function before<T>(deadline: number, work: Promise<T>): Promise<T> {
  const ms = Math.max(deadline - performance.now(), POLL_MS);
  return withTimeout(work, ms, () => new Error('the receipt request timed out'));
}

/** Limits a lookup for a finished transfer, in case a node hangs. Never rejects. */
export function briefly<T>(work: Promise<T>): Promise<T | undefined> {
  return before(performance.now() + LOOKUP_MS, work).catch(() => undefined);
}
