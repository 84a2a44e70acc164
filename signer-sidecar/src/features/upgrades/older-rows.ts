/** Reads the payments that earlier releases stored, and writes what their gateways need to read new ones. */
import type { Payment } from '@quorum-operator/common/formats/audit/entry.ts';
import { Transaction } from 'ethers';
import type { Queries } from '../../adapters/store/store.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import { NO_DISCLOSURE, paymentOf } from '../policies/disclosure.ts';

/** Decodes a transaction that was stored without a row in `payments`. `tokensOnly` ignores its coin. */
export function decodePayment(raw: string, privateSend?: PrivateSend, tokensOnly = false): Payment | undefined {
  const { to, value, data } = Transaction.from(raw);
  if (to === null) return undefined;
  if (privateSend !== undefined) return privateSend.transfer && { token: to.toLowerCase() };
  const call = { to: to.toLowerCase(), value: tokensOnly ? 0n : value, data, private: false };
  return paymentOf({ kind: 'transaction', method: 'eth_sendTransaction', ...call }, NO_DISCLOSURE);
}

/** Marks a private transfer for gateways that do not read `payments`. They would list a marked mint as not_moved. */
export function withTransferFlag(send: PrivateSend, payment: Payment | undefined): PrivateSend {
  return payment && payment.operation !== 'mint' ? { ...send, transfer: true } : send;
}

/** Release 0.3.0 reads this flag instead of `payment_outcomes`. */
export async function setUnpaidFlag(queries: Queries, id: string, unpaid: boolean): Promise<void> {
  await queries.query('UPDATE payments SET unpaid = $2 WHERE transaction_id = $1 AND unpaid <> $2', [id, unpaid]);
}
