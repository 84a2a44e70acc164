/** `pay --file`. The gateway reads the file, so that every client gets the same rows. */
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import type { Accepting } from '@quorum-operator/common/contracts/acceptance.ts';
import { type FileProblem, MAX_FILE_BYTES, type PaymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import type { ValuesOf } from '../base/command-line.ts';
import { printableJson } from '../base/printable.ts';
import { fileError } from '../base/secrets.ts';
import { explainMissingRoute, type GatewayClient, GatewayError } from '../gateway/client.ts';
import { type proofOptions, withProof } from '../gateway/proof.ts';
import { canAsk, confirm } from './confirm.ts';
import { followFile, postFile, reportFile, reportRefusal } from './file-run.ts';
import { renderProblems, renderRows, renderSummary } from './file-text.ts';
import { withPayeeHint } from './payee-hint.ts';
import { EXIT, WarningError } from './send.ts';
import { stated } from './typed-amount.ts';

const PATH = '/v1/payment-files';

type Values = ValuesOf<typeof proofOptions> &
  Record<'dry-run' | 'fail-on-warning' | 'yes', boolean> & { output: 'text' | 'json' };

interface FileBody {
  readonly file: string;
  readonly token: string | undefined;
  readonly wait: number;
}

/** Returns the file in base64. */
export async function readPaymentFile(path: string): Promise<string> {
  const bytes = await buffer(createReadStream(path, { end: MAX_FILE_BYTES, fd: path === '-' ? 0 : undefined })).catch(
    fileError('--file', path),
  );
  if (bytes.length <= MAX_FILE_BYTES) return bytes.toString('base64');
  throw new Error(
    `--file ${path} is larger than ${MAX_FILE_BYTES / 2 ** 20} MiB. Remove other columns, or split it into files of at most 10,000 rows`,
  );
}

const lacksAsset = (error: unknown): boolean =>
  error instanceof GatewayError &&
  ((error.problem.errors ?? []) as FileProblem[]).some(({ reason }) => reason === 'no_asset');

/** Returns the dry run, and the token that it used. Only the gateway knows whether the rows name their tokens. */
async function checkFile(
  gateway: GatewayClient,
  body: FileBody,
  values: Values,
  accepting: Accepting,
): Promise<PaymentFile & Pick<FileBody, 'token'>> {
  try {
    const checked = await accepting((accept) => postFile(gateway, PATH, { ...body, accept, dryRun: true })).catch(
      explainMissingRoute('payment files'),
    );
    process.stderr.write(renderProblems('Warning', checked.warnings));
    const warnings = checked.warnings.filter(({ reason, accepted }) => reason !== 'ignored_columns' && !accepted);
    if (values['fail-on-warning'] && warnings.length > 0) throw new WarningError(warnings);
    return { ...checked, token: body.token };
  } catch (error) {
    if (lacksAsset(error) && canAsk())
      return checkFile(gateway, { ...body, ...(await stated('the file', { token: undefined })) }, values, accepting);
    return reportRefusal(error, values.output, values['dry-run'] ? { dryRun: true, verdict: 'refused' } : {});
  }
}

/** Checks the file, asks, and pays. Returns the exit code. */
export async function payFile(
  gateway: GatewayClient,
  body: FileBody,
  values: Values,
  accepting: Accepting,
): Promise<number> {
  const { output } = values;
  const { token, ...checked } = await withPayeeHint(gateway, undefined, checkFile(gateway, body, values, accepting));
  if (values['dry-run']) {
    const { state: verdict, rows } = checked;
    process.stdout.write(
      output === 'json'
        ? printableJson({ verdict, ...checked })
        : `${renderRows(rows)}\nDry run. ${renderSummary(checked)}`,
    );
    return verdict === 'allowed' ? 0 : EXIT.awaiting_approval;
  }
  process.stderr.write(renderSummary(checked));
  const isWaiting = checked.state === 'needs_approval' && checked.approval?.id !== undefined;
  if (checked.unpaid.length > 0 && !isWaiting && !values.yes) await confirm('pay this file', 'this run paid nothing');
  return reportFile(
    withProof(values, (proof) =>
      followFile(
        (wait, run = checked.run) =>
          accepting((accept) =>
            postFile(
              gateway,
              PATH,
              { ...body, token, accept, reviewedVersion: checked.policyVersion, run, wait },
              proof,
            ),
          ),
        body.wait,
      ),
    ),
    output,
  );
}
