import type { ChainClient } from '../../adapters/geth/chain.ts';
import { tokenCallData } from '../../adapters/geth/erc20.ts';
import type { FileShare, TransactionIntent } from '../../base/intent.ts';
import type { PrivateArgs } from '../../base/private-args.ts';
import type { Account } from '../accounts/accounts.ts';
import type { TransactionRequest } from '../transactions/fields.ts';
import { intentOf } from '../transactions/request.ts';
import type { OutcomeContext } from './context.ts';

/** A validated transfer, or with `call`, a contract call that sends `amount` of the coin. Addresses are in lower case. */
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
  readonly call?: CallRequest['call'] | undefined;
}

/** `recipient` is the first address among the arguments, or else the call's hash. Only a rejection is matched by it. */
export interface CallRequest extends Transfer {
  readonly call: {
    /** Absent for a creation. */
    readonly to?: string | undefined;
    readonly data: string;
    readonly creation?: TransactionIntent['creation'];
    /** Set in a list, whose `data` is only the start, and must not be signed. */
    readonly dataBytes?: number | undefined;
  };
}

export function requestOf(transfer: Transfer): TransactionRequest {
  const { account, token, recipient, amount, privacy, call } = transfer;
  if (call !== undefined)
    return { from: account.address, ...(call.to && { to: call.to }), value: amount, data: call.data, private: privacy };
  const reference = transfer.sendReference && transfer.reference;
  return token === undefined
    ? { from: account.address, to: recipient, value: amount, data: '0x' }
    : { from: account.address, to: token, value: 0n, data: tokenCallData(transfer, reference), private: privacy };
}

export function transferIntent(transfer: Transfer): TransactionIntent {
  return {
    ...intentOf('eth_sendTransaction', requestOf(transfer)),
    ...(transfer.call ? { isCall: true, creation: transfer.call.creation } : { isTransfer: true }),
    reference: transfer.reference,
    file: transfer.share,
  };
}

/** Returns the nodes that have the token's state. */
export function chainOf(
  { chain, state }: Pick<OutcomeContext, 'chain' | 'state'>,
  privacy: PrivateArgs | undefined,
): ChainClient {
  return privacy === undefined ? chain : (state ?? chain);
}
