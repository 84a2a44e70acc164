import { type StatementHead, statementJson } from '@quorum-operator/common/contracts/statement.ts';
import { statementCsv } from '@quorum-operator/common/formats/statement-csv.ts';
import { isTimeZone } from '@quorum-operator/common/formats/zoned-time.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { timeRange } from '../base/durations.ts';
import { writeOutput } from '../base/output.ts';
import { printableLines, report } from '../base/printable.ts';
import { explainMissingRoute } from '../gateway/client.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { queryOf } from '../gateway/pages.ts';
import { listOutputOption } from '../payments/rows.ts';
import { convertStatement } from './convert.ts';
import { statementText, verdictOf } from './text.ts';

const FORMATS = { text: statementText, json: statementJson, csv: statementCsv };
const EXIT = { reconciled: 0, failed: 1, notReconciled: 3, unrecorded: 4 };

export const statement: Runnable = command({
  name: 'statement',
  usage: ['[options]'],
  description: `Show an account's opening balance, credits, debits and closing balance, and whether they match the chain. The reference of a credit is the payer's text, which nothing verifies. The json and csv formats have more fields than the table. See docs/statements.md.

Exit codes: 0 reconciled, 1 failed or cut off, 3 not reconciled (not ended, incomplete, unproven or with a difference), 4 has unrecorded debits that are not acknowledged, whether reconciled or not.

Permissions: access to the gateway (docs/gateway-access.md). The JWT needs the scope signer:payments:read.`,
  examples: {
    "Show a token's last week": '--token "$TOKEN" --since 1w -n demo-alpha --token-file token.jwt',
    'Write January for a spreadsheet':
      '--since 2026-01-01 --until 2026-02-01 --time-zone Europe/Berlin -n demo-alpha --token-file token.jwt -o csv > january.csv',
  },
  options: {
    '--account <ACCOUNT>': "Account, by name or address. Default: the signer's only account",
    '--token <ADDRESS>': ["ERC-20 contract, or native for the chain's coin", 'native'],
    '--since <TIME>': 'Start of the period, as an RFC 3339 time, a date, or an age such as 90s, 1h30m or 1w',
    '--until <TIME>': 'Start of the next period, in the same form. A date leaves that day out',
    '--time-zone <ZONE>': 'Time zone of those dates, and of the times in text and csv. Default: UTC',
    '--zero': 'Include zero-value transfers, which anyone can send from a look-alike address',
    ...listOutputOption,
    ...signerGatewayOptions,
  },
  once: ['account', 'token'],
  async run(values) {
    const { account, token, zero, output, 'time-zone': timeZone } = values;
    if (timeZone !== undefined && !isTimeZone(timeZone))
      throw new Error(`--time-zone ${timeZone}: expected a time zone such as Europe/Berlin`);
    const period = timeRange(values, new Date(), timeZone);
    const query = queryOf({ account, token, zero: zero ? 'true' : undefined, ...period });
    const format = (head: StatementHead) => FORMATS[output](head, timeZone);
    // A closed pipe ends the process early, and must not report a reconciled statement.
    process.exitCode = EXIT.failed;
    const summary = await withGateway(values, async (gateway) => {
      const body = await gateway.download(`/v1/statement?${query}`).catch(explainMissingRoute('statements'));
      return convertStatement(body, format, (text) => writeOutput(printableLines(text))).catch(explainCutOff);
    });
    if (summary.reconciled && summary.unrecorded === 0) return EXIT.reconciled;
    if (output !== 'text') report(verdictOf(summary, timeZone));
    return summary.unrecorded > 0 ? EXIT.unrecorded : EXIT.notReconciled;
  },
});

function explainCutOff(cause: Error): never {
  throw new Error(`the statement was cut off (${cause.message}). Discard the output and run the command again`, {
    cause,
  });
}
