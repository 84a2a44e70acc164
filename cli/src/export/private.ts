import { rootOfProof } from '@quorum-operator/common/ethereum/trie.ts';
import { blockLines } from './accounts.ts';
import type { BlockLine } from './chain.ts';
import type { ExportFolder } from './folder.ts';
import { RpcFailure, type Source } from './source.ts';

/** A line of `private.jsonl`: what one private transaction is for the organization whose node was asked. */
export interface PrivateLine {
  readonly block: number;
  readonly transaction: string;
  /** By which transaction managers know the payload: in the block in its place. */
  readonly digest: string;
  /** The payload itself; absent where the organization is no party. */
  readonly payload?: string;
  /** A contract that it made, with its code at the head. */
  readonly contract?: { readonly address: string; readonly code: string; readonly storageRoot?: string };
}

/** `private-root.json`: by what a private state proves to be the one of the exported node. */
export interface PrivateRoot {
  readonly block: number;
  /** Null where the organization has no private contract. */
  readonly root: string | null;
}

const isPrivate = (v: string) => v === '0x25' || v === '0x26';

/**
 * `private.jsonl`: payloads in plain text and the code of private contracts, as far as the asked node's organization may read them. No method of a door lists storage,
 * nor the contracts that contracts made: `replay` makes all that of these payloads, and `private-root.json` proves it.
 * @returns how many private transactions there are, and of how many the payload is known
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
      for (const entry of await privateOf(source, line, block)) {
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

async function privateOf(source: Source, { block, receipts }: BlockLine, head: number): Promise<PrivateLine[]> {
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

/** A node without transaction manager has no payloads at all; that of one that is no party is empty. */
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
  const at = `0x${head.toString(16)}`;
  const code = await source.one<string>('eth_getCode', address, at);
  const storageRoot = await source.one<string>('eth_storageRoot', address, at).catch((error: unknown) => {
    if (error instanceof RpcFailure) return undefined;
    throw error;
  });
  return { address, code, ...(storageRoot === undefined ? {} : { storageRoot }) };
}

/** The proof of any private contract begins at the root of the whole private state. */
async function privateRootOf(source: Source, contract: string, head: number): Promise<string> {
  const at = `0x${head.toString(16)}`;
  const { accountProof } = await source.one<{ accountProof: string[] }>('eth_getProof', contract, [], at);
  return rootOfProof(accountProof);
}
