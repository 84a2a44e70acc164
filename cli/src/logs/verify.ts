import type { LogReport } from '@quorum-operator/common/formats/logs/verify.ts';
import { type SealReport, verifyLogs } from '@quorum-operator/common/formats/logs/verify-files.ts';
import { command, type Runnable } from '../command-line.ts';
import { outputOption } from '../options.ts';

export const verifyCommand: Runnable = command({
  name: 'logs verify',
  summary: 'verify exported logs offline',
  usage: ['PATH… --public-key 0x04…'],
  description: `Verifies exported logs offline. Exits with 1 if it finds a fault. PATH is an export folder or a file of lines, either raw or from a collector (with the line in "message" or "log"). Give files in order.`,
  arguments: '<paths...>',
  options: {
    '--public-key <KEY>': ['key that signs checkpoints or exports: 0x04 and 128 hex digits', []],
    '--from-middle': 'the files begin in the middle of a log; earlier lines are not required',
    ...outputOption,
  },
  async run(values, paths) {
    if (values['public-key'].length === 0) {
      throw new Error('logs verify needs --public-key 0x04…: of the key that signs, noted when you trusted it');
    }
    const report = await verifyLogs(paths, {
      publicKeys: values['public-key'],
      from: values['from-middle'] ? 'middle' : undefined,
    });
    process.stdout.write(values.output === 'json' ? `${JSON.stringify(report, null, 2)}\n` : renderLogs(report));
    return report.ok ? 0 : 1;
  },
});

/** For people. */
function renderLogs(report: LogReport & SealReport): string {
  const { lines, unchained, repeated, checkpoints, writers, segments, removed, faults, faultsTotal } = report;
  const chained = lines - unchained;
  const covered = writers.filter((writer) => writer.covered > 0).length;
  const text = [
    `${lines} lines: ${chained} in chains of ${writers.length} writers, ${unchained} of programs without a chain, ${repeated} there twice`,
    `${checkpoints} checkpoints; ${covered} of ${writers.length} writers are covered by one`,
  ];
  if (segments > 0) text.push(`${segments} sealed pieces, ${removed} of them not kept any more`);
  if (faultsTotal === 0) text.push('Nothing is wrong.');
  else {
    text.push(`What is wrong (${faultsTotal}):`);
    for (const { file, line, writer, sequence, what } of faults) {
      text.push(`  ${file}:${line}${writer === undefined ? '' : `, ${writer} line ${sequence}`}: ${what}`);
    }
    if (faultsTotal > faults.length) text.push(`  and ${faultsTotal - faults.length} more`);
  }
  return `${text.join('\n')}\n`;
}
