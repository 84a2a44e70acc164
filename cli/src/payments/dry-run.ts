/** The dry run of a payment or a contract call. */
import { printable, printableJson } from '../base/printable.ts';
import { table } from '../base/table.ts';
import { ForeignResponseError, type GatewayClient, GatewayError } from '../gateway/client.ts';
import type { DryRun } from '../gateway/responses.ts';
import { amountOf, renderWarnings } from './amounts.ts';
import { EXIT, type RequestKey } from './send.ts';

export const DRY_RUN_EXIT = { allowed: 0, needs_approval: EXIT.awaiting_approval, refused: EXIT.refused } as const;

export async function dryRun(
  gateway: GatewayClient,
  path: string,
  body: object,
  { idempotencyKey, isNew }: RequestKey,
): Promise<DryRun> {
  const headers = { 'idempotency-key': idempotencyKey };
  // A dry run would take the payment that a repeated key has made for a doubt.
  const result = await gateway.call<DryRun>('POST', path, { ...body, keyGenerated: isNew, dryRun: true }, headers);
  if (result?.verdict === undefined) throw new ForeignResponseError(200);
  return result;
}

/** Prints the verdict. An error is thrown, after it is printed for `-o json`. */
export async function reportDryRun(
  running: Promise<DryRun>,
  output: 'text' | 'json',
  renderTerms: (result: DryRun) => string,
): Promise<DryRun> {
  const result = await running.catch((error: unknown) => {
    if (output === 'json' && error instanceof GatewayError && error.status < 500)
      process.stdout.write(printableJson({ ...error.problem, dryRun: true, verdict: 'refused' }));
    throw error;
  });
  const head = `Dry run, ${result.verdict.replace('_', ' ')}: ${printable(result.message.replace(/^allowed: /, ''))}\n`;
  process.stdout.write(output === 'json' ? printableJson(result) : head + renderTerms(result) + renderLimits(result));
  process.stderr.write(renderWarnings(result.warnings));
  return result;
}

function renderLimits({ limits }: DryRun): string {
  if (limits.length === 0) return '';
  const rows = limits.map(({ policy, rule, token, limit, limitText, remaining, remainingText }) => [
    policy,
    rule,
    amountOf({ token, amount: limit, amountText: limitText })!,
    amountOf({ token, amount: remaining, amountText: remainingText })!,
  ]);
  return table([['POLICY', 'RULE', 'LIMIT', 'LEFT BEFORE THIS PAYMENT'], ...rows]);
}
