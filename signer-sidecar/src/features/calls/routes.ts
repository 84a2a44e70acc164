/** Contract calls and creations that can wait for approval. See docs/adr/0079-a-call-waits-as-an-approval-request.md. */
import { z } from 'zod';
import type { Caller } from '../../base/caller.ts';
import { throwDatabaseError } from '../../base/errors.ts';
import { type RestResponse, type RestRoute, route } from '../../base/rest-route.ts';
import { callResponder, callResponses } from '../approvals/call-views.ts';
import { requestApproval, sameTransfer } from '../approvals/request.ts';
import { approvalOfKey } from '../approvals/rows.ts';
import { callFields, signedCall } from '../payments/call-response.ts';
import { reviewCall } from '../payments/call-view.ts';
import { transferIntent } from '../payments/transfer.ts';
import { accountOfKey, mayRepeat } from '../transactions/idempotency.ts';
import { dryRunVerdict, verdictFields } from '../transfers/dry-run.ts';
import type { TransferContext } from '../transfers/request.ts';
import { idempotencyKey } from '../transfers/routes.ts';
import { type CallBody, callBody, callRequestOf } from './request.ts';

const callDryRun = z
  .strictObject({
    ...verdictFields,
    revert: z.record(z.string(), z.unknown()).optional().meta({ description: 'The decoded revert, for would_revert.' }),
    ...callFields,
  })
  .meta({ id: 'CallDryRun' });

async function dryRun(context: TransferContext, body: CallBody, caller: Caller): Promise<RestResponse> {
  const request = callRequestOf(context, body);
  const verdict = await dryRunVerdict(context, request, caller);
  const review = await reviewCall(context, request, verdict.verdict !== 'refused').catch(throwDatabaseError);
  return { status: 200, body: { ...verdict, account: request.account.address, ...review, ...request.privacy } };
}

async function call(context: TransferContext, body: CallBody, caller: Caller): Promise<RestResponse> {
  const { store, accounts, payments } = context;
  const options = { wait: body.wait, stopWaiting: caller.stopWaiting };
  const respond = callResponder(context);
  // A repeated request must find its approval request, even if the policies no longer require one.
  const earlier = (await mayRepeat(store, caller))
    ? await approvalOfKey(store, caller.identity, caller.idempotencyKey!).catch(throwDatabaseError)
    : undefined;
  const repeating = earlier ? await accounts.find(store, earlier.address) : await accountOfKey(context, caller);
  const request = callRequestOf(context, body, repeating);
  if (earlier !== undefined) {
    await context.authorization.authenticate(caller, request.account, transferIntent(request));
    return respond.stored(sameTransfer(context, earlier, request), options);
  }
  const sent = await payments.send(request, caller);
  if (!('needsApproval' in sent)) return respond.signed(request, sent, options);
  return respond.stored(await requestApproval(context, request, caller, sent.needsApproval, []), options);
}

export function callRoutes(context: TransferContext): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/calls',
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
      handle: ({ body, caller }) => (body.dryRun ? dryRun : call)(context, body, caller),
    }),
  ];
}
