import type {
  StatementEntry,
  StatementFormat,
  StatementHead,
  StatementSummary,
} from '@quorum-operator/common/contracts/statement.ts';
import { splitLines } from '@quorum-operator/common/formats/logs/read-lines.ts';
import { changeOf } from '@quorum-operator/common/formats/statement-rows.ts';

const BATCH_CHARACTERS = 8_192;

/**
 * Converts the lines of `statementJson` to another format, without holding the entries.
 * @throws Error if the body is not a whole statement. The format's end is then not written.
 */
export async function convertStatement(
  body: AsyncIterable<Uint8Array>,
  formatOf: (head: StatementHead) => StatementFormat,
  write: (text: string) => Promise<void>,
): Promise<StatementSummary> {
  let format: StatementFormat | undefined;
  let summary: StatementSummary | undefined;
  let batch = '';
  let total = 0n;
  for await (const bytes of splitLines(body)) {
    const line = bytes.toString();
    if (format === undefined) {
      const { entries: _, ...head } = JSON.parse(`${line}]}`);
      format = formatOf(head);
      batch = format.start;
    } else if (line.startsWith('],')) {
      summary = JSON.parse(`{${line.slice(2)}`);
    } else {
      const entry: StatementEntry = JSON.parse(line.replace(/,$/, ''));
      total += changeOf(entry);
      batch += format.entry(entry);
    }
    if (batch.length < BATCH_CHARACTERS) continue;
    await write(batch);
    batch = '';
  }
  if (format === undefined || summary === undefined) throw new Error('the closing balance is missing');
  if (total !== BigInt(summary.credits) - BigInt(summary.debits)) throw new Error('entries are missing');
  await write(batch + format.end(summary));
  return summary;
}
