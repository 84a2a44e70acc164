import { conflict, failed } from './kinds.ts';
import type { RpcError } from './rpc-error.ts';

/** Has the reason `outcome_unknown`, because clients read 200 as paid and a refusal as not paid. */
export const unconfirmed = (transaction: { id: string; hash: string; state?: string }): RpcError =>
  failed(
    'outcome_unknown',
    transaction.state === 'replaced'
      ? `another transaction took the nonce of ${transaction.hash}, and may have made this payment`
      : `the transaction ${transaction.hash} was mined, but neither the token's events nor its balances show whether it paid the recipient`,
    `Do not pay again. Check with the recipient, then ask an administrator to run kubectl quorum settle ${transaction.id} with --as paid or --as not-paid, and --reason.`,
    { outcome: 'unconfirmed', transactionId: transaction.id, hash: transaction.hash, transaction },
  );

/** @param outcome the payment's outcome, or its state if it is not mined */
export const notUnconfirmed = (outcome: string): RpcError =>
  conflict(
    'not_unconfirmed',
    `only an unconfirmed payment can be settled, and this one is ${outcome}`,
    ['signed', 'sent', 'unknown'].includes(outcome)
      ? 'Wait until the transaction is mined and a node can supply its receipt, then check its outcome.'
      : 'This outcome is final. If a payment is still due, send it with a new Idempotency-Key and a free reference.',
    { outcome },
  );
