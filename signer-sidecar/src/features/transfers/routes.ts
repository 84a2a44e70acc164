import { IDEMPOTENCY_KEY } from '@quorum-operator/common/contracts/payment-status.ts';
import { z } from 'zod';
import { throwDatabaseError } from '../../base/errors.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { transferResponses, transferResult } from '../approvals/views.ts';
import { changedPayees } from '../payees/changed-addresses.ts';
import { rethrowWithHolder } from '../payments/holder.ts';
import { transferResponse } from '../payments/response.ts';
import { similarPaymentWarnings } from '../payments/similar-payments.ts';
import { typingWarnings } from '../payments/warnings.ts';
import { dryRunResponse } from './dry-run.ts';
import { type TransferContext, transferBody } from './request.ts';
import { transfer } from './transfer.ts';

export const idempotencyKey = z.string().min(1).max(200).regex(IDEMPOTENCY_KEY).optional().meta({
  description:
    'Makes the request safe to retry: requests with the same key and body result in one transaction. Keys are per user; use `reference` across users. 1 to 200 visible ASCII characters.',
});

export function transferRoutes(context: TransferContext): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/transfers',
      quorum: 'notNeeded',
      scope: 'rpc://eth_sendTransaction',
      verifiesUser: ({ dryRun }) => !dryRun,
      summary: 'Transfers ERC-20 tokens or the native coin after checking the balance, and waits for the receipt.',
      note: "Also requires the user's session or password. The password can be sent in the body instead of a header.",
      credentials: ['session', 'password', 'none'],
      headers: z.object({ 'Idempotency-Key': idempotencyKey }),
      body: transferBody,
      responses: {
        ...transferResponses,
        200: {
          ...transferResponses[200],
          description: 'The transaction was mined and the funds were transferred, or the result of a dry run.',
          body: z.union([transferResponse, dryRunResponse]),
        },
      },
      async handle({ body, caller }) {
        const response = await transfer(context, body, caller).catch((error) =>
          rethrowWithHolder(context, caller, error),
        );
        const { account, receiver: recipient, token, amount, reference, operation } = response;
        // A user whom the policies refuse learns nothing about the account's payments.
        const isRefused = 'verdict' in response && response.verdict === 'refused';
        const terms = {
          address: account,
          recipient,
          token,
          amount,
          reference,
          operation,
          isPrivate: Boolean(body.privateFor),
        };
        const reviewer = { payer: caller.identity, transactionId: 'hash' in response ? response.id : undefined };
        const fromHistory = async () => [
          ...(await changedPayees(context, [terms], reviewer)).values(),
          ...(await similarPaymentWarnings(context, terms)),
        ];
        const warnings = isRefused
          ? []
          : await fromHistory().catch((error: unknown) => {
              // An error must not hide that the transfer was signed or stored.
              return body.dryRun ? throwDatabaseError(error) : [];
            });
        return transferResult(context, response, body.amountUnits, [...typingWarnings(body), ...warnings]);
      },
    }),
  ];
}
