import { randomUUID } from 'node:crypto';
import { lstat, open, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { cleanUpOnSignal } from '../base/cleanup.ts';
import { count } from '../base/table.ts';
import { type GatewayClient, GatewayError } from '../gateway/client.ts';
import { checkpointOf, readCheckpoint, readLines } from './verify.ts';

export interface ExportArguments {
  readonly file: string;
  /** File with the checkpoint after which the export begins. */
  readonly since?: string | undefined;
  /** Whether to include the entries after the last checkpoint. */
  readonly tail: boolean;
}

export interface ExportSummary {
  file: string;
  entries: number;
  checkpoints: number;
  /** Number of entries after the last checkpoint. */
  uncovered: number;
}

/**
 * Downloads the audit log into a hidden file, and renames that file when it is complete. An export that is cut off
 * between two lines would pass `audit verify`.
 */
export async function exportAuditFile(
  gateway: GatewayClient,
  { file, since, tail }: ExportArguments,
): Promise<ExportSummary> {
  await refuseExisting(file);
  const after = since === undefined ? 0 : (await readCheckpoint(since)).checkpoint.number;
  const partial = join(dirname(file), `.${basename(file)}.${randomUUID()}.partial`);
  const remove = () => rm(partial, { force: true });
  const unregister = cleanUpOnSignal({ run: remove, handedOver: () => false });
  try {
    await download(gateway, `/v1/audit?after=${after}&tail=${tail}`, partial).catch((cause: Error) => {
      if (cause instanceof GatewayError) throw cause;
      throw new Error(`the export failed, and ${file} was not written: ${cause.message}`, { cause });
    });
    const summary = { file, ...(await countLines(partial)) };
    if (summary.checkpoints === 0 && since === undefined) {
      throw new Error(
        `the audit log has no checkpoint yet, so ${file} was not written. A checkpoint follows a new entry within a minute`,
      );
    }
    await rename(partial, file);
    return summary;
  } finally {
    await remove();
    unregister();
  }
}

/** An earlier export is evidence. An empty file, such as one from mktemp, may be replaced. */
async function refuseExisting(file: string): Promise<void> {
  if (file === '-') throw new Error('audit export needs a file, because a failure would truncate standard output');
  const found = await lstat(file).catch(() => undefined);
  if (found !== undefined && !(found.isFile() && found.size === 0))
    throw new Error(`${file} exists. Specify a new file`);
}

async function download(gateway: GatewayClient, path: string, file: string): Promise<void> {
  const handle = await open(file, 'wx', 0o600);
  try {
    await writeFile(handle, await gateway.download(path));
    await handle.sync();
  } finally {
    await handle.close();
  }
}

async function countLines(file: string): Promise<Omit<ExportSummary, 'file'>> {
  const counts = { entries: 0, checkpoints: 0, uncovered: 0 };
  for await (const line of readLines(file)) {
    if (checkpointOf(line) === undefined) {
      counts.entries += 1;
      counts.uncovered += 1;
    } else {
      counts.checkpoints += 1;
      counts.uncovered = 0;
    }
  }
  return counts;
}

export function renderExport({ file, entries, checkpoints, uncovered }: ExportSummary): string {
  const tail = uncovered === 0 ? '' : `Entries after the last checkpoint: ${uncovered}.\n`;
  return `Wrote ${count(entries, 'entry', 'entries')} and ${count(checkpoints, 'checkpoint')} to ${file}.\n${tail}`;
}
