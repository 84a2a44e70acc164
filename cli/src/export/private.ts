import { hex } from '@quorum-operator/common/base/hex.ts';
import { rootOfProof } from '@quorum-operator/common/ethereum/trie.ts';
import { blockLines } from './accounts.ts';
import type { BlockLine } from './chain.ts';
import type { ExportFolder } from './folder.ts';
import { RpcFailure, type Source } from './source.ts';

/** A line of `private.jsonl`: one private transaction, as visible to the exported node's organization. */
export interface PrivateLine {
  readonly block: number;
  readonly transaction: string;
  /** Tessera's hash of the payload, which the block contains instead of the payload. */
  readonly digest: string;
  /** Absent if the organization is not a party. */
  readonly payload?: string;
  /** The contract that the transaction created, with its code at the head. */
  readonly contract?: { readonly address: string; readonly code: string; readonly storageRoot?: string };
}

/** Content of `private-root.json`: the exported node's private state root, which a replay must reproduce. */
export interface PrivateRoot {
  readonly block: number;
  /** Null if the organization has no private contract. */
  readonly root: string | null;
}

const isPrivate = (v: string) => v === '0x25' || v === '0x26';

/**
 * Writes `private.jsonl` with the plaintext payloads and private contract code that the node's organization can read.
 * The gateway cannot list storage or contracts created by contracts. `replay` derives both from the payloads and checks
 * them against `private-root.json`.
 * @returns the number of private transactions, and of those with a readable payload
 */
export async function exportPrivate(
  source: Source,
  folder: ExportFolder,
  block: number,
): Promise<{ found: number; readable: number }> {
  const counts = { found: 0, readable: 0 };
  let contract: string | undefined;
  const lines = async function* (): AsyncIterable<string> {
    for await (const line of blockLines(folder)) {
      for (const entry of await readPrivateTransactions(source, line, block)) {
        counts.found += 1;
        if (entry.payload !== undefined) counts.readable += 1;
        if (entry.contract && entry.contract.code !== '0x') contract = entry.contract.address;
        yield `${JSON.stringify(entry)}\n`;
      }
    }
  };
  await folder.write('private.jsonl', lines());
  const root = contract === undefined ? null : await privateRootOf(source, contract, block);
  await folder.write('private-root.json', [`${JSON.stringify({ block, root } satisfies PrivateRoot)}\n`]);
  return counts;
}

async function readPrivateTransactions(
  source: Source,
  { block, receipts }: BlockLine,
  head: number,
): Promise<PrivateLine[]> {
  const lines: PrivateLine[] = [];
  for (const [index, { hash, v, input }] of block.transactions.entries()) {
    if (!isPrivate(v)) continue;
    const digest = String(input);
    const payload = await payloadOf(source, digest);
    const { contractAddress } = receipts[index] as { contractAddress?: string | null };
    const contract =
      payload !== undefined && contractAddress ? await contractOf(source, contractAddress, head) : undefined;
    lines.push({
      block: Number(block.number),
      transaction: hash,
      digest,
      ...(payload === undefined ? {} : { payload }),
      ...(contract ? { contract } : {}),
    });
  }
  return lines;
}

/** Returns undefined if the node has no Tessera or is not a party. */
async function payloadOf(source: Source, digest: string): Promise<string | undefined> {
  try {
    const payload = await source.one<string>('eth_getQuorumPayload', digest);
    return payload === '0x' ? undefined : payload;
  } catch (error) {
    if (error instanceof RpcFailure && /not enabled|not in use/i.test(error.message)) return undefined;
    throw error;
  }
}

async function contractOf(source: Source, address: string, head: number): Promise<PrivateLine['contract']> {
  const at = hex(head);
  const code = await source.one<string>('eth_getCode', address, at);
  const storageRoot = await source.one<string>('eth_storageRoot', address, at).catch((error: unknown) => {
    if (error instanceof RpcFailure) return undefined;
    throw error;
  });
  return { address, code, ...(storageRoot === undefined ? {} : { storageRoot }) };
}

/** The proof of any private contract starts at the private state root. */
async function privateRootOf(source: Source, contract: string, head: number): Promise<string> {
  const at = hex(head);
  const { accountProof } = await source.one<{ accountProof: string[] }>('eth_getProof', contract, [], at);
  return rootOfProof(accountProof);
}
