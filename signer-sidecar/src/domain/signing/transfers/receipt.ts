/** Waits for a transaction's end, and finds out why one reverted. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from '../../../adapters/geth/erc20.ts';
import { type ChainClient, UpstreamRpcError } from '../../../adapters/geth/upstream.ts';
import type { Store } from '../../../adapters/store/store.ts';
import { type TransactionView, transactionById } from '../../../adapters/store/transaction-views.ts';
import { decodeRevert, type Revert, revertOf } from './revert.ts';

export interface Receipt {
  blockNumber: number;
  ok: boolean;
  gasUsed: bigint;
  logs: Log[];
  /** What the call returned, where the node keeps that. */
  revertReason?: string | undefined;
}

export type Ending =
  | { kind: 'mined'; receipt: Receipt }
  /** Given up, or another transaction has its nonce. */
  | { kind: 'ended'; transaction: TransactionView }
  | { kind: 'pending' };

const LOOK_MS = 250;
/** The database is looked at less often: that a transaction will never be mined is rare. */
const LOOKS_A_ROW = 8;

/** @param deadline milliseconds, of performance.now() */
export async function waitForEnd(
  { chain, store }: { chain: ChainClient; store: Store },
  { id, hash }: { id: string; hash: string },
  deadline: number,
  stopWaiting?: AbortSignal,
): Promise<Ending> {
  for (let look = 0; ; look += 1) {
    // a node that is away for now, or hangs: nobody waits for it longer than he said
    const receipt = await before(deadline, receiptOf(chain, hash)).catch(() => undefined);
    if (receipt !== undefined) return { kind: 'mined', receipt };
    if (look % LOOKS_A_ROW === LOOKS_A_ROW - 1) {
      const found = await before(deadline, transactionById(store, id)).catch(() => undefined);
      const state = found?.transaction.state;
      if (found !== undefined && (state === 'failed' || state === 'replaced')) {
        return { kind: 'ended', transaction: found.transaction };
      }
    }
    const left = deadline - performance.now();
    if (left <= 0 || stopWaiting?.aborted) return { kind: 'pending' };
    await sleep(Math.min(LOOK_MS, left));
  }
}

/** @param deadline milliseconds, of performance.now(); at least one look is given a moment */
async function before<T>(deadline: number, work: Promise<T>): Promise<T> {
  const given = new AbortController();
  const ms = Math.max(deadline - performance.now(), LOOK_MS);
  const late = sleep(ms, undefined, { signal: given.signal }).then(() =>
    Promise.reject(new Error('the receipt request timed out')),
  );
  try {
    return await Promise.race([work, late]);
  } finally {
    late.catch(() => undefined);
    given.abort();
  }
}

/** Undefined while there is none. */
export async function receiptOf(chain: ChainClient, hash: string): Promise<Receipt | undefined> {
  const found = (await chain.call('eth_getTransactionReceipt', [hash])) as {
    blockNumber: string;
    status: string;
    gasUsed: string;
    logs: Log[];
    revertReason?: string;
  } | null;
  if (found === null || found.blockNumber === null) return undefined;
  return {
    blockNumber: Number(found.blockNumber),
    ok: BigInt(found.status) === 1n,
    gasUsed: BigInt(found.gasUsed),
    logs: found.logs,
    revertReason: found.revertReason,
  };
}

/**
 * Why a mined transaction reverted: as the node keeps it, or by running it again on the state before its block. What stood before
 * it in the block is missing from that state, so it may not revert there; then nothing is known.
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
    await chain.call('eth_call', [call, `0x${Math.max(receipt.blockNumber - 1, 0).toString(16)}`]);
    return { kind: 'silent' };
  } catch (error) {
    // that it reverted is known, whether a node can say now why or not
    return (error instanceof UpstreamRpcError ? revertOf(error.upstream) : undefined) ?? { kind: 'silent' };
  }
}
