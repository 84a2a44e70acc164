import { z } from 'zod';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { transferResponses, transferResult } from '../approvals/views.ts';
import { transferResponse } from '../payments/response.ts';
import { dryRunResponse } from './dry-run.ts';
import { type TransferContext, transferBody } from './request.ts';
import { transfer } from './transfer.ts';

const idempotencyKey = z.string().max(200).optional().meta({
  description:
    'Makes the request safe to retry: requests with the same key and body result in one transfer. Keys are per user; use `reference` across users. 1 to 200 visible ASCII characters.',
});

export function transferRoutes(context: TransferContext): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/transfers',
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
      handle: async ({ body, caller }) =>
        transferResult(
          context,
          await transfer(context, body, caller).catch((error) => context.payments.rethrowWithHolder(error)),
          body.amountUnits,
        ),
    }),
  ];
}
