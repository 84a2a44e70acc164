import { COIN, formatAmount, type Unit, withToken } from '@quorum-operator/common/ethereum/amounts.ts';
import { failed, invalid, notFound } from './kinds.ts';
import { codes, RpcError } from './rpc-error.ts';

// --- transfers

/** Amounts are in base units, or in wei where `token` is empty. */
export const insufficientFunds = (
  found: { account: string; balance: bigint; pending: bigint; needed: bigint; token: string },
  unit?: Unit,
) => {
  const { account, balance, pending, needed, token } = found;
  const text = (amount: bigint) => formatAmount(amount, token === '' ? COIN : unit);
  return new RpcError(
    codes.server,
    `insufficient funds: the account has ${withToken(text(balance), token || undefined)}, of which pending transactions spend ${text(pending)}, and ${text(needed)} are needed${token === '' ? `. The address to fund is ${account}` : ''}`,
    {
      reason: 'insufficient_funds',
      account,
      balance: String(balance),
      pending: String(pending),
      needed: String(needed),
      ...(token === '' ? {} : { token }),
      action: `Send less, or fund ${account}. Nothing was signed and no nonce was used.`,
    },
    { httpStatus: 422 },
  );
};

/** Also returned for another user's transaction. */
export const noSuchTransaction = (
  action = 'Use an id from GET /v1/transactions. A transfer that needed approval is at GET /v1/approvals/{id}, which names its transaction once it is signed.',
) => notFound('not_found', 'no such transaction', action);

export const wouldRevert = (why: string, revert: object) =>
  new RpcError(
    codes.server,
    `the contract would revert: ${why}`,
    { reason: 'would_revert', revert, action: 'Check the revert reason. Nothing was signed and no nonce was used.' },
    { httpStatus: 422 },
  );

export const tokenRefusesReference = () =>
  new RpcError(
    codes.server,
    'the token accepts this payment only without a reference in its calldata',
    {
      reason: 'would_revert',
      revert: { kind: 'silent' },
      field: 'sendReference',
      action: 'Send the payment without sendReference (kubectl quorum: --send-reference). Nothing was signed.',
    },
    { httpStatus: 422 },
  );

export const reverted = (why: string, data: object) =>
  new RpcError(
    codes.server,
    `the transaction was mined, but the contract reverted it: ${why}`,
    {
      reason: 'reverted',
      ...data,
      action: 'Check the revert reason. Nothing was transferred. To try again, use a new Idempotency-Key.',
    },
    { httpStatus: 422 },
  );

/** The transaction succeeded, but the balances or an administrator show that it moved nothing. */
export const notMoved = (data: object) =>
  new RpcError(
    codes.server,
    'the transaction was mined, but no tokens were transferred from the account',
    {
      reason: 'not_moved',
      ...data,
      action: 'Inspect the transaction, and check that the contract is an ERC-20 token.',
    },
    { httpStatus: 422 },
  );

export const notAToken = (
  token: string,
  functionName: string,
  action = 'Set token to the address of the token contract on this chain.',
) =>
  new RpcError(
    codes.invalidParams,
    `token: ${token} did not return a valid ERC-20 result for ${functionName}`,
    { reason: 'not_a_token', field: 'token', action },
    { httpStatus: 422 },
  );

export const notAContract = (address: string): RpcError =>
  new RpcError(
    codes.invalidParams,
    `to: there is no contract at ${address}`,
    { reason: 'not_a_contract', field: 'to', action: 'Check the address, and that the contract is deployed.' },
    { httpStatus: 422 },
  );

// --- transactions

/** The node refused a signed transaction, and its nonce is released. */
export const transactionRejected = (message: string, action: string) => failed('rejected', message, action);

/** Nodes refused the transaction for a minute, but a stalled node may still get it mined until its nonce is used. */
export const givenUp = (transactionId: string, hash: string, why: string) =>
  failed(
    'outcome_unknown',
    `the transaction ${hash} was abandoned (${why}), but a node may still have it`,
    "Repeat the request with the same Idempotency-Key in a few seconds. If you sent no key, check the account's nonce first.",
    { transactionId, hash },
  );

/** `nodeMessage` is Tessera's error as the node reports it, which names the unreachable key. */
export const recipientUnavailable = (nodeMessage: string) =>
  new RpcError(
    codes.server,
    `the payload did not reach every recipient (${nodeMessage.trim()}); nothing was sent and the nonce was released`,
    {
      reason: 'recipient_unavailable',
      retryable: true,
      action:
        "Check the PeersReachable condition of your TesseraNode, and retry when the recipient is reachable. If the recipient's key is wrong, correct privateFor.",
    },
  );

export const privacyEnhancementsDisabled = (nodeMessage: string) =>
  transactionRejected(
    nodeMessage,
    'The genesis does not enable privacy enhancements at the current block: omit privacyFlag. To enable them, create the Consortium with spec.genesis.create.privacyEnhancements: true, or import a genesis that has them. The operator cannot add them to a running network.',
  );

/** @param earlier what the key was used for */
export const idempotencyConflict = (earlier: { transactionId: string } | { approvalId: string }) =>
  invalid(
    'idempotency_conflict',
    `this Idempotency-Key belongs to ${'approvalId' in earlier ? `approval request ${earlier.approvalId}` : `transaction ${earlier.transactionId}`}, which differs from this request; nothing was signed`,
    `Read GET /v1/${'approvalId' in earlier ? `approvals/${earlier.approvalId}` : `transactions/${earlier.transactionId}`} first. If that is what you meant, do not send it again. Only another transaction needs a key of its own.`,
    earlier,
  );
