import type { MinedTransaction } from '../../features/transactions/rows.ts';
import { MIN_RECEIPTS_PER_BLOCK } from './block-receipts.ts';
import { type ChainClient, isBatchTooLarge, type UpstreamResponse } from './upstream.ts';

/** Another gateway accepts 100 calls per batch, unless its node is configured differently. */
const BATCH_SIZE = 50;

interface Receipt {
  blockNumber: string;
  status?: string;
  gasUsed?: string;
}

type Call = Parameters<ChainClient['batch']>[0][number];

export async function batchWithSplitting(chain: ChainClient, calls: Call[]): Promise<UpstreamResponse[]> {
  try {
    return await chain.batch(calls);
  } catch (error) {
    if (!isBatchTooLarge(error) || calls.length === 1) throw error;
    const half = calls.length >> 1;
    return [
      ...(await batchWithSplitting(chain, calls.slice(0, half))),
      ...(await batchWithSplitting(chain, calls.slice(half))),
    ];
  }
}

/** Fetches each transaction's outcome, or undefined if it has no receipt. Cheapest with transactions in nonce order. */
export async function receiptsOf(
  chain: ChainClient,
  transactions: readonly { id: string; hash: string }[],
): Promise<(MinedTransaction | undefined)[]> {
  const hashes = transactions.map(({ hash }) => hash);
  const receipts = await byBlock(chain, hashes);
  const rest = hashes.filter((hash) => !receipts.has(hash));
  for (let at = 0; at < rest.length; at += BATCH_SIZE) {
    const part = rest.slice(at, at + BATCH_SIZE);
    const calls = part.map((hash) => ({ method: 'eth_getTransactionReceipt', params: [hash] }));
    for (const [index, response] of (await batchWithSplitting(chain, calls)).entries()) {
      if ('error' in response) throw new Error(`eth_getTransactionReceipt: ${response.error.message}`);
      if (response.result !== null) receipts.set(part[index]!, response.result as Receipt);
    }
  }
  return transactions.map(({ id, hash }) => {
    const receipt = receipts.get(hash);
    if (receipt === undefined) return undefined;
    return {
      id,
      hash,
      blockNumber: Number(BigInt(receipt.blockNumber)),
      receiptStatus: receipt.status === '0x0' ? 0 : 1,
      gasUsed: Number(BigInt(receipt.gasUsed ?? '0x0')),
    };
  });
}

/**
 * Reads whole blocks while they contain many of the hashes. The first block may contain few, because an earlier call
 * can have settled the rest.
 */
async function byBlock(chain: ChainClient, hashes: readonly string[]): Promise<Map<string, Receipt>> {
  const receipts = new Map<string, Receipt>();
  const open = new Set(hashes);
  for (let sparse = 0; open.size >= MIN_RECEIPTS_PER_BLOCK && sparse < 2; ) {
    const [next] = open;
    const block = await chain.blockReceipts?.(next!);
    if (block === undefined) break;
    const matching = block.filter(({ transactionHash }) => open.delete(transactionHash));
    for (const receipt of matching) receipts.set(receipt.transactionHash, receipt);
    sparse = matching.length < MIN_RECEIPTS_PER_BLOCK ? sparse + 1 : 0;
  }
  return receipts;
}
