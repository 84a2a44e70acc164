/** Views and responses of a private request whose terms are erased (ADR 0087). */
import type { CallView } from '@quorum-operator/common/contracts/call.ts';
import type { RequestedFile, RowResult } from '@quorum-operator/common/contracts/payment-file.ts';
import { z } from 'zod';
import { approvalClosed, idempotencyConflict, throwDatabaseError } from '../../base/errors.ts';
import type { RestResponse } from '../../base/rest-route.ts';
import { withCreatedAddress } from '../payments/call-response.ts';
import { countOf, totalViews, UNRECORDED } from '../payments/file.ts';
import { transferResponse } from '../payments/response.ts';
import { requestOf, type Signable, transferIntent } from '../payments/transfer.ts';
import { hasPayload } from '../transactions/idempotency.ts';
import { hashOf } from '../transactions/request.ts';
import { type Approval, type ApprovalOf, type ErasedApproval, type StoredRequest, termsOfRequest } from './approval.ts';
import type { ApprovalContext } from './context.ts';
import { fileOutcomeOf, outcomeWithoutAmounts, readFileOutcome } from './file-outcome.ts';
import { erasedRows, inReadingTurn, unsignedTotals } from './file-rows.ts';
import { sameTransfer } from './request.ts';
import { requestedAccount } from './requested.ts';

export const erasedField = z.literal(true).optional().meta({
  description: 'Set for a private request that has ended. Its recipient, amounts and arguments are no longer stored.',
});

export const erasedPayment = transferResponse
  .omit({ receiver: true, amount: true })
  .extend({ erased: erasedField.unwrap() })
  .meta({ id: 'ErasedPayment', description: 'The outcome of an approved private payment whose terms are erased.' });

/** A private call sends no coin. */
export function erasedCall({ address, remains: { contract }, transaction }: ErasedApproval): CallView {
  const summary = contract === undefined ? 'creation of a contract' : 'private call';
  return withCreatedAddress({ summary, to: contract, value: '0' }, address, transaction?.nonce);
}

/** A list leaves out the rows. */
export async function erasedFile(
  context: ApprovalContext,
  approval: ErasedApproval,
  hasRows: boolean,
): Promise<RequestedFile & { rows?: RowResult[] }> {
  const { id, remains } = approval;
  const count = countOf(remains.totals);
  const summary = {
    count,
    signed: count - countOf(await unsignedTotals(context.store, id).catch(throwDatabaseError)),
    totals: await totalViews(context, remains.totals),
  };
  if (!hasRows) return { ...summary, ...outcomeWithoutAmounts(await fileOutcomeOf(context, approval)) };
  return inReadingTurn(async () => {
    const { outcome, signed } = await readFileOutcome(context, approval);
    const byLine = new Map(
      signed.map(({ line, reference, state, transactionId }) => [line, { reference, state, transactionId }]),
    );
    const rows = (await erasedRows(context.store, id)).map((row) => ({
      ...row,
      amountText: UNRECORDED,
      state: 'unpaid' as const,
      ...byLine.get(row.line),
    }));
    return { ...summary, ...outcome, rows };
  });
}

/**
 * Answers a repeated approval of a transfer or a call.
 * @throws RpcError if the request was not signed, or its transaction moved nothing
 */
export async function erasedResult(
  context: ApprovalContext,
  approval: ErasedApproval,
  options: { wait: number; stopWaiting: AbortSignal | undefined },
): Promise<RestResponse> {
  const { id, state, transaction, remains } = approval;
  if (transaction === undefined) throw approvalClosed(id, state);
  const { token, operation, reference, sendReference } = remains;
  const account = requestedAccount(context, approval);
  const privacy = transaction.privateSend!.args;
  const waiting = { ...options, approvalId: id };
  const body = await (remains.kind === 'call'
    ? context.payments.awaitCall({ account, privacy, view: erasedCall(approval) }, transaction, waiting)
    : context.payments
        .awaitTransfer({ account, privacy, token, operation, reference, sendReference }, transaction, waiting)
        .then(({ signed: _, ...paid }) => ({
          ...paid,
          amountText: UNRECORDED,
          warnings: [],
          erased: true,
          unit: undefined,
        })));
  return { status: body.state === 'mined' ? 200 : 202, body, headers: { location: `/v1/transactions/${body.id}` } };
}

/** Asks Tessera whether a request is the one that was signed. One that was closed unsigned has nothing left to differ from. */
export async function repeatsErased(
  context: ApprovalContext,
  { address, transaction, remains }: ErasedApproval,
  request: Signable,
): Promise<boolean> {
  const isSameAccount = context.accounts.lineage(request.account).some((key) => key.address === address);
  if (!isSameAccount || termsOfRequest(request).kind !== remains.kind) return false;
  if (transaction === undefined) return true;
  const asked = { ...requestOf(request), from: address };
  const [signed] = await context.store
    .query<{ raw: string }>('SELECT raw FROM transactions WHERE id = $1 AND request_hash = $2', [
      transaction.id,
      hashOf(asked, transferIntent(request).reference),
    ])
    .catch(throwDatabaseError);
  return signed !== undefined && hasPayload(context, asked, { ...transaction, ...signed, fresh: false });
}

/** Like `sameTransfer`. An erased request gets the terms of the request that repeats it. */
export async function repeatedApproval<Request extends Signable>(
  context: ApprovalContext,
  approval: Approval,
  request: Request,
): Promise<ApprovalOf<Request>> {
  if (approval.kind !== 'erased') return sameTransfer(context, approval, request);
  if (!(await repeatsErased(context, approval, request))) throw idempotencyConflict({ approvalId: approval.id });
  return { ...(approval as StoredRequest), ...termsOfRequest(request) } as ApprovalOf<Request>;
}
