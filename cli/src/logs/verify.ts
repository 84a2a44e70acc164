import { isDeepStrictEqual } from 'node:util';
import type { ChainedLine } from '@quorum-operator/common/formats/logs/envelopes.ts';
import type { LogReport } from '@quorum-operator/common/formats/logs/verify.ts';
import { type SealReport, verifyLogs } from '@quorum-operator/common/formats/logs/verify-files.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import { printable, printableJson } from '../base/printable.ts';
import { count } from '../base/table.ts';
import { parseLine } from './line.ts';

export const verifyCommand: Runnable = command({
  name: 'logs verify',
  summary: 'Verify exported logs offline',
  usage: ['PATH… --public-key 0x04…'],
  description: `Verify exported logs offline. Exits with 1 if verification fails.

PATH is an export directory or a log file. Use - for standard input. A file can be the output of logs -o raw, logs -o json or kubectl logs, a container runtime's file, a collector's records, a log store's query result, or a support bundle. It can be compressed with gzip. Pass files in chronological order. See docs/logging.md.`,
  examples: {
    'Verify an export with a public key that you recorded earlier': './logs --public-key "$PUBLIC_KEY"',
    'Verify the result of a Loki query': 'loki.jsonl --from-middle --any-order --public-key "$PUBLIC_KEY"',
  },
  arguments: '<paths...>',
  options: {
    '--public-key <KEY>': ['Public key that signs checkpoints or exports, as 0x04 and 128 hex digits', []],
    '--from-middle': 'Accept files that begin in the middle of a log',
    '--any-order':
      'Accept lines and files in any order, as log stores return them. Changed and missing lines still fail',
    ...outputOption,
  },
  async run(values, paths) {
    if (values['public-key'].length === 0) {
      throw new Error(
        'logs verify needs --public-key. Pass the public signing key (0x04…) that you recorded while you trusted it',
      );
    }
    const report = await verifyLogs(paths, {
      publicKeys: values['public-key'],
      from: values['from-middle'] ? 'middle' : undefined,
      anyOrder: values['any-order'],
      contradicts,
    });
    process.stdout.write(values.output === 'json' ? printableJson(report) : renderLogs(report));
    return report.ok ? 0 : 1;
  },
});

/** Whether a record of `logs -o json` shows something else than its original line. */
function contradicts({ record = {}, text }: ChainedLine): boolean {
  if (record.raw !== text || !('fields' in record)) return false;
  const { time, level, message, fields } = parseLine(text);
  const shown = { time: time && record.time, level: record.level, message: record.message, fields: record.fields };
  return !isDeepStrictEqual(shown, { time, level, message, fields });
}

/** Explains the faults that an intact log has if it was read in part or from a log store. */
function hintsFor({ faults, writers }: LogReport): string[] {
  const has = (pattern: RegExp): boolean => faults.some(({ what }) => pattern.test(what));
  return [
    has(/^moved/) &&
      'Log stores sort lines by time. If these come from one, or the files are not in order, pass --any-order.',
    has(/^missing before it: lines? 1\b/) &&
      'If the files begin in the middle of a log, as with --tail, --since or rotation, pass --from-middle.',
    writers.length === 0 &&
      has(/^no line/) &&
      "No gateway's original lines were found. The text output of kubectl quorum logs cannot be verified: use -o raw.",
  ].filter((hint) => hint !== false);
}

function renderLogs(report: LogReport & SealReport): string {
  const { lines, unchained, repeated, checkpoints, writers, segments, removed, faults, faultsTotal } = report;
  const chained = lines - unchained;
  const covered = writers.filter((writer) => writer.covered > 0).length;
  const text = [
    `${count(lines, 'line')}: ${chained} hash-chained by ${count(writers.length, 'writer')}, ${unchained} from programs without a hash chain, ${repeated} duplicated`,
    `${count(checkpoints, 'checkpoint')}, covering ${covered} of ${count(writers.length, 'writer')}`,
  ];
  if (report.unreadable > 0)
    text.push(
      `${count(report.unreadable, 'line')} with a hash chain could not be read: damaged, or in an unknown format`,
    );
  if (segments > 0) text.push(`${count(segments, 'sealed segment')}, ${removed} removed after the retention period`);
  if (faultsTotal === 0) text.push('No problems found.');
  else {
    text.push(`Problems (${faultsTotal}):`);
    for (const { file, line, writer, sequence, what } of faults) {
      text.push(`  ${file}:${line}${writer === undefined ? '' : `, ${writer} line ${sequence}`}: ${what}`);
    }
    if (faultsTotal > faults.length) text.push(`  and ${faultsTotal - faults.length} more`);
    text.push(...hintsFor(report));
  }
  return `${text.map(printable).join('\n')}\n`;
}
