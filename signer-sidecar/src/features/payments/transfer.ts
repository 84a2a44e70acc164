import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { tokenCallData } from '../../adapters/geth/erc20.ts';
import type { FileShare, TransactionIntent } from '../../base/intent.ts';
import type { PrivateArgs } from '../../base/private-args.ts';
import type { Account } from '../accounts/accounts.ts';
import type { Moment } from '../payees/timeline.ts';
import type { TransactionRequest } from '../transactions/fields.ts';
import { intentOf } from '../transactions/request.ts';
import type { OutcomeContext } from './context.ts';

/** A validated transfer or mint. Addresses are in lower case. */
export interface Transfer {
  readonly account: Account;
  /** Absent for the native coin. */
  readonly token: string | undefined;
  /** Absent for a transfer of existing funds. */
  readonly operation?: 'mint' | undefined;
  readonly recipient: string;
  /** In base units. */
  readonly amount: bigint;
  readonly reference: string | undefined;
  /** Appends the reference to the token's calldata. */
  readonly sendReference?: true | undefined;
  readonly privacy: PrivateArgs | undefined;
  readonly share?: FileShare | undefined;
  /** Set for a file's row that was examined together with the others. */
  readonly doubts?: readonly Doubt[] | undefined;
  /** Set for a stored request. */
  readonly requested?: Moment | undefined;
  /** Tells a transfer from a call in `Signable`. */
  readonly call?: undefined;
}

/** A signed private transfer whose recipient and amount are no longer stored. */
export type ErasedTransfer = Omit<Transfer, 'recipient' | 'amount'> & { recipient?: undefined; amount?: undefined };

export interface Call {
  /** Absent for a creation. */
  readonly to?: string | undefined;
  /** The whole calldata, or the creation code with its arguments. Hex with 0x. */
  readonly data: string;
  readonly creation?: TransactionIntent['creation'];
  /** The roles that the requester wrote by name. */
  readonly roleNames?: readonly string[] | undefined;
}

/** A validated contract call or creation. */
export interface CallRequest {
  readonly account: Account;
  readonly call: Call;
  /** The coin that the call sends, in wei. */
  readonly amount: bigint;
  readonly privacy: PrivateArgs | undefined;
  readonly requested?: Transfer['requested'];
}

/** A request that the REST API can sign. */
export type Signable = Transfer | CallRequest;

export function requestOf(signable: Signable): TransactionRequest {
  const { account, amount, privacy, call } = signable;
  if (call !== undefined)
    return { from: account.address, ...(call.to && { to: call.to }), value: amount, data: call.data, private: privacy };
  const { token, recipient } = signable;
  const reference = signable.sendReference && signable.reference;
  return token === undefined
    ? { from: account.address, to: recipient, value: amount, data: '0x' }
    : { from: account.address, to: token, value: 0n, data: tokenCallData(signable, reference), private: privacy };
}

export function transferIntent(signable: Signable): TransactionIntent {
  const intent = intentOf('eth_sendTransaction', requestOf(signable));
  return signable.call === undefined
    ? { ...intent, isTransfer: true, reference: signable.reference, file: signable.share }
    : { ...intent, isCall: true, creation: signable.call.creation };
}

/** Returns a transaction's receiver, and the words of its data that can be addresses. */
export function addressesIn({ to, data }: { readonly to?: string | undefined; readonly data: string }): Set<string> {
  // A call's words follow its selector, and those of a constructor follow code of any length.
  const words = data.slice(2 + ((data.length - 2) % 64)).match(/.{64}/g) ?? [];
  const inData = words.filter((word) => word.startsWith('0'.repeat(24))).map((word) => `0x${word.slice(24)}`);
  return new Set([to ?? [], inData].flat());
}

/** Returns the nodes that have the token's state. */
export function chainOf(
  { chain, state }: Pick<OutcomeContext, 'chain' | 'state'>,
  privacy: PrivateArgs | undefined,
): ChainClient {
  return privacy === undefined ? chain : (state ?? chain);
}
