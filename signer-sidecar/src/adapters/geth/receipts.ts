import { MIN_RECEIPTS_PER_BLOCK } from './block-receipts.ts';
import { batchOf, type ChainClient, orThrow, type ReadOptions, WITHOUT_LOGS } from './chain.ts';
import type { Log, RpcReceipt } from './rpc-types.ts';

/** Another gateway accepts 100 calls per batch, unless its node is configured differently. */
const BATCH_SIZE = 50;

export interface MinedTransaction {
  id: string;
  /** Becomes the row's hash. It differs if the same call was mined at another gas price. */
  hash: string;
  blockNumber: number;
  /** 1 success, 0 reverted. */
  receiptStatus: 0 | 1;
  gasUsed: number;
}

export interface Receipt {
  hash: string;
  blockNumber: number;
  ok: boolean;
  gasUsed: bigint;
  logs: Log[];
  /** The revert data, if the node stores it. */
  revertReason?: string | undefined;
}

export function getReceipts(
  chain: ChainClient,
  hashes: readonly string[],
  options: ReadOptions = WITHOUT_LOGS,
): Promise<(RpcReceipt | null | Error)[]> {
  const params = hashes.map((hash) => [hash]);
  return batchOf(chain, 'eth_getTransactionReceipt', params, options);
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
    for (const [index, receipt] of (await getReceipts(chain, part)).map(orThrow).entries()) {
      if (receipt !== null) receipts.set(part[index]!, receipt);
    }
  }
  return transactions.map(({ id, hash }) => {
    const receipt = receipts.get(hash);
    return receipt && { ...minedOf(hash, receipt), id };
  });
}

export function minedOf(hash: string, { blockNumber, status, gasUsed }: RpcReceipt): Omit<MinedTransaction, 'id'> {
  return {
    hash,
    blockNumber: Number(BigInt(blockNumber)),
    receiptStatus: status === '0x0' ? 0 : 1,
    gasUsed: Number(BigInt(gasUsed ?? '0x0')),
  };
}

/**
 * Reads whole blocks while they contain many of the hashes. The first block may contain few, because an earlier call
 * can have settled the rest.
 */
async function byBlock(chain: ChainClient, hashes: readonly string[]): Promise<Map<string, RpcReceipt>> {
  const receipts = new Map<string, RpcReceipt>();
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

/** Returns the node's own result, for a user's parameters. */
export function rawReceipt(chain: ChainClient, params: unknown[]): Promise<unknown> {
  return chain.call('eth_getTransactionReceipt', params);
}

export async function receiptOf(chain: ChainClient, hash: string): Promise<Receipt | undefined> {
  return parseReceipt(await rawReceipt(chain, [hash]));
}

/** Never rejects. An entry is undefined if no node has the receipt now. */
export async function fullReceipts(
  chain: ChainClient,
  transactions: readonly { hash: string }[],
): Promise<(Receipt | undefined)[]> {
  const hashes = transactions.map(({ hash }) => hash);
  const receipts = await getReceipts(chain, hashes, {}).catch(() => []);
  return receipts.map((receipt) => (receipt instanceof Error ? undefined : parseReceipt(receipt)));
}

function parseReceipt(result: unknown): Receipt | undefined {
  const found = result as (Required<RpcReceipt> & Pick<Receipt, 'logs' | 'revertReason'>) | null;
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
