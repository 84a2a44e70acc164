/** Contract calls and creations that can wait for approval. See docs/adr/0079-a-call-waits-as-an-approval-request.md. */
import { z } from 'zod';
import type { Caller } from '../../base/caller.ts';
import { type RestResponse, type RestRoute, route } from '../../base/rest-route.ts';
import { callResponder, callResponses } from '../approvals/call-views.ts';
import { currentAddresses } from '../payees/names.ts';
import { callFields, signedCall } from '../payments/call-response.ts';
import { reviewCall } from '../payments/call-view.ts';
import { dryRunVerdict, verdictFields } from '../transfers/dry-run.ts';
import type { TransferContext } from '../transfers/request.ts';
import { idempotencyKey } from '../transfers/routes.ts';
import { submit, withChoices } from '../transfers/submit.ts';
import { type CallBody, callBody, callRequestOf } from './request.ts';

const callDryRun = z
  .strictObject({
    ...verdictFields,
    revert: z.record(z.string(), z.unknown()).optional().meta({ description: 'The decoded revert, for would_revert.' }),
    ...callFields,
  })
  .meta({ id: 'CallDryRun' });

async function dryRun(context: TransferContext, body: CallBody, caller: Caller): Promise<RestResponse> {
  const request = callRequestOf(context, body, currentAddresses(context));
  const verdict = await dryRunVerdict(context, request, caller);
  const { call, warnings } = await reviewCall(context, request);
  const terms = { account: request.account.address, call, ...request.privacy };
  return { status: 200, body: { ...verdict, ...terms, warnings: [...(verdict.warnings ?? []), ...warnings] } };
}

const call = (context: TransferContext, body: CallBody, caller: Caller): Promise<RestResponse> =>
  submit(context, caller, {
    read: (addressOf, repeating) => callRequestOf(context, body, addressOf, repeating),
    respond: callResponder(context),
    wait: body.wait,
  });

export function callRoutes(context: TransferContext): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/calls',
      signs: true,
      quorum: 'notNeeded',
      scope: 'rpc://eth_sendTransaction',
      verifiesUser: ({ dryRun }) => !dryRun,
      summary: 'Calls or creates a contract, or requests the approvals that this needs, and waits for the receipt.',
      note: "Also requires the user's session or password, except for a dry run.",
      credentials: ['session', 'password', 'none'],
      headers: z.object({ 'Idempotency-Key': idempotencyKey }),
      body: callBody,
      responses: {
        ...callResponses,
        200: {
          ...callResponses[200],
          description: 'The call was mined and succeeded, or the result of a dry run.',
          body: z.union([signedCall, callDryRun]),
        },
      },
      handle: ({ body, caller }) => (body.dryRun ? dryRun : call)(context, body, withChoices(caller, body)),
    }),
  ];
}
