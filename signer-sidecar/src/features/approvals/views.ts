import { callView } from '@quorum-operator/common/contracts/call.ts';
import { shownVersionField } from '@quorum-operator/common/contracts/payee-fields.ts';
import { type RequestedFile, requestedFile } from '@quorum-operator/common/contracts/payment-file.ts';
import { z } from 'zod';
import { approvalClosed, type RpcError, throwDatabaseError } from '../../base/errors.ts';
import type { RestResponse } from '../../base/rest-route.ts';
import { userSchema } from '../../base/rest-shared.ts';
import { addressDoubts } from '../payees/address-doubts.ts';
import { currentVersion, loadHistory, timelineOf } from '../payees/past.ts';
import { withAccepted } from '../payments/acceptance.ts';
import { withCreatedAddress } from '../payments/call-response.ts';
import { outlineCall, reviewCall } from '../payments/call-view.ts';
import { countOf, rowView, totalViews, UNRECORDED } from '../payments/file.ts';
import { fileWarnings } from '../payments/file-warnings.ts';
import { paymentFields } from '../payments/payment-fields.ts';
import { review, reviewFields, unitView } from '../payments/readable.ts';
import { briefly } from '../payments/receipt.ts';
import {
  type ResponseOptions,
  type Sent,
  type TransferFields,
  type TransferResponse,
  transferFields,
  transferResponse,
} from '../payments/response.ts';
import type { Signable, Transfer } from '../payments/transfer.ts';
import type { ReviewedTransfer, Warning } from '../payments/warnings.ts';
import {
  type AnyApproval,
  APPROVAL_STATES,
  type Approval,
  type CallApproval,
  type ErasedApproval,
  type FileApproval,
  type ListedApproval,
  type TransferApproval,
  tokenOf,
} from './approval.ts';
import type { ApprovalContext } from './context.ts';
import { erasedCall, erasedField, erasedFile } from './erased.ts';
import { fileOutcomeOf, readFileOutcome } from './file-outcome.ts';
import { inReadingTurn, unsignedRecipients, unsignedTotals, withRows } from './file-rows.ts';
import { objectionsTo } from './objections.ts';
import { fileNextStep, knownObstacleOf, obstacleOf, progressOf, progressSchema } from './progress.ts';
import { doubtsOfRequest } from './request-doubts.ts';
import { requestedCall, requestedMoment, requestedTransfer, reviewedMoment } from './requested.ts';
import { withCallData } from './rows.ts';
import { type Current, countedVotes, isFullyApproved, underCurrentPolicies } from './state.ts';
import { storedWarnings } from './warning-rows.ts';

/** Stands for the coin in a request's view, which always has a token. */
const NATIVE = 'native';

export const approvalSchema = z
  .strictObject({
    id: z.uuid(),
    state: z.enum(APPROVAL_STATES),
    account: z.string(),
    token: z.string().meta({ description: `The token's address, or "${NATIVE}" for the chain's coin.` }),
    recipient: z.string().optional().meta({
      description:
        'Empty for a payment file. `token` and `amount` are then one of `file.totals`. Absent only if `erased`.',
    }),
    file: requestedFile.optional(),
    call: callView.optional().meta({
      description: 'Set for a contract call. `recipient` is then empty, and `amount` is the coin that it sends.',
    }),
    amount: z
      .string()
      .optional()
      .meta({ description: 'Amount in base units, as a decimal string. Absent only if `erased`.' }),
    reference: z.string().optional(),
    sendReference: transferResponse.shape.sendReference,
    private: z.boolean(),
    erased: erasedField,
    ...paymentFields,
    user: userSchema,
    requestedAt: z.iso.datetime(),
    expiresAt: z.iso.datetime(),
    policy: z.string(),
    policyVersion: shownVersionField,
    required: z.strictObject({ count: z.int(), roles: z.array(z.string()) }),
    approvers: z
      .array(z.strictObject({ ...userSchema.shape, at: z.iso.datetime() }))
      .meta({ description: 'The approvals that count, or that counted when the request was signed or closed.' }),
    transactionId: z.uuid().optional().meta({ description: 'Set for a signed request, except that of a file.' }),
    closedBy: userSchema.optional(),
    reason: z.string().optional().meta({ description: 'Why the request was rejected or withdrawn.' }),
    ...progressSchema.shape,
    ...reviewFields,
  })
  .meta({ id: 'Approval' });
type ApprovalView = z.output<typeof approvalSchema>;

export const awaitingApproval = z
  .strictObject({
    ...transferResponse.pick({
      id: true,
      account: true,
      receiver: true,
      token: true,
      amount: true,
      reference: true,
      sendReference: true,
    }).shape,
    ...paymentFields,
    state: z.literal('awaiting_approval'),
    approval: approvalSchema,
    ...reviewFields,
  })
  .meta({ id: 'AwaitingApproval' });

export type ApprovalResponse = TransferResponse | z.output<typeof awaitingApproval>;

/** Writes the response to a request that is signed, or that is stored as an approval request in any state. */
export interface Responder<Kind extends Approval, Request extends Signable, Response> {
  requestOf(approval: Kind): Request;
  signed(request: Request, sent: Sent, options: ResponseOptions): Promise<Response>;
  stored(approval: Kind, options: ResponseOptions): Promise<Response>;
}

export const paymentResponder = (
  context: ApprovalContext,
): Responder<TransferApproval, Transfer, ApprovalResponse> => ({
  requestOf: (approval) => requestedTransfer(context, approval),
  signed: context.payments.awaitTransfer,
  stored: (approval, options) => approvalResponse(context, approval, options),
});

export async function approvalView(context: ApprovalContext, approval: Current<Approval>): Promise<ApprovalView> {
  return reviewed(context, approval, viewOf(approval, await obstacleOf(context, approval)), true);
}

const shownMoment = (approval: AnyApproval) => (approval.state === 'pending' ? undefined : reviewedMoment(approval));

function fileDetails(context: ApprovalContext, approval: FileApproval): Promise<Partial<RequestedFile>> {
  const { store } = context;
  return withRows(store, approval.id, requestedTransfer(context, approval), async (rows) => {
    const { outcome, signed } = await readFileOutcome(context, approval);
    const byLine = new Map(signed.map(({ line, state, transactionId }) => [line, { state, transactionId }]));
    const unsigned = rows.filter(({ line }) => !byLine.has(line));
    const file = { rows, warnings: await storedWarnings(store, approval.id) };
    const doubts = approval.state === 'pending' ? await context.payments.doubtsOf(unsigned) : [];
    return {
      ...outcome,
      signed: signed.length,
      rows: rows.map((row) =>
        Object.assign(
          rowView(context, row, row.signed ? reviewedMoment(approval) : shownMoment(approval)),
          outcome && (byLine.get(row.line) ?? { state: 'unpaid' as const }),
        ),
      ),
      warnings: await fileWarnings(context, file, unsigned, doubts, approval.accepted),
    };
  });
}

async function reviewed(
  context: ApprovalContext,
  approval: AnyApproval,
  view: ApprovalView,
  hasRows: boolean,
): Promise<ApprovalView> {
  if (approval.kind === 'erased') return erasedView(context, approval, view, hasRows);
  await loadHistory(context, [approval.requestedVersion, approval.reviewedVersion]).catch(throwDatabaseError);
  const objections = await objectionsTo(context, approval).catch(throwDatabaseError);
  if (approval.kind === 'call') {
    const { call } = approval;
    const then = { ...context, moment: shownMoment(approval) };
    const found =
      hasRows && 'data' in call
        ? await reviewCall(then, requestedCall(context, { ...approval, call }))
        : await outlineCall(then, approval);
    const doubts = 'data' in call ? await pendingDoubts(context, { ...approval, call }) : [];
    return {
      ...view,
      // A client that knows no calls shows only this text.
      amountText: found.call.summary,
      call: withCreatedAddress(found.call, approval.address, approval.transaction?.nonce),
      warnings: [...objections, ...doubts, ...found.warnings],
    };
  }
  const { id, token, unit } = approval;
  if (approval.kind === 'transfer') {
    const transferTerms = { recipient: approval.recipient, amount: String(approval.amount) };
    const { warnings, ...readable } = await review(
      context,
      { ...view, ...transferTerms, token, unit },
      shownMoment(approval),
    );
    return {
      ...view,
      ...readable,
      warnings: [...objections, ...(await pendingDoubts(context, approval)), ...warnings],
    };
  }
  const { file } = approval;
  const totals = await totalViews(context, file.totals);
  const details: Partial<RequestedFile> | undefined = await (hasRows ? fileDetails : fileOutcomeOf)(context, approval);
  const count = countOf(totals);
  const signed = details?.signed ?? count - countOf(await unsignedTotals(context.store, id).catch(throwDatabaseError));
  return {
    ...view,
    ...unitView(token, context.units.known(token)),
    transactionId: undefined,
    // A client that knows no files shows only this text.
    amountText: totals.map((total) => total.amountText).join(' + '),
    warnings: [...objections, ...(details?.warnings ? [] : await firstAddressDoubts(context, approval))],
    nextStep: fileNextStep(approval, details?.progress, view.nextStep),
    file: { name: file.name, count, signed, totals, ...details },
  };
}

async function erasedView(
  context: ApprovalContext,
  approval: ErasedApproval,
  view: ApprovalView,
  hasRows: boolean,
): Promise<ApprovalView> {
  const { kind } = approval.remains;
  const call = kind === 'call' ? erasedCall(approval) : undefined;
  const file = kind === 'file' ? await erasedFile(context, approval, hasRows) : undefined;
  const ofFile = file && { transactionId: undefined, nextStep: fileNextStep(approval, file.progress, undefined) };
  return { ...view, amountText: call?.summary ?? UNRECORDED, warnings: [], call, file, ...ofFile };
}

/** A list omits a file's rows and their warnings, but must not make such a file look harmless. */
async function firstAddressDoubts(context: ApprovalContext, approval: FileApproval): Promise<Warning[]> {
  if (approval.state !== 'pending' || timelineOf(context).timeline.isEmpty) return [];
  const firsts = new Map<string, Warning>();
  await inReadingTurn(async () => {
    for (const { recipient } of await unsignedRecipients(context.store, approval.id))
      for (const doubt of await addressDoubts(context, recipient, { requested: requestedMoment(approval) }))
        if (!firsts.has(doubt.reason)) firsts.set(doubt.reason, doubt);
  });
  return withAccepted([...firsts.values()], approval.accepted);
}

async function pendingDoubts(context: ApprovalContext, approval: TransferApproval | CallApproval): Promise<Warning[]> {
  if (approval.state !== 'pending') return [];
  const stored = await storedWarnings<Warning>(context.store, approval.id).catch(throwDatabaseError);
  return withAccepted([...stored, ...(await doubtsOfRequest(context, approval))], approval.accepted);
}

/** Simulates only the payments that have all their approvals, and none after a node has failed, so that a list stays fast. */
export async function approvalViews(
  context: ApprovalContext,
  approvals: readonly Current<ListedApproval>[],
): Promise<ApprovalView[]> {
  const views: ApprovalView[] = [];
  let hasNode = true;
  for (const approval of approvals) {
    const obstacle: RpcError | undefined =
      hasNode && approval.kind !== 'call' && isFullyApproved(approval)
        ? await obstacleOf(context, approval)
        : await knownObstacleOf(context, approval);
    if (obstacle !== undefined && obstacle.httpStatus >= 500) hasNode = false;
    views.push(viewOf(approval, obstacle));
  }
  const listed = await withCallData(context.store, approvals).catch(throwDatabaseError);
  return Promise.all(views.map((view, at) => reviewed(context, listed[at]!, view, false)));
}

function termsView(approval: AnyApproval): Partial<ApprovalView> & Pick<ApprovalView, 'private'> {
  if (approval.kind === 'erased') {
    const { reference, sendReference, operation } = approval.remains;
    const parties = approval.transaction?.privateSend?.args;
    return { reference, sendReference, private: true, erased: true, ...parties, operation };
  }
  const { amount, privacy } = approval;
  const transfer = approval.kind === 'transfer' ? approval : undefined;
  return {
    recipient: transfer?.recipient ?? '',
    amount: amount.toString(),
    reference: transfer?.reference,
    sendReference: approval.kind === 'call' ? undefined : approval.sendReference,
    private: privacy !== undefined,
    ...privacy,
    operation: transfer?.operation,
  };
}

function viewOf(approval: Current<AnyApproval>, obstacle: RpcError | undefined): ApprovalView {
  const { id, state, address, requester, required } = approval;
  return {
    id,
    state,
    account: address,
    token: tokenOf(approval) ?? NATIVE,
    ...termsView(approval),
    user: { issuer: requester.issuer, subject: requester.subject },
    requestedAt: approval.requestedAt,
    expiresAt: approval.expiresAt,
    policy: required.policy,
    policyVersion: approval.policyVersion,
    required: { count: required.count, roles: [...required.roles] },
    approvers: countedVotes(approval).map(({ issuer, subject, at }) => ({ issuer, subject, at })),
    transactionId: approval.transaction?.id,
    closedBy: approval.closedBy,
    reason: approval.reason,
    ...progressOf(approval, obstacle),
  };
}

/** @throws RpcError if the request can no longer be signed, or its transaction moved nothing */
export async function approvalResponse(
  context: ApprovalContext,
  approval: TransferApproval,
  options: ResponseOptions,
): Promise<ApprovalResponse> {
  const { id, state, transaction } = approval;
  const transfer = requestedTransfer(context, approval);
  if (transaction !== undefined)
    return context.payments.awaitTransfer(transfer, transaction, { ...options, approvalId: id });
  if (state !== 'pending') throw approvalClosed(id, state);
  const view = await approvalView(context, await underCurrentPolicies(context, approval));
  const warnings = view.warnings?.filter(({ accepted, reason }) => accepted || reason === 'former_address');
  return { id, state: 'awaiting_approval', ...transferFields(transfer), approval: view, warnings };
}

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
  context: ApprovalContext,
  response: ApprovalResponse | ({ dryRun: true; warnings?: Warning[] | undefined } & TransferFields),
  amountUnits?: ReviewedTransfer['amountUnits'],
): Promise<RestResponse> {
  const { warnings: accepted = [], signed, ...fields }: typeof response & Pick<TransferResponse, 'signed'> = response;
  const moment = 'hash' in response ? (signed ?? { policyVersion: currentVersion(context) }) : undefined;
  // The response to a payment must not fail for a name.
  if ('dryRun' in response || signed) await briefly(loadHistory(context, [signed?.policyVersion]));
  const body = {
    ...fields,
    ...(await review(context, { ...response, recipient: response.receiver, amountUnits }, moment)),
    unit: undefined,
  };
  body.warnings.unshift(...accepted);
  if ('dryRun' in response) return { status: 200, body };
  const location = `/v1/${response.state === 'awaiting_approval' ? 'approvals' : 'transactions'}/${response.id}`;
  return { status: response.state === 'mined' ? 200 : 202, body, headers: { location } };
}
