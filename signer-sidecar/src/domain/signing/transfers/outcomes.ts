/**
 * Determines whether mined ERC-20 transfers moved tokens. A token can refuse without reverting, so only its events show
 * the outcome.
 */
import { Transaction } from 'ethers';
import { amountReceived, hasTransferFrom, type Log, transferRecipient } from '../../../adapters/geth/erc20.ts';
import { batchWithSplitting } from '../../../adapters/geth/receipts.ts';
import type { ChainClient } from '../../../adapters/geth/upstream.ts';
import { shortTransactions, type TransactionView } from '../../../adapters/store/transaction-views.ts';
import type { SignerContext } from '../transactions/context.ts';

export const TRANSFER_OUTCOMES = ['moved', 'not_moved', 'reverted', 'unknown'] as const;

export interface TransferOutcome {
  outcome: (typeof TRANSFER_OUTCOMES)[number];
  /** Base units as a decimal string. Absent for a private transfer, whose recipient the signer does not store. */
  received?: string;
}

interface Transfer {
  view: TransactionView;
  token: string;
  recipient: string | undefined;
}

/**
 * @returns outcomes by transaction id, for the mined token transfers among `views`
 * @throws if the database is unavailable
 */
export async function transferOutcomes(
  { store, chain, state }: SignerContext,
  views: readonly TransactionView[],
): Promise<Map<string, TransferOutcome>> {
  const mined = new Map(views.filter((view) => view.state === 'mined').map((view) => [view.id, view]));
  const outcomes = new Map<string, TransferOutcome>();
  /** Successful transfers by the Tessera that has their receipts. The key is undefined for public transfers. */
  const succeeded = new Map<string | undefined, Transfer[]>();
  for (const { id, raw, privateSend } of await shortTransactions(store, [...mined.keys()])) {
    const { to, data } = Transaction.from(raw);
    const recipient = privateSend === undefined ? transferRecipient(data) : undefined;
    if (to === null || (recipient === undefined && !privateSend?.transfer)) continue;
    const view = mined.get(id)!;
    outcomes.set(id, { outcome: view.receipt?.status === 'reverted' ? 'reverted' : 'unknown' });
    if (view.receipt?.status !== 'success') continue;
    const others = succeeded.get(privateSend?.manager) ?? [];
    succeeded.set(privateSend?.manager, [...others, { view, token: to.toLowerCase(), recipient }]);
  }
  for (const [tessera, transfers] of succeeded) {
    if (tessera !== undefined && !state?.tesseras().includes(tessera)) continue;
    const logs = await logsOf(tessera === undefined ? chain : state!.of(tessera), transfers);
    for (const [at, transfer] of transfers.entries()) {
      if (logs[at] !== undefined) outcomes.set(transfer.view.id, outcomeOf(transfer, logs[at]));
    }
  }
  return outcomes;
}

/** Fetches each transfer's logs. An entry is undefined if no node has its receipt now. */
async function logsOf(chain: ChainClient, transfers: readonly Transfer[]): Promise<(Log[] | undefined)[]> {
  const calls = transfers.map(({ view }) => ({ method: 'eth_getTransactionReceipt', params: [view.hash] }));
  const responses = await batchWithSplitting(chain, calls).catch(() => []);
  return responses.map((response) =>
    'error' in response ? undefined : (response.result as { logs: Log[] } | null)?.logs,
  );
}

function outcomeOf({ view, token, recipient }: Transfer, logs: readonly Log[]): TransferOutcome {
  if (!hasTransferFrom(logs, token, view.from)) return { outcome: 'not_moved' };
  if (recipient === undefined) return { outcome: 'moved' };
  return { outcome: 'moved', received: amountReceived(logs, token, recipient).toString() };
}
