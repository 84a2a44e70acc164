/** Waits for the receipt of a signed call. Unlike a payment, a call has no outcome beyond its receipt. */
import { type CallView, callView } from '@quorum-operator/common/contracts/call.ts';
import { getCreateAddress } from 'ethers';
import { z } from 'zod';
import { revertText, whyReverted } from '../../adapters/geth/revert.ts';
import { givenUp, reverted, transactionCancelled, transactionRejected } from '../../base/errors.ts';
import { markMined } from '../transactions/rows.ts';
import { asAccepted } from './acceptance.ts';
import { reviewCall } from './call-view.ts';
import type { PaymentContext } from './context.ts';
import { partyOf } from './outcomes.ts';
import { partyFields } from './payment-fields.ts';
import { briefly, waitForOutcome } from './receipt.ts';
import { REASON_ERASED, type ResponseOptions, type Sent, whileWaiting } from './response.ts';
import type { CallRequest } from './transfer.ts';
import { warningsField } from './warnings.ts';

export const callFields = { account: z.string(), call: callView, warnings: warningsField, ...partyFields };

export const signedCall = z
  .strictObject({
    id: z.uuid(),
    hash: z.string(),
    state: z.enum(['sent', 'mined']),
    approvalId: z.uuid().optional(),
    blockNumber: z.int().optional(),
    gasUsed: z.string().optional(),
    ...callFields,
  })
  .meta({ id: 'SignedCall' });
export type SignedCall = z.output<typeof signedCall>;

export const withCreatedAddress = (call: CallView, from: string, nonce: number | undefined): CallView =>
  call.to !== undefined || nonce === undefined
    ? call
    : { ...call, contractAddress: getCreateAddress({ from, nonce }).toLowerCase() };

/** A signed private call whose data is no longer stored. */
export type ErasedCall = Pick<CallRequest, 'account' | 'privacy'> & { readonly view: CallView };

/** @throws RpcError `reverted` for a mined call that the contract refused */
export async function awaitCall(
  context: PaymentContext,
  request: CallRequest | ErasedCall,
  { id, hash, nonce, privateSend, doubts = [] }: Sent,
  { wait, stopWaiting, approvalId }: ResponseOptions,
): Promise<SignedCall> {
  const account = request.account.address;
  const { call, warnings } =
    'view' in request ? { call: request.view, warnings: [] } : await reviewCall(context, request);
  const terms = {
    id,
    approvalId,
    account,
    call: withCreatedAddress(call, account, nonce),
    warnings: [...asAccepted(doubts), ...warnings],
    ...request.privacy,
  };
  const chain = partyOf(context, privateSend?.manager);
  const deadline = performance.now() + wait * 1_000;
  const outcome =
    chain && (await whileWaiting(() => waitForOutcome({ ...context, chain }, { id, hash }, deadline, stopWaiting)));
  if (outcome === undefined || outcome.kind === 'pending') {
    await briefly(context.sender.recordSent(id));
    return { ...terms, hash, state: 'sent' };
  }
  if (outcome.kind === 'ended') {
    const { state, reason = '', cancellation, cancelled } = outcome.transaction;
    if (cancelled) throw transactionCancelled(id);
    if (state === 'failed') throw givenUp(id, hash, reason);
    if (cancellation !== undefined) throw transactionCancelled(id);
    throw transactionRejected(
      `the transaction ${hash} was ${state}: ${reason}`,
      "Check the contract's state before you repeat the call.",
    );
  }
  const { receipt } = outcome;
  const { blockNumber, gasUsed, ok } = receipt;
  await briefly(
    markMined(context.store, [
      { id, hash: receipt.hash, blockNumber, gasUsed: Number(gasUsed), receiptStatus: ok ? 1 : 0 },
    ]),
  );
  const mined = { ...terms, hash: receipt.hash, state: 'mined' as const, blockNumber, gasUsed: String(gasUsed) };
  if (ok) return mined;
  if ('view' in request) throw reverted(REASON_ERASED, { transaction: mined });
  const payload = request.privacy && request.call.data;
  const revert = (await briefly(whyReverted(chain!, receipt.hash, receipt, payload))) ?? { kind: 'silent' as const };
  throw reverted(revertText(revert), { revert, transaction: { ...mined, call } });
}
