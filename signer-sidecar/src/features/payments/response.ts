import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import { strandedStepField } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { ZeroAddress } from 'ethers';
import { z } from 'zod';
import { type Receipt, receiptOf } from '../../adapters/geth/receipts.ts';
import { type Revert, revertText, whyReverted } from '../../adapters/geth/revert.ts';
import {
  givenUp,
  notMoved,
  reverted,
  transactionCancelled,
  transactionRejected,
  unconfirmed,
} from '../../base/errors.ts';
import type { Moment } from '../payees/timeline.ts';
import { strandedStep } from '../transactions/next-step.ts';
import { markMined, type StoredTransaction } from '../transactions/rows.ts';
import { asAccepted } from './acceptance.ts';
import type { PaymentContext } from './context.ts';
import { feeFields, feesOf } from './fees.ts';
import { momentOf, type TransactionView, transactionById } from './history-rows.ts';
import { storedOutcomes } from './outcome-rows.ts';
import { currentOutcome, outcomeOfReceipt, partyOf, type SentPayment, type TransferOutcome } from './outcomes.ts';
import { paymentFields } from './payment-fields.ts';
import { movedFields, reviewFields } from './readable.ts';
import { briefly, waitForOutcome } from './receipt.ts';
import { type ErasedTransfer, requestOf, type Transfer } from './transfer.ts';

/** Each request that waits for a receipt holds an in-flight slot. Requests beyond this limit return immediately. */
const MAX_WAITING = 64;

/** A node finds a revert reason by repeating the call. */
export const REASON_ERASED = 'its reason is unknown, because the private terms are erased';

export const transferResponse = z
  .strictObject({
    id: z.uuid(),
    hash: z.string(),
    state: z.enum(['sent', 'mined']),
    account: z.string(),
    receiver: z.string(),
    token: z.string().optional(),
    amount: z.string().meta({ description: 'Amount in base units, as a decimal string.' }),
    reference: z.string().optional(),
    sendReference: z.literal(true).optional().meta({ description: 'Set if the transaction carries the reference.' }),
    approvalId: z.uuid().optional().meta({ description: 'The approval request that the transfer was signed for.' }),
    received: z.string().optional().meta({
      description:
        "Base units that the recipient received, according to the token's events or balances. Less than amount if the token charges a fee.",
    }),
    blockNumber: z.int().optional(),
    gasUsed: z.string().optional(),
    nextStep: strandedStepField,
    ...paymentFields,
    ...reviewFields,
    ...movedFields,
    ...feeFields,
  })
  .meta({ id: 'TransferAnswer' });
/** `unit` is the recorded one, from which `review` writes the amounts. `signed` is set for an earlier payment. */
export type TransferResponse = z.output<typeof transferResponse> & {
  unit?: Unit | undefined;
  signed?: Moment | undefined;
};

export type ResponseTo<Paid> = Paid extends Transfer ? TransferResponse : Omit<TransferResponse, 'receiver' | 'amount'>;

let waiting = 0;

export type Sent = Pick<StoredTransaction, 'id' | 'hash' | 'nonce' | 'privateSend'> & {
  readonly fresh?: boolean;
  /** The doubts that the request accepted. Absent if it repeats an earlier one. */
  readonly doubts?: readonly Doubt[];
};

interface Finished extends TransferOutcome {
  /** Absent for a private transfer that no party has reported. */
  readonly receipt: Receipt | undefined;
  readonly inDoubt?: true | undefined;
}

export interface ResponseOptions {
  /** Seconds to wait for the receipt. */
  readonly wait: number;
  readonly stopWaiting: AbortSignal | undefined;
  readonly approvalId?: string;
}

/**
 * @returns state `mined`, or `sent` if mining takes longer than the caller waits
 * @throws RpcError `reverted` or `not_moved` for a mined transaction that moved nothing, and `outcome_unknown` for an
 * unconfirmed one
 */
export async function awaitTransfer<Paid extends Transfer | ErasedTransfer>(
  context: PaymentContext,
  transfer: Paid,
  sent: Sent,
  options: ResponseOptions,
): Promise<ResponseTo<Paid>>;
export async function awaitTransfer(
  context: PaymentContext,
  transfer: Transfer | ErasedTransfer,
  sent: Sent,
  { wait, stopWaiting, approvalId }: ResponseOptions,
): Promise<ResponseTo<ErasedTransfer>> {
  const { id } = sent;
  const view = sent.fresh ? undefined : await briefly(transactionById(context.store, id));
  const response = {
    id,
    hash: sent.hash,
    state: 'sent' as const,
    ...transferFields(transfer),
    approvalId,
    ...(sent.doubts?.length && { warnings: asAccepted(sent.doubts) }),
  };
  const payment = sentPayment(transfer, sent);
  const party = partyOf(context, payment.tessera);
  const finished =
    (sent.fresh ? undefined : await finishedEarlier(context, payment, view).catch(() => undefined)) ??
    (await awaitOutcome(context, payment, wait, stopWaiting));
  const recorded = view && { unit: view.unit, signed: momentOf(view) };
  if (finished === undefined || finished.outcome === 'unknown') {
    await briefly(context.sender.recordSent(id));
    return { ...response, ...recorded, ...(!finished && strandedStep(context, response.account)) };
  }
  const { outcome, received, debited, settlement, receipt, inDoubt } = finished;
  const transaction = {
    ...response,
    state: 'mined' as const,
    ...(receipt && (await recordMined(context, payment, receipt))),
  };
  if (outcome === 'moved') return { ...transaction, received, debited, ...recorded };
  if (outcome === 'not_moved') throw notMoved({ transaction, settlement });
  if (outcome === 'unconfirmed') throw unconfirmed(inDoubt ? { ...transaction, state: 'replaced' } : transaction);
  if (transfer.amount === undefined) throw reverted(REASON_ERASED, { transaction });
  const payload = transfer.privacy && requestOf(transfer).data;
  const revert: Revert = (party && receipt && (await briefly(whyReverted(party, receipt.hash, receipt, payload)))) ?? {
    kind: 'silent',
  };
  throw reverted(revertText(revert), { revert, transaction });
}

export type TransferFields = Pick<
  TransferResponse,
  'account' | 'receiver' | 'token' | 'amount' | 'reference' | 'sendReference' | keyof typeof paymentFields
>;

export function transferFields(transfer: Transfer): TransferFields;
export function transferFields(transfer: Transfer | ErasedTransfer): Omit<TransferFields, 'receiver' | 'amount'>;
export function transferFields(transfer: Transfer | ErasedTransfer): object {
  const { account, recipient: receiver, token, amount, reference, sendReference, operation, privacy } = transfer;
  return {
    account: account.address,
    receiver,
    token,
    amount: amount?.toString(),
    reference,
    sendReference,
    operation,
    ...privacy,
  };
}

function sentPayment(
  { account, operation, token, recipient, amount }: Transfer | ErasedTransfer,
  { id, hash, privateSend }: Sent,
): SentPayment {
  const from = operation === 'mint' ? ZeroAddress : account.address;
  return {
    id,
    hash,
    tessera: privateSend?.manager,
    isPrivate: privateSend !== undefined,
    token,
    from,
    to: recipient,
    amount,
  };
}

/** Returns the outcome of a repeated transfer without waiting for a block. Without a receipt, the record may know it. */
async function finishedEarlier(
  context: PaymentContext,
  payment: SentPayment,
  view: TransactionView | undefined,
): Promise<Finished | undefined> {
  const { id, hash, tessera } = payment;
  const party = partyOf(context, tessera);
  const receipt = party && (await briefly(receiptOf(party, hash)));
  if (receipt !== undefined) {
    const stored = (await storedOutcomes(context.store, [id])).get(id);
    return { receipt, ...(stored ?? (await outcomeOfReceipt(context, payment, receipt))) };
  }
  if (view?.state !== 'mined' && !view?.inDoubt) return undefined;
  const recorded = await briefly(currentOutcome(context, view));
  if (recorded === undefined || recorded.outcome === 'unknown') return undefined;
  const { receipt: row } = view;
  return {
    ...recorded,
    inDoubt: view.inDoubt,
    receipt: row && { ...row, hash: view.hash, ok: row.status === 'success', gasUsed: BigInt(row.gasUsed), logs: [] },
  };
}

/** Stores the receipt before the client learns of it, so that the transaction's state does not go back. */
async function recordMined(
  context: PaymentContext,
  { id }: SentPayment,
  { hash, blockNumber, ok, gasUsed }: Receipt,
): Promise<Partial<TransferResponse>> {
  const mined = { blockNumber, gasUsed: Number(gasUsed) };
  const [fees] = await Promise.all([
    briefly(feesOf(context, [{ id, hash, receipt: { ...mined, status: ok ? 'success' : 'reverted' } }])),
    briefly(markMined(context.store, [{ id, hash, ...mined, receiptStatus: ok ? 1 : 0 }])),
  ]);
  return { hash, blockNumber, gasUsed: String(gasUsed), ...fees?.get(id) };
}

async function awaitOutcome(
  context: PaymentContext,
  payment: SentPayment,
  seconds: number,
  stopWaiting: AbortSignal | undefined,
): Promise<Finished | undefined> {
  const chain = partyOf(context, payment.tessera);
  if (chain === undefined || seconds === 0) return undefined;
  return whileWaiting(async (): Promise<Finished | undefined> => {
    const outcome = await waitForOutcome(
      { ...context, chain },
      payment,
      performance.now() + seconds * 1000,
      stopWaiting,
    );
    if (outcome.kind === 'pending') return undefined;
    if (outcome.kind === 'mined') {
      const { receipt } = outcome;
      return { receipt, ...(await outcomeOfReceipt(context, { ...payment, hash: receipt.hash }, receipt)) };
    }
    const { id, hash, state, reason = '', inDoubt, cancellation, cancelled } = outcome.transaction;
    if (inDoubt) return { outcome: 'unconfirmed', receipt: undefined, inDoubt };
    if (cancelled) throw transactionCancelled(id);
    if (state === 'failed') throw givenUp(id, hash, reason);
    if (cancellation !== undefined) throw transactionCancelled(id);
    throw transactionRejected(
      `the transaction ${hash} was ${state}: ${reason}`,
      'No funds were transferred. Send the transfer again.',
    );
  });
}

/** Runs a wait for a receipt, or returns undefined at once if too many requests are waiting. */
export async function whileWaiting<T>(wait: () => Promise<T>): Promise<T | undefined> {
  if (waiting >= MAX_WAITING) return undefined;
  waiting += 1;
  try {
    return await wait();
  } finally {
    waiting -= 1;
  }
}
