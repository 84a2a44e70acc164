/** Lists the transactions that the database lacks. It reads only blocks, so the node needs no old state. */
import { payeeNameField } from '@quorum-operator/common/contracts/payee-fields.ts';
import { z } from 'zod';
import { type ChainClient, getBlockNumber, getBlocks, getNonce, oneNode } from '../../adapters/geth/chain.ts';
import { tokenCall } from '../../adapters/geth/erc20.ts';
import type { RpcTransaction } from '../../adapters/geth/rpc-types.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { knownHashes, type MissingNonces, readMissing } from './missing-rows.ts';

const BLOCKS_AT_ONCE = 20;
/** A page ends at the first of these limits. */
const PAGE = { blocks: 2_000, transactions: 500, ms: 5_000 };

const missingTransaction = z.strictObject({
  hash: z.string(),
  from: z.string().meta({ description: 'The key of the account that signed.' }),
  nonce: z.int(),
  block: z.int(),
  to: z.string().optional().meta({ description: 'Absent for a contract creation.' }),
  token: z.string().optional().meta({ description: 'Set for a public token transfer or mint.' }),
  recipientName: payeeNameField,
  operation: z.literal('mint').optional(),
  recipient: z.string().optional().meta({ description: 'Set for a public transfer or mint.' }),
  amount: z.string().optional().meta({ description: 'In base units. The transaction may have reverted.' }),
});

export const missingPage = z
  .strictObject({
    count: z.int().meta({ description: 'Number of missing transactions on all pages, including pending ones.' }),
    pending: z.int().meta({ description: 'Number of missing transactions that are in no block, and so not listed.' }),
    transactions: z.array(missingTransaction).meta({ description: 'Newest first. May be empty on any page.' }),
    next: z.int().optional().meta({ description: 'The value of `block` for the next page. Absent on the last page.' }),
  })
  .meta({ id: 'MissingTransactions' });

/**
 * Reads blocks backwards until it has passed the first missing nonce of each key.
 * @param addresses the keys of one account
 * @param from the newest block to read
 */
export async function listMissing(
  queries: Queries,
  chain: ChainClient,
  addresses: readonly string[],
  from: number | undefined,
  page: typeof PAGE = PAGE,
): Promise<z.output<typeof missingPage>> {
  const node = oneNode(chain);
  const ranges = await readMissing(queries, addresses);
  const open = new Map<string, MissingNonces>();
  let [count, pending] = [0, 0];
  for (const range of ranges) {
    const mined = await getNonce(node, range.address);
    count += range.count;
    pending += Math.min(Math.max(range.next - mined, 0), range.count);
    if (mined > range.first) open.set(range.address, range);
  }
  const head = await getBlockNumber(node);
  let block = Math.min(from ?? head, head, Math.max(0, ...ranges.map((range) => range.block ?? head)));
  const [lowest, deadline] = [Math.max(0, block - page.blocks), performance.now() + page.ms];
  const found: RpcTransaction[] = [];
  while (open.size > 0 && block > lowest && found.length < page.transactions && performance.now() < deadline) {
    const numbers = Array.from({ length: Math.min(BLOCKS_AT_ONCE, block - lowest) }, (_, index) => block - index);
    for (const transaction of (await getBlocks(node, numbers)).flatMap(({ transactions }) =>
      transactions.toReversed(),
    )) {
      const [range, nonce] = [open.get(transaction.from.toLowerCase()), Number(transaction.nonce)];
      if (range === undefined) continue;
      if (nonce >= range.first && nonce < range.next) found.push(transaction);
      if (nonce <= range.first) open.delete(range.address);
    }
    block -= numbers.length;
  }
  const known = await knownHashes(
    queries,
    found.map(({ hash }) => hash),
  );
  const transactions = found.filter(({ hash }) => !known.has(hash)).map(describe);
  return { count, pending, transactions, ...(open.size > 0 && block > 0 && { next: block }) };
}

/** The input of a private transaction is only the hash of its payload. */
function describe({ hash, from, to, nonce, blockNumber, value, input }: RpcTransaction) {
  const transaction = { hash, from: from.toLowerCase(), nonce: Number(nonce), block: Number(blockNumber) };
  if (to === null) return transaction;
  const call = tokenCall(input);
  const sent = { ...transaction, to: to.toLowerCase() };
  if (call !== undefined) return { ...sent, ...call, token: sent.to, amount: String(call.amount) };
  return BigInt(value) > 0n ? { ...sent, recipient: sent.to, amount: String(BigInt(value)) } : sent;
}
