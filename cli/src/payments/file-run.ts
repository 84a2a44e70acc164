/** Repeats the requests that pay a file, and reports the result. Shared by `pay --file` and `approvals approve`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { type FileProblem, type PaymentFile, paymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import { printableJson } from '../base/printable.ts';
import { ForeignResponseError, type GatewayClient, GatewayError } from '../gateway/client.ts';
import { countOf, renderProblems, renderResult } from './file-text.ts';
import { EXIT, retried, UnknownOutcomeError, WarningError } from './send.ts';

const STEP_SECONDS = 5;
/** Checking 10,000 rows that each need a gas estimate can take minutes. */
const TIMEOUT_SECONDS = 300;

export const FILE_EXIT_HELP = 'For a file, 0 means that every row is paid, and 6 that the run stopped with unpaid rows';
const EXIT_INCOMPLETE = 6;
const UNATTENDED =
  'The gateway keeps paying this file if you disconnect. To stop it, reject or withdraw the request.\n';

export async function postFile(
  gateway: GatewayClient,
  path: string,
  body: object,
  proof?: Record<string, string>,
): Promise<PaymentFile> {
  const file = await gateway.call<PaymentFile>('POST', path, body, proof, TIMEOUT_SECONDS);
  if (!paymentFile.shape.state.options.includes(file?.state)) throw new ForeignResponseError(200);
  return file;
}

/**
 * @param patience seconds without progress after which the latest response is returned
 * @throws UnknownOutcomeError if a request fails after rows may have been signed
 */
export async function followFile(
  send: (wait: number, run?: string) => Promise<PaymentFile>,
  patience: number,
): Promise<PaymentFile> {
  let file = await retried(() => send(Math.min(patience, STEP_SECONDS)));
  if (file.unattended) process.stderr.write(UNATTENDED);
  let last = { progress: '', at: 0 };
  while (file.state === 'paying') {
    const { signed, count, rows, run } = file;
    const progress = `Signed ${signed} of ${count} rows${rows ? `, ${countOf(file, 'paid')} paid` : ''}.\n`;
    if (progress !== last.progress) {
      process.stderr.write(progress);
      last = { progress, at: performance.now() };
    } else await sleep(1_000);
    if (rows && performance.now() - last.at >= patience * 1000) break;
    file = await retried(() => send(STEP_SECONDS, run)).catch((cause: unknown) => {
      throw new UnknownOutcomeError(messageOf(cause), { cause });
    });
  }
  return file;
}

/** Prints the result of each row, and returns the exit code. */
export async function reportFile(paying: Promise<PaymentFile>, output: 'text' | 'json'): Promise<number> {
  try {
    const file = await paying;
    process.stdout.write(output === 'json' ? printableJson(file) : renderResult(file));
    process.stderr.write(renderProblems('Error', file.errors));
    if (file.state === 'paid') return EXIT.mined;
    if (file.state === 'awaiting_approval') return EXIT.awaiting_approval;
    if (countOf(file, 'unknown') > 0) return EXIT.unknown;
    return countOf(file, 'unpaid') > 0 && !file.unattended ? EXIT_INCOMPLETE : EXIT.sent;
  } catch (error) {
    if (!(error instanceof UnknownOutcomeError)) return reportRefusal(error, output);
    if (output === 'json') process.stdout.write(printableJson({ state: 'unknown', title: error.message }));
    process.stderr.write(
      `kubectl quorum: ${error.message}\nSome rows may be paid. Repeat the command: it pays only the unpaid ones.\n`,
    );
    return EXIT.unknown;
  }
}

/** Prints the errors of a refused file, and rethrows. */
export function reportRefusal(error: unknown, output: 'text' | 'json', fields: object = {}): never {
  const warned = error instanceof WarningError ? { reason: 'warning', warnings: error.warnings } : undefined;
  const problem = error instanceof GatewayError && error.status < 500 ? error.problem : undefined;
  if (output === 'json' && (problem ?? warned))
    process.stdout.write(printableJson({ ...problem, ...warned, state: 'refused', ...fields }));
  process.stderr.write(renderProblems('Error', problem?.errors as FileProblem[] | undefined));
  throw error;
}
