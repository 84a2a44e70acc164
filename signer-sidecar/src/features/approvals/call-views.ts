/** The responses to a call that is signed or waits for approval. */
import { z } from 'zod';
import { approvalClosed } from '../../base/errors.ts';
import type { RestResponse } from '../../base/rest-route.ts';
import { callFields, signedCall } from '../payments/call-response.ts';
import type { CallRequest } from '../payments/transfer.ts';
import type { CallApproval } from './approval.ts';
import type { ApprovalContext } from './context.ts';
import { requestedCall } from './requested.ts';
import { underCurrentPolicies } from './state.ts';
import { approvalSchema, approvalView, type Responder, transferResponses } from './views.ts';

const waitingCall = z
  .strictObject({ id: z.uuid(), state: z.literal('awaiting_approval'), approval: approvalSchema, ...callFields })
  .meta({ id: 'WaitingCall' });

const { headers } = transferResponses[200];

export const callResponses = {
  200: { description: 'The call was mined and succeeded.', body: signedCall, headers },
  202: {
    description: 'The call was sent but is not mined yet, or waits for approval.',
    body: z.union([signedCall, waitingCall]),
    headers,
  },
};

type CallResponder = Responder<CallApproval, CallRequest, RestResponse>;

export function callResponder(context: ApprovalContext): CallResponder {
  const signed: CallResponder['signed'] = async (request, sent, options) => {
    const body = await context.payments.awaitCall(request, sent, options);
    return { status: body.state === 'mined' ? 200 : 202, body, headers: { location: `/v1/transactions/${body.id}` } };
  };
  return {
    requestOf: (approval) => requestedCall(context, approval),
    signed,
    async stored(approval, options) {
      const { id, state, transaction, privacy } = approval;
      if (transaction) return signed(requestedCall(context, approval), transaction, { ...options, approvalId: id });
      if (state !== 'pending') throw approvalClosed(id, state);
      const view = await approvalView(context, await underCurrentPolicies(context, approval));
      const { account, call, warnings } = view;
      const body = { id, state: 'awaiting_approval', approval: view, account, call, warnings, ...privacy };
      return { status: 202, body, headers: { location: `/v1/approvals/${id}` } };
    },
  };
}
