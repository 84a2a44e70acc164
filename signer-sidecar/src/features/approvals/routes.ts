import { acceptField } from '@quorum-operator/common/contracts/doubts.ts';
import { reviewedVersionField } from '@quorum-operator/common/contracts/payee-fields.ts';
import { paymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import { z } from 'zod';
import { callNotShown, noSuchApproval, throwDatabaseError } from '../../base/errors.ts';
import { parseQuery } from '../../base/rest-input.ts';
import { type RestRequest, type RestResponse, type RestRoute, route } from '../../base/rest-route.ts';
import { isAdministrator, nextPage, pageQuery, reasonBody, unknownCursor } from '../../base/rest-shared.ts';
import { PAYMENTS_SCOPE } from '../../base/scopes.ts';
import { mayLearnState, mayNotListAll, readsAllPayments, restrictedSchema, wantsAll } from '../payments/access.ts';
import { callHash } from '../payments/call-view.ts';
import { waitSeconds } from '../payments/payment-fields.ts';
import { APPROVAL_STATES, type ErasedApproval, type FileApproval } from './approval.ts';
import { approve, close, vote } from './approvals.ts';
import { callResponder, callResponses } from './call-views.ts';
import type { ApprovalContext } from './context.ts';
import { erasedPayment, erasedResult } from './erased.ts';
import { participantOf } from './request.ts';
import { APPROVAL_KINDS, approvalById } from './rows.ts';
import { type Current, findApproval, mayView, visibleApprovals, waitsFor } from './state.ts';
import {
  approvalSchema,
  approvalView,
  approvalViews,
  paymentResponder,
  transferResponses,
  transferResult,
} from './views.ts';

const READ_SCOPE = 'rpc://eth_getTransactionByHash';
const WRITE_SCOPE = 'rpc://eth_sendTransaction';

const MAX_COUNTED = 2_000;

const params = z.object({ id: z.uuid().meta({ description: 'The id of the approval request.' }) });
const listQuery = z.strictObject({
  state: z.enum(APPROVAL_STATES).optional().meta({ description: 'Return only requests in this state.' }),
  kind: z
    .enum(APPROVAL_KINDS)
    .default('payment')
    .meta({ description: 'Return payments and files, contract calls, or both.' }),
  ...pageQuery('requests'),
  all: z
    .enum(['true', 'false'])
    .default('false')
    .meta({ description: `Return all requests. Needs an administrator or the scope ${PAYMENTS_SCOPE}.` }),
});
const approveBody = z
  .strictObject({
    wait: waitSeconds,
    accept: acceptField,
    reviewedVersion: reviewedVersionField,
    callHash: z.string().max(64).optional().meta({
      description: 'Required for a contract call: the `call.hash` of the request that the approver has read.',
    }),
  })
  .prefault({});

function idOf(request: RestRequest): string {
  const parsed = params.safeParse(request.params);
  if (!parsed.success) throw noSuchApproval();
  return parsed.data.id.toLowerCase();
}

export type ApproveFile = (
  found: Current<FileApproval | ErasedApproval>,
  request: RestRequest<{ wait: number }>,
) => Promise<RestResponse>;

export function approvalRoutes(context: ApprovalContext, approveFile: ApproveFile): RestRoute[] {
  return [
    route({
      method: 'GET',
      path: '/v1/approvals',
      scope: READ_SCOPE,
      readerScope: PAYMENTS_SCOPE,
      enrolledOnly: true,
      summary: 'Lists the approval requests that the caller made or may approve, newest first.',
      query: listQuery,
      responses: {
        200: {
          description: 'One page of requests.',
          body: z.strictObject({ approvals: z.array(approvalSchema), next: z.uuid().optional() }),
        },
      },
      async handle({ query, caller }) {
        const { state, kind, limit, before, all } = parseQuery(listQuery, query);
        const isAll = wantsAll(caller, all);
        if (isAll && !readsAllPayments(caller)) throw mayNotListAll();
        const addresses = context.accounts.known().map(({ address }) => address);
        const page = {
          addresses,
          viewer: isAll ? undefined : participantOf(caller),
          state,
          kind,
          before,
          limit: limit + 1,
        };
        if (before !== undefined && !(await approvalById(context.store, before).catch(throwDatabaseError)))
          throw unknownCursor();
        const approvals = await visibleApprovals(context, page).catch(throwDatabaseError);
        return {
          status: 200,
          body: {
            approvals: await approvalViews(context, approvals.slice(0, limit)),
            next: nextPage(approvals, limit),
          },
        };
      },
    }),
    route({
      method: 'GET',
      path: '/v1/me/approvals',
      scope: READ_SCOPE,
      enrolledOnly: true,
      summary: `Counts the requests that wait for the caller's approval, among their newest ${MAX_COUNTED} pending ones.`,
      responses: {
        200: {
          description: 'The number of payments and files, and that of calls.',
          body: z.strictObject({ waiting: z.int(), waitingCalls: z.int() }),
        },
      },
      async handle({ caller }) {
        const [viewer, addresses] = [participantOf(caller), context.accounts.known().map(({ address }) => address)];
        const page = {
          addresses,
          viewer,
          onlyToDecide: true,
          state: 'pending',
          kind: 'any',
          before: undefined,
          limit: MAX_COUNTED,
        } as const;
        const pending = await visibleApprovals(context, page).catch(throwDatabaseError);
        const waiting = pending.filter((each) => waitsFor(each, viewer));
        const waitingCalls = waiting.filter(({ kind }) => kind === 'call').length;
        return { status: 200, body: { waiting: waiting.length - waitingCalls, waitingCalls } };
      },
    }),
    route({
      method: 'GET',
      path: '/v1/approvals/{id}',
      scope: READ_SCOPE,
      readerScope: PAYMENTS_SCOPE,
      enrolledOnly: true,
      summary: 'Returns an approval request to its requester, an approver or an administrator.',
      params,
      responses: {
        200: {
          description: 'The request, or only its state for another user of the account.',
          body: z.union([approvalSchema, restrictedSchema]),
        },
      },
      async handle(request) {
        const approval = await findApproval(context, idOf(request));
        const { caller } = request;
        if (readsAllPayments(caller) || mayView(approval, participantOf(caller))) {
          return { status: 200, body: await approvalView(context, approval) };
        }
        // A file's rows have references, and an erased request may have had one.
        const held = approval.kind === 'file' || approval.kind === 'erased' ? { ...approval, reference: '' } : approval;
        if (!mayLearnState(context, caller, held)) throw noSuchApproval();
        const { id, state, transaction } = approval;
        return { status: 200, body: { id, state, transactionId: transaction?.id, restricted: true } };
      },
    }),
    route({
      method: 'POST',
      path: '/v1/approvals/{id}/approve',
      signs: true,
      quorum: 'notNeeded',
      scope: WRITE_SCOPE,
      enrolledOnly: true,
      summary: "Approves another user's transfer or call. The last approval signs and sends it.",
      note: "Also requires the user's session or password. If signing is refused, the approval stays recorded; repeat the request to try again. For a payment file, the response is that of POST /v1/payment-files: the gateway pays it to its end, and repeating the request follows its progress or continues it after a stop.",
      credentials: ['session', 'password'],
      params,
      body: approveBody,
      responses: {
        200: {
          ...transferResponses[200],
          body: z.union([transferResponses[200].body, paymentFile, callResponses[200].body, erasedPayment]),
        },
        202: {
          ...transferResponses[202],
          body: z.union([
            ...transferResponses[202].body.options,
            paymentFile,
            ...callResponses[202].body.options,
            erasedPayment,
          ]),
        },
        207: { description: 'A payment file is incomplete.', body: paymentFile },
      },
      async handle(request) {
        // An approval is stored with the payees in force, before any lock would bring newer ones.
        await context.policies?.confirmed.load();
        const found = await findApproval(context, idOf(request));
        const { body } = request;
        const caller = { ...request.caller, accept: body.accept, reviewedVersion: body.reviewedVersion };
        if (found.kind === 'file') return approveFile(found, { ...request, caller });
        if (found.kind === 'erased') {
          if (found.remains.kind === 'file') return approveFile(found, request);
          await vote(context, found, caller);
          return erasedResult(context, found, { wait: body.wait, stopWaiting: caller.stopWaiting });
        }
        if (found.kind === 'transfer')
          return transferResult(context, await approve(context, found, caller, body.wait, paymentResponder(context)));
        // A client that knows no calls would show this one as a payment of nothing.
        if (body.callHash !== callHash(found)) throw callNotShown();
        return approve(context, found, caller, body.wait, callResponder(context));
      },
    }),
    closeRoute(context, 'reject', 'Rejects a pending request, as an approver or an administrator.'),
    closeRoute(context, 'withdraw', "Withdraws the caller's pending request."),
  ];
}

function closeRoute(context: ApprovalContext, action: 'reject' | 'withdraw', summary: string): RestRoute {
  return route({
    method: 'POST',
    path: `/v1/approvals/{id}/${action}`,
    quorum: 'notNeeded',
    scope: WRITE_SCOPE,
    enrolledOnly: true,
    summary,
    params,
    body: reasonBody,
    responses: { 200: { description: 'The closed request.', body: approvalSchema } },
    async handle(request) {
      const { caller, body } = request;
      const options = { isAdministrator: isAdministrator(caller), reason: body.reason };
      const closed = await close(context, action, idOf(request), caller, options);
      return { status: 200, body: await approvalView(context, closed) };
    },
  });
}
