/** `payees propose` and `payees remove`. */
import type { PayeeReview } from '@quorum-operator/common/contracts/payees.ts';
import { kindOf } from '@quorum-operator/common/formats/payee-edits.ts';
import type { ValuesOf } from '../base/command-line.ts';
import { printableJson } from '../base/printable.ts';
import { explainMissingRoute, type GatewayClient } from '../gateway/client.ts';
import { type proofOptions, withProof } from '../gateway/proof.ts';
import { renderWarnings } from './amounts.ts';
import { confirm } from './confirm.ts';
import { reportRefusal } from './file-run.ts';
import { renderProposed, renderReview } from './payee-text.ts';
import { WarningError } from './send.ts';

export type ProposalRequest = { payees?: { name: string; address: string }[]; remove?: string[]; file?: string };

type Values = ValuesOf<typeof proofOptions> &
  Record<'dry-run' | 'fail-on-warning' | 'yes', boolean> & { output: 'text' | 'json' };

export function callProposals<T>(
  gateway: GatewayClient,
  method: 'GET' | 'POST',
  path = '',
  body?: object,
  proof?: Record<string, string>,
): Promise<T> {
  return gateway
    .call<T>(method, `/v1/payee-proposals${path}`, body, proof)
    .catch(explainMissingRoute('proposals of payees'));
}

/** Shows the dry run, asks if needed, and proposes the edits that were shown. */
export async function propose(gateway: GatewayClient, request: ProposalRequest, values: Values): Promise<void> {
  const { output } = values;
  const post = (body: object, proof?: Record<string, string>): Promise<PayeeReview> =>
    callProposals<PayeeReview>(gateway, 'POST', '', body, proof);
  const print = (review: PayeeReview, text: string): void =>
    void process.stdout.write(output === 'json' ? printableJson(review) : text);
  try {
    const review = await post({ ...request, dryRun: true });
    const { edits, warnings, unchanged } = review;
    const isFinal = values['dry-run'] || edits.length === 0;
    if (!isFinal) process.stderr.write(renderReview(review));
    process.stderr.write(renderWarnings(warnings));
    if (values['fail-on-warning'] && warnings.length > 0) throw new WarningError(warnings);
    if (isFinal) return print(review, `${renderReview(review)}Nothing was proposed.\n`);

    // A user who means to add a payee may not know that the name is taken.
    const needsConsent = request.file !== undefined || edits.some((edit) => kindOf(edit) === 'changed');
    if (needsConsent && !values.yes) await confirm('propose these edits', 'nothing was proposed');
    const result = await withProof(values, (proof) => post({ edits }, proof));
    print({ ...result, unchanged: unchanged + result.unchanged }, renderProposed(result));
  } catch (error) {
    reportRefusal(error, output);
  }
}
