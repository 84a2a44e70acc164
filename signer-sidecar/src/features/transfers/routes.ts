import { IDEMPOTENCY_KEY } from '@quorum-operator/common/contracts/payment-status.ts';
import { z } from 'zod';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { transferResponses, transferResult } from '../approvals/views.ts';
import { rethrowWithHolder } from '../payments/holder.ts';
import { transferResponse } from '../payments/response.ts';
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
      signs: true,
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
        return transferResult(context, response, body.amountUnits);
      },
    }),
  ];
}
