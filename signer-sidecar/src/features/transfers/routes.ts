import { z } from 'zod';
import { type RestResponse, type RestRoute, route } from '../../base/rest-route.ts';
import { type ApprovalResponse, awaitingApproval } from '../approvals/views.ts';
import { rethrowWithHolder } from '../payments/access.ts';
import { review } from '../payments/readable.ts';
import { transferResponse } from '../payments/response.ts';
import type { SignerContext } from '../sending/context.ts';
import { type DryRun, dryRunResponse } from './dry-run.ts';
import { type TransferBody, transferBody } from './request.ts';
import { transfer } from './transfer.ts';

const idempotencyKey = z.string().max(200).optional().meta({
  description:
    'Makes the request safe to retry: requests with the same key and body result in one transfer. Keys are per user; use `reference` across users. 1 to 200 visible ASCII characters.',
});

const headers = { Location: 'The path of the transaction or approval request. Absent for a dry run.' };

export const transferResponses = {
  200: { description: 'The transaction was mined and the funds were transferred.', body: transferResponse, headers },
  202: {
    description: 'The transaction was signed and sent but is not mined yet, or the transfer waits for approval.',
    body: z.union([transferResponse, awaitingApproval]),
    headers,
  },
};

export async function transferResult(
  context: SignerContext,
  response: ApprovalResponse | DryRun,
  amountUnits?: TransferBody['amountUnits'],
): Promise<RestResponse> {
  const body = {
    ...response,
    ...(await review(context, { ...response, recipient: response.receiver, amountUnits })),
    unit: undefined,
  };
  if ('dryRun' in response) return { status: 200, body };
  const location = `/v1/${response.state === 'awaiting_approval' ? 'approvals' : 'transactions'}/${response.id}`;
  return { status: response.state === 'mined' ? 200 : 202, body, headers: { location } };
}

export function transferRoutes(context: SignerContext): RestRoute[] {
  return [
    route<TransferBody>({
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
          description: 'The transaction was mined and the funds were transferred, or the result of a dry run.',
          body: z.union([transferResponse, dryRunResponse]),
          headers,
        },
      },
      handle: async ({ body, caller }) =>
        transferResult(
          context,
          await transfer(context, body, caller).catch((error) => rethrowWithHolder(context, error)),
          body.amountUnits,
        ),
    }),
  ];
}
