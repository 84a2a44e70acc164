import type { MinedTransaction } from '../store/transactions.ts';
import { type ChainClient, isTooMuch, type UpstreamAnswer } from './upstream.ts';

/** Another door takes 100 calls in one request, unless its node says otherwise. */
const ASK_AT_ONCE = 50;

interface Receipt {
  blockNumber: string;
  status?: string;
  gasUsed?: string;
}

type Call = Parameters<ChainClient['batch']>[0][number];

/** In smaller requests when a node takes or answers fewer at once. */
export async function askInParts(chain: ChainClient, calls: Call[]): Promise<UpstreamAnswer[]> {
  try {
    return await chain.batch(calls);
  } catch (error) {
    if (!isTooMuch(error) || calls.length === 1) throw error;
    const half = calls.length >> 1;
    return [...(await askInParts(chain, calls.slice(0, half))), ...(await askInParts(chain, calls.slice(half)))];
  }
}

/** What became of each, undefined where there is no receipt. */
export async function receiptsOf(
  chain: ChainClient,
  transactions: readonly { id: string; hash: string }[],
): Promise<(MinedTransaction | undefined)[]> {
  const calls = transactions.map(({ hash }) => ({ method: 'eth_getTransactionReceipt', params: [hash] }));
  const answers: UpstreamAnswer[] = [];
  for (let at = 0; at < calls.length; at += ASK_AT_ONCE) {
    answers.push(...(await askInParts(chain, calls.slice(at, at + ASK_AT_ONCE))));
  }
  return answers.map((answer, index) => {
    if ('error' in answer) throw new Error(`eth_getTransactionReceipt: ${answer.error.message}`);
    const receipt = answer.result as Receipt | null;
    if (receipt === null) return undefined;
    return {
      id: transactions[index]!.id,
      blockNumber: Number(BigInt(receipt.blockNumber)),
      receiptStatus: receipt.status === '0x0' ? 0 : 1,
      gasUsed: Number(BigInt(receipt.gasUsed ?? '0x0')),
    };
  });
}
