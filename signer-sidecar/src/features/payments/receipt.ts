import { setTimeout as sleep } from 'node:timers/promises';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { withTimeout } from '@quorum-operator/common/base/timeout.ts';
import { batchWithSplitting } from '../../adapters/geth/receipts.ts';
import { decodeRevert, type Revert, revertOf } from '../../adapters/geth/revert.ts';
import type { Log } from '../../adapters/geth/transfer-events.ts';
import { type ChainClient, UpstreamRpcError } from '../../adapters/geth/upstream.ts';
import type { Store } from '../../adapters/store/store.ts';
import { type TransactionView, transactionById } from './history-rows.ts';

export interface Receipt {
  hash: string;
  blockNumber: number;
  ok: boolean;
  gasUsed: bigint;
  logs: Log[];
  /** The revert data, if the node stores it. */
  revertReason?: string | undefined;
}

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
      hash = found?.transaction.hash ?? hash;
      const state = found?.transaction.state;
      if (found !== undefined && (state === 'failed' || state === 'replaced')) {
        return { kind: 'ended', transaction: found.transaction };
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

export async function receiptOf(chain: ChainClient, hash: string): Promise<Receipt | undefined> {
  return parseReceipt(await chain.call('eth_getTransactionReceipt', [hash]));
}

/** Never rejects. An entry is undefined if no node has the receipt now. */
export async function fullReceipts(
  chain: ChainClient,
  transactions: readonly { hash: string }[],
): Promise<(Receipt | undefined)[]> {
  const calls = transactions.map(({ hash }) => ({ method: 'eth_getTransactionReceipt', params: [hash] }));
  const responses = await batchWithSplitting(chain, calls).catch(() => []);
  return responses.map((response) => ('error' in response ? undefined : parseReceipt(response.result)));
}

function parseReceipt(result: unknown): Receipt | undefined {
  const found = result as {
    transactionHash: string;
    blockNumber: string;
    status: string;
    gasUsed: string;
    logs: Log[];
    revertReason?: string;
  } | null;
  if (found === null || found.blockNumber === null) return undefined;
  return {
    hash: found.transactionHash,
    blockNumber: Number(found.blockNumber),
    ok: BigInt(found.status) === 1n,
    gasUsed: BigInt(found.gasUsed),
    logs: found.logs,
    revertReason: found.revertReason,
  };
}

/**
 * Finds why a mined transaction reverted, from the receipt or by replaying it on the previous block's state. That state
 * lacks the earlier transactions of the same block, so the replay may succeed and give no reason.
 * @param payload calldata of a private transaction
 */
export async function whyReverted(
  chain: ChainClient,
  hash: string,
  receipt: Receipt,
  payload?: string,
): Promise<Revert> {
  if (receipt.revertReason !== undefined && receipt.revertReason !== '0x') return decodeRevert(receipt.revertReason);
  try {
    const transaction = (await chain.call('eth_getTransactionByHash', [hash])) as Record<string, string> | null;
    if (transaction === null) return { kind: 'silent' };
    if (BigInt(transaction.gas!) === receipt.gasUsed) return { kind: 'out-of-gas' };
    const { from, to, gas, value, input } = transaction;
    const call = { from, ...(to ? { to } : {}), gas, value, data: payload ?? input };
    await chain.call('eth_call', [call, hex(Math.max(receipt.blockNumber - 1, 0))]);
    return { kind: 'silent' };
  } catch (error) {
    // The revert itself is certain, even if no node can give the reason now.
    return (error instanceof UpstreamRpcError ? revertOf(error.upstream) : undefined) ?? { kind: 'silent' };
  }
}
