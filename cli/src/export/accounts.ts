import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { BlockLine } from './chain.ts';
import type { ExportFolder } from './folder.ts';
import type { Source } from './source.ts';

/** Reads the exported blocks in order, skipping files that end before block `from`. */
export async function* blockLines(folder: ExportFolder, from = 0): AsyncIterable<BlockLine> {
  const files = folder.files
    .filter(({ name, to }) => name.endsWith('.jsonl') && name.startsWith('blocks-') && to! >= from)
    .sort((a, b) => a.from! - b.from!);
  for (const { name } of files) {
    for await (const line of createInterface({ input: createReadStream(join(folder.path, name)) })) {
      if (line !== '') yield parseLine(line, join(folder.path, name));
    }
  }
}

function parseLine(line: string, file: string): BlockLine {
  try {
    return JSON.parse(line) as BlockLine;
  } catch (cause) {
    throw new Error(`${file} is damaged. Run kubectl quorum export verify to list all damaged files`, { cause });
  }
}

interface Receipt {
  readonly contractAddress?: string | null;
  readonly logs?: readonly { readonly address: string }[];
}

async function addresses(folder: ExportFolder, alloc: readonly string[]): Promise<string[]> {
  const found = new Set(alloc.map((address) => `0x${address.replace(/^0x/, '')}`.toLowerCase()));
  const add = (value: unknown) => {
    if (typeof value === 'string' && /^0x[0-9a-fA-F]{40}$/.test(value)) found.add(value.toLowerCase());
  };
  for await (const { block, receipts } of blockLines(folder)) {
    add(block.miner);
    for (const { from, to } of block.transactions) [from, to].forEach(add);
    for (const { contractAddress, logs = [] } of receipts as Receipt[]) {
      add(contractAddress);
      for (const { address } of logs) add(address);
    }
  }
  return [...found].sort();
}

/** Accounts per batch. Each account takes two calls. */
const STEP = 25;

interface Proof {
  readonly balance: string;
  readonly nonce: string;
  readonly codeHash: string;
  readonly storageHash: string;
}

const NO_CODE = '0xc5d2460186f7233c927e7db2dcc703c0e500b653ca82273b7bfad8045d85a470';

/**
 * Writes `accounts.jsonl` with each account's balance, nonce, code and storage hash at the head. Contracts that were
 * created by contracts and emitted no log appear in no block. Only `replay` writes those, and the storage.
 */
export async function exportAccounts(
  source: Source,
  folder: ExportFolder,
  { block, alloc }: { readonly block: number; readonly alloc: readonly string[] },
): Promise<number> {
  const list = await addresses(folder, alloc);
  const at = hex(block);
  const lines = async function* (): AsyncIterable<string> {
    for (let start = 0; start < list.length; start += STEP) {
      const some = list.slice(start, start + STEP);
      const proofs = await source.all<Proof>(
        some.map((address) => ({ method: 'eth_getProof', params: [address, [], at] })),
      );
      const codes = await source.all<string>(some.map((address) => ({ method: 'eth_getCode', params: [address, at] })));
      for (const [index, address] of some.entries()) {
        const { balance, nonce, codeHash, storageHash } = proofs[index]!;
        const contract = codeHash !== NO_CODE && !/^0x0*$/.test(codeHash);
        const account = { address, balance, nonce, ...(contract ? { codeHash, storageHash, code: codes[index] } : {}) };
        yield `${JSON.stringify(account)}\n`;
      }
    }
  };
  await folder.write('accounts.jsonl', lines());
  return list.length;
}
