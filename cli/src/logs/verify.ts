import type { LogReport } from '@quorum-operator/common/formats/logs/verify.ts';
import { type SealReport, verifyLogs } from '@quorum-operator/common/formats/logs/verify-files.ts';
import { command, type Runnable } from '../command-line.ts';
import { outputOption } from '../options.ts';
import { count } from '../table.ts';

export const verifyCommand: Runnable = command({
  name: 'logs verify',
  summary: 'Verify exported logs offline',
  usage: ['PATH… --public-key 0x04…'],
  description: `Verify exported logs offline. Exits with 1 if verification fails.

PATH is an export directory or a log file. A file can contain raw lines, or collector records with the line in a "message" or "log" field. Pass files in chronological order.`,
  examples: {
    'Verify an export with a public key that you recorded earlier': './logs --public-key "$PUBLIC_KEY"',
  },
  arguments: '<paths...>',
  options: {
    '--public-key <KEY>': ['Public key that signs checkpoints or exports, as 0x04 and 128 hex digits', []],
    '--from-middle': 'Accept files that begin in the middle of a log',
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
    });
    process.stdout.write(values.output === 'json' ? `${JSON.stringify(report, null, 2)}\n` : renderLogs(report));
    return report.ok ? 0 : 1;
  },
});

function renderLogs(report: LogReport & SealReport): string {
  const { lines, unchained, repeated, checkpoints, writers, segments, removed, faults, faultsTotal } = report;
  const chained = lines - unchained;
  const covered = writers.filter((writer) => writer.covered > 0).length;
  const text = [
    `${count(lines, 'line')}: ${chained} hash-chained by ${count(writers.length, 'writer')}, ${unchained} from programs without a hash chain, ${repeated} duplicated`,
    `${count(checkpoints, 'checkpoint')}, covering ${covered} of ${count(writers.length, 'writer')}`,
  ];
  if (segments > 0) text.push(`${count(segments, 'sealed segment')}, ${removed} removed after the retention period`);
  if (faultsTotal === 0) text.push('No problems found.');
  else {
    text.push(`Problems (${faultsTotal}):`);
    for (const { file, line, writer, sequence, what } of faults) {
      text.push(`  ${file}:${line}${writer === undefined ? '' : `, ${writer} line ${sequence}`}: ${what}`);
    }
    if (faultsTotal > faults.length) text.push(`  and ${faultsTotal - faults.length} more`);
  }
  return `${text.join('\n')}\n`;
}
