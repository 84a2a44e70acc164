/** Errors of statements and of the event feed. */
import { gone, notFound } from './kinds.ts';
import type { RpcError } from './rpc-error.ts';

const CATCH_UP =
  'Read again without a cursor, and skip the event ids that you have. Then compare your records with GET /v1/statement, /v1/transactions and /v1/approvals, from the time of your last event.';

export const cursorExpired = (days: number): RpcError =>
  gone(
    'cursor_expired',
    `events after this cursor were deleted, because they are older than ${days} days or exceeded the size limit`,
    CATCH_UP,
  );

export const cursorLost = (): RpcError =>
  gone(
    'cursor_lost',
    'this cursor is from before a restore or failover of the database that may have lost events, or from another signer',
    CATCH_UP,
  );

export const tokenNotFollowed = (token: string): RpcError =>
  notFound(
    'token_not_followed',
    `the signer keeps no statement of ${token}`,
    'Add the token to spec.statements.tokens of the HsmSigner, and try again in a minute. The token must be deployed, and a private token also needs recordPrivateTransfers.',
  );

export const noSuchDebit = (): RpcError =>
  notFound(
    'no_such_debit',
    'the statement of this account and token has no such unrecorded or unexplained debit',
    "Name the statement's account and token, and the hash of an unrecorded debit or the block of an unexplained one.",
  );
