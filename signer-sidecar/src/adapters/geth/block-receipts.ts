/**
 * Reads all receipts of a block in one GraphQL request (ADR 0039). GoQuorum has no `eth_getBlockReceipts`, and decodes
 * the whole block for each `eth_getTransactionReceipt` (ReadTransaction in core/rawdb): seconds of CPU for a full
 * block.
 */
import { hex } from '@quorum-operator/common/base/hex.ts';
import { z } from 'zod';
import type { RpcReceipt } from './rpc-types.ts';

/** Minimum number of receipts needed from a block for a whole-block read to be cheaper than single calls. */
export const MIN_RECEIPTS_PER_BLOCK = 32;

const QUERY =
  'query($hash: Bytes32) { block(hash: $hash) { transactions { hash status gasUsed createdContract { address } } } }';

/** GraphQL's Long is a number in GoQuorum 24.4.1, and hex in other versions of geth. */
const long = z.union([z.int().min(0), z.string().regex(/^0x[0-9a-f]+$/)]).transform((value) => hex(BigInt(value)));
const transaction = z.object({
  hash: z.string(),
  status: long,
  gasUsed: long,
  createdContract: z.object({ address: z.string() }).nullable(),
});
const responseSchema = z.object({
  errors: z.never().optional(),
  data: z.object({ block: z.object({ transactions: z.array(transaction) }) }),
});

/**
 * @param receipt the JSON-RPC receipt of one transaction. It identifies the block, and the GraphQL result must match
 * it.
 * @param graphql posts a request to the node's GraphQL endpoint
 * @returns the receipts in block order, or undefined if they must be fetched one by one
 */
export async function readBlockReceipts(
  receipt: Partial<RpcReceipt> | null,
  graphql: (request: object) => Promise<unknown>,
): Promise<RpcReceipt[] | undefined> {
  // Before Byzantium a receipt has no status, and GraphQL reports every transaction as failed.
  if (receipt?.status === undefined) return undefined;
  const { blockHash, blockNumber, transactionHash, status, gasUsed } = receipt as RpcReceipt;
  const receipts = await queryReceipts(blockHash, blockNumber, graphql);
  const same = receipts?.find((one) => one.transactionHash === transactionHash);
  return same?.status === status && same?.gasUsed === gasUsed ? receipts : undefined;
}

/** GoQuorum's resolvers share the block without a lock, so a request may fail. */
const ATTEMPTS = 3;

/**
 * Reads the receipts of a block beyond `--txlookuplimit`. JSON-RPC finds receipts only through the transaction index.
 * @param byzantiumBlock returns that field of the chain's configuration
 * @returns the receipts in block order, or undefined if they cannot be read
 */
export async function readUnindexedReceipts(
  block: { hash: string; number: string },
  graphql: (request: object) => Promise<unknown>,
  byzantiumBlock: () => Promise<number | undefined>,
): Promise<RpcReceipt[] | undefined> {
  let receipts: RpcReceipt[] | undefined;
  for (let attempt = 0; receipts === undefined && attempt < ATTEMPTS; attempt += 1)
    receipts = await queryReceipts(block.hash, block.number, graphql);
  if (receipts === undefined || receipts.some(({ status }) => status === '0x1')) return receipts;
  // Before Byzantium, GraphQL reports every transaction as failed.
  return Number(block.number) >= ((await byzantiumBlock()) ?? Number.POSITIVE_INFINITY) ? receipts : undefined;
}

async function queryReceipts(
  blockHash: string,
  blockNumber: string,
  graphql: (request: object) => Promise<unknown>,
): Promise<RpcReceipt[] | undefined> {
  const { data } = responseSchema.safeParse(await graphql({ query: QUERY, variables: { hash: blockHash } }));
  return data?.data.block.transactions.map((one) => ({
    blockHash,
    blockNumber,
    transactionHash: one.hash,
    status: one.status,
    gasUsed: one.gasUsed,
    contractAddress: one.createdContract?.address ?? null,
  }));
}
