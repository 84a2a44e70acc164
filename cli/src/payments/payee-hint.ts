/** Tells a user of `pay` how to propose a recipient that is not a payee. */
import type { PayeeList } from '@quorum-operator/common/contracts/payees.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { printable } from '../base/printable.ts';
import { type GatewayClient, GatewayError } from '../gateway/client.ts';
import { WarningError } from './send.ts';

/** The fields of a dry run, a payment, a file or a refusal that can point to an unknown recipient. */
interface Outcome {
  readonly rule?: unknown;
  readonly warnings?: readonly { readonly reason: string }[] | undefined;
  readonly errors?: readonly FileProblem[] | undefined;
}

/**
 * Returns or throws what `work` does, and then prints the hint if the signer accepts proposals.
 * @param recipient as the user typed it. Undefined for a file.
 */
export async function withPayeeHint<T extends Outcome>(
  gateway: GatewayClient,
  recipient: string | undefined,
  work: Promise<T>,
): Promise<T> {
  const { rule, warnings = [], errors = [] } = await work.catch(outcomeOf);
  const isWarned = warnings.some(({ reason }) => reason === 'unknown_payee');
  const refused = rule === 'recipients' && recipient ? [recipient] : errors.flatMap((each) => each.recipient ?? []);
  if (!isWarned && refused.length === 0) return work;
  // The hint must not change the payment's outcome.
  const list = await gateway.call<PayeeList>('GET', '/v1/payees').catch(() => undefined);
  if (!list?.selfService) return work;
  // A policy can also refuse a payee, which a proposal would not help.
  const known = new Set(list.payees.map(({ address }) => address.toLowerCase()));
  if (isWarned || refused.some((each) => /^0x/i.test(each) && !known.has(each.toLowerCase())))
    process.stderr.write(
      recipient === undefined
        ? 'To propose the unknown recipients as payees, list them in a CSV file with the columns name and address, and run: kubectl quorum payees propose --file FILE\n'
        : `To propose the recipient as a payee, run: kubectl quorum payees propose NAME ${/^0x/i.test(recipient) ? printable(recipient) : 'ADDRESS'}\n`,
    );
  return work;
}

function outcomeOf(error: unknown): Outcome {
  if (error instanceof GatewayError) return error.problem as Outcome;
  return error instanceof WarningError ? error : {};
}
