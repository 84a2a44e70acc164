/**
 * Exports the audit log as lines of canonical JSON (NDJSON). Each checkpoint follows the entries that it newly covers,
 * sorted by writer and sequence. An export can therefore resume after a checkpoint number, and the files can be
 * concatenated.
 */

import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import { byWriter, type Checkpoint, type ExportLine, type Head } from '@quorum-operator/common/formats/audit/chain.ts';
import type { Queries } from '../../adapters/store/store.ts';

export interface ExportOptions {
  /** Number of the last checkpoint that the reader already has. 0 exports from the beginning. */
  after?: number;
  limit?: number;
  /** Whether to append the entries after the last checkpoint. Such a file cannot be concatenated with the next. */
  tail?: boolean;
  /** Rows per query. Defaults to 200, because an entry with a call's arguments can have 100 KB. */
  rowsAtOnce?: number;
  /** Called for each head of a checkpoint. If it resolves to true, the chain's entries up to that head are left out. */
  skip?: (head: Head) => Promise<boolean>;
}

export class UnknownCheckpointError extends Error {
  override name = 'UnknownCheckpointError';
}

/**
 * @param write receives each line, including its newline, and is awaited
 * @returns the last checkpoint written (the `after` of the next call), and whether it is the latest one
 * @throws UnknownCheckpointError before anything is written
 */
export async function exportAudit(
  store: Queries,
  write: (line: string) => unknown,
  { after = 0, limit = Number.MAX_SAFE_INTEGER, tail = false, rowsAtOnce = 200, skip }: ExportOptions = {},
): Promise<{ next: number; complete: boolean }> {
  let covered = await headsAt(store, after);
  const line = async (value: ExportLine) => write(`${canonicalJson(value)}\n`);
  const entries = (writer: string, from: number, to: number) =>
    writeEntries(store, { writer, from, to, rowsAtOnce }, line);
  let next = after;
  for (let count = 0; count < limit; count += 1) {
    const signed = await readCheckpoint(store, next + 1);
    if (signed === undefined) {
      if (tail) await writeTail(store, covered, entries);
      return { next, complete: true };
    }
    for (const head of signed.checkpoint.heads) {
      if (await skip?.(head)) continue;
      await entries(head.writer, covered.get(head.writer) ?? 0, head.sequence);
    }
    await line(signed);
    covered = sequences(signed.checkpoint.heads);
    next += 1;
  }
  return { next, complete: (await readCheckpoint(store, next + 1)) === undefined };
}

async function headsAt(store: Queries, number: number): Promise<Map<string, number>> {
  if (number === 0) return new Map();
  const signed = await readCheckpoint(store, number);
  if (signed === undefined) throw new UnknownCheckpointError(`checkpoint ${number} does not exist`);
  return sequences(signed.checkpoint.heads);
}

function sequences(heads: Head[]): Map<string, number> {
  return new Map(heads.map(({ writer, sequence }) => [writer, sequence]));
}

async function readCheckpoint(store: Queries, number: number) {
  const [row] = await store.query<{ checkpoint: string; hash: string; signature: string }>(
    'SELECT checkpoint, hash, signature FROM audit_checkpoints WHERE number = $1',
    [number],
  );
  if (row === undefined) return undefined;
  const { hash, signature } = row;
  return { checkpoint: JSON.parse(row.checkpoint) as Checkpoint, hash, signature };
}

async function writeTail(
  store: Queries,
  covered: Map<string, number>,
  entries: (writer: string, from: number, to: number) => Promise<void>,
): Promise<void> {
  const rows = await store.query<{ writer: string; sequence: string | number }>(
    'SELECT writer, sequence FROM audit_heads',
  );
  for (const { writer, sequence } of rows.sort(byWriter)) {
    await entries(writer, covered.get(writer) ?? 0, Number(sequence));
  }
}

interface Row {
  format: number;
  writer: string;
  sequence: string | number;
  previous: string;
  hash: string;
  entry: string;
}

/** Writes one writer's entries in the range (`from`, `to`]. Missing rows are skipped without an error. */
async function writeEntries(
  store: Queries,
  { writer, from, to, rowsAtOnce }: { writer: string; from: number; to: number; rowsAtOnce: number },
  line: (value: ExportLine) => Promise<unknown>,
): Promise<void> {
  for (let at = from; at < to; ) {
    const rows = await store.query<Row>(
      `SELECT format, writer, sequence, previous, hash, entry FROM audit
       WHERE writer = $1 AND sequence > $2 AND sequence <= $3 ORDER BY sequence LIMIT ${rowsAtOnce}`,
      [writer, at, to],
    );
    for (const row of rows) await line(toLine(row));
    if (rows.length < rowsAtOnce) return;
    at = Number(rows.at(-1)!.sequence);
  }
}

function toLine({ format, writer, sequence, previous, hash, entry }: Row): ExportLine {
  if (format === 1) return { entry, hash, previous, sequence: Number(sequence), writer };
  return { entry: JSON.parse(entry), hash };
}
