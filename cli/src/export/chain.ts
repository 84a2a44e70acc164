import { hex } from '@quorum-operator/common/base/hex.ts';
import { blockRlp, type RpcBlock } from '@quorum-operator/common/ethereum/block-rlp.ts';
import type { ExportFolder } from './folder.ts';
import type { Source } from './source.ts';

/** Blocks per batch. */
const STEP = 25;

/** A line of `blocks-*.jsonl`. */
export interface BlockLine {
  /** Result of `eth_getBlockByNumber`, with transactions. */
  readonly block: RpcBlock;
  /** Results of `eth_getTransactionReceipt`, in transaction order. */
  readonly receipts: readonly unknown[];
}

const padded = (number: number) => String(number).padStart(10, '0');
const nameOf = (from: number, to: number) => `blocks-${padded(from)}-${padded(to)}`;

/**
 * Exports blocks 1 to `to` with receipts, `perFile` blocks per file: `.rlp` for `geth import`, and `.jsonl`. Existing
 * files are kept, so a later run resumes or extends the export.
 * @throws Error when a block's hash or parent hash does not match
 */
export async function exportChain(
  source: Source,
  folder: ExportFolder,
  options: { readonly to: number; readonly perFile: number; readonly log: (message: string) => void },
): Promise<void> {
  const { to, perFile, log } = options;
  let { number, hash } = await resumePoint(source, folder);
  while (number < to) {
    // Files end at multiples of `perFile`, so a later export replaces at most the last file.
    const from = number + 1;
    const last = Math.min(to, Math.ceil(from / perFile) * perFile);
    const name = nameOf(from, last);
    const range = { from, to: last };
    let tip = hash;
    const lines: string[] = [];
    const write = async function* (): AsyncIterable<Uint8Array> {
      for (let start = from; start <= last; start += STEP) {
        for (const line of await fetchBlocks(source, start, Math.min(last, start + STEP - 1))) {
          if (line.block.parentHash !== tip)
            throw new Error(
              `block ${Number(line.block.number)} is not a child of ${tip}. The node and the export are on different chains`,
            );
          tip = line.block.hash;
          lines.push(`${JSON.stringify(line)}\n`);
          yield Buffer.from(blockRlp(line.block).slice(2), 'hex');
        }
      }
    };
    const manifestFields = () => ({ ...range, lastHash: tip });
    await folder.write(`${name}.rlp`, write(), manifestFields);
    await folder.write(`${name}.jsonl`, lines, manifestFields);
    await removeOrphanedFiles(folder, from, last);
    [number, hash] = [last, tip];
    await folder.setHead({ number, hash });
    log(`Exported ${number} of ${to} blocks`);
  }
}

/** Returns the last exported block, after checking that the node is on the same chain. */
async function resumePoint(source: Source, folder: ExportFolder): Promise<{ number: number; hash: string }> {
  const complete = folder.files.filter(
    ({ name, from, to }) => name.endsWith('.jsonl') && from !== undefined && has(folder, `${nameOf(from, to!)}.rlp`),
  );
  const last = complete.sort((a, b) => a.to! - b.to!).at(-1);
  const number = last?.to ?? 0;
  const block = await source.one<RpcBlock | null>('eth_getBlockByNumber', hex(number), false);
  if (!block)
    throw new Error(
      `the export contains block ${number}, but the node does not. The node is still syncing or is on a different chain`,
    );
  if (last && block.hash !== last.lastHash)
    throw new Error(
      `block ${number} is ${block.hash} on the node and ${last.lastHash} in the export. The node and the export are on different chains`,
    );
  return { number, hash: block.hash };
}

const has = (folder: ExportFolder, name: string) => folder.files.some((file) => file.name === name);

/** Removes the file left by a run that was killed between writing the two files of a range. */
async function removeOrphanedFiles(folder: ExportFolder, from: number, to: number): Promise<void> {
  const stale = folder.files.filter((file) => file.from === from && file.to !== to);
  for (const { name } of stale) await folder.remove(name);
}

async function fetchBlocks(source: Source, from: number, to: number): Promise<BlockLine[]> {
  const numbers = Array.from({ length: to - from + 1 }, (_, index) => from + index);
  const blocks = await source.all<RpcBlock | null>(
    numbers.map((number) => ({ method: 'eth_getBlockByNumber', params: [hex(number), true] })),
  );
  const calls = blocks.flatMap((block, index) => {
    if (!block) throw new Error(`the node no longer has block ${from + index}`);
    return block.transactions.map(({ hash }) => ({ method: 'eth_getTransactionReceipt', params: [hash] }));
  });
  const receipts = await source.all<unknown>(calls);
  let next = 0;
  return blocks.map((block) => {
    const own = receipts.slice(next, next + block!.transactions.length);
    next += own.length;
    if (own.some((receipt) => receipt === null))
      throw new Error(`the node returned no receipt for a transaction in block ${Number(block!.number)}`);
    return { block: block!, receipts: own };
  });
}
