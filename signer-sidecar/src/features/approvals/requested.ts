/**
 * Turns a stored request, in any state, into what it asks to sign. Each function throws RpcError if the request belongs
 * to another signer that shares the database.
 */
import { ZeroAddress } from 'ethers';
import { noSuchApproval } from '../../base/errors.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import type { Moment } from '../payees/timeline.ts';
import { candidateKeys } from '../payments/paying-key.ts';
import { type CallRequest, type Transfer, transferIntent } from '../payments/transfer.ts';
import type { AnyApproval, CallApproval, FileApproval, StoredRequest, TransferApproval } from './approval.ts';
import type { ApprovalContext } from './context.ts';

function storedAccount({ accounts }: ApprovalContext, approval: StoredRequest): Account {
  const stored = accounts.known().find(({ address }) => address === approval.address);
  if (stored === undefined) throw noSuchApproval();
  return stored;
}

export const requestedMoment = ({ requestedVersion, requestedAt }: StoredRequest): Moment => ({
  policyVersion: requestedVersion,
  at: requestedAt,
});

/** Returns when a request's payees were last shown. Its payment, if any, went to those payees. */
export const reviewedMoment = ({ reviewedVersion, requestedAt, votes }: StoredRequest): Moment => ({
  policyVersion: reviewedVersion,
  at: votes.at(-1)?.at ?? requestedAt,
});

/** For a file, returns its total as a transfer to the zero address, with the terms that its rows share. */
export function requestedTransfer(context: ApprovalContext, approval: TransferApproval | FileApproval): Transfer {
  const stored = storedAccount(context, approval);
  const { token, amount, sendReference, privacy } = approval;
  const { operation, recipient = ZeroAddress, reference }: Partial<Transfer> = approval.kind === 'file' ? {} : approval;
  // A pending request passes to the successor of a retired key.
  const keys =
    approval.state === 'pending' ? candidateKeys(context, { account: stored, operation, recipient }) : [stored];
  const account = keys.includes(stored) ? stored : keys[0]!;
  return {
    account,
    operation,
    token,
    recipient,
    amount,
    reference,
    sendReference,
    privacy,
    requested: requestedMoment(approval),
  };
}

export function requestedCall(context: ApprovalContext, approval: CallApproval): CallRequest {
  const { call, amount, privacy } = approval;
  return { account: storedAccount(context, approval), call, amount, privacy, requested: requestedMoment(approval) };
}

export function requestedAccount(context: ApprovalContext, approval: AnyApproval): Account {
  if (approval.kind === 'call' || approval.kind === 'erased') return storedAccount(context, approval);
  return requestedTransfer(context, approval).account;
}

/** Returns what the policies examine. The start of a listed call is enough for every rule. */
export function requestedIntent(context: ApprovalContext, approval: AnyApproval): TransactionIntent {
  if (approval.kind === 'erased') {
    const to = approval.remains.token ?? approval.remains.contract;
    return { kind: 'transaction', method: 'eth_sendTransaction', to, value: 0n, data: '0x', private: true };
  }
  if (approval.kind !== 'call') return transferIntent(requestedTransfer(context, approval));
  const { call, amount, privacy } = approval;
  const data = 'data' in call ? call.data : call.dataStart;
  return transferIntent({ account: storedAccount(context, approval), call: { ...call, data }, amount, privacy });
}
