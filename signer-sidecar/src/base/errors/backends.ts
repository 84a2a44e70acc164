import { conflict, failed, oversized, unavailable } from './kinds.ts';
import { codes, RpcError } from './rpc-error.ts';

export const upstreamUnavailable = (cause: unknown) =>
  new RpcError(
    codes.internal,
    'the node is unavailable',
    {
      reason: 'node_unavailable',
      retryable: true,
      action:
        'Retry. If the error persists, check the conditions of the HsmSigner and QuorumNodes (kubectl quorum status).',
    },
    { httpStatus: 502, cause },
  );

export const nodeLagging = () =>
  new RpcError(
    codes.internal,
    'the node may lack blocks, so the signer cannot check that its database has all payments; nothing was sent',
    {
      reason: 'node_unavailable',
      retryable: true,
      action:
        'Retry. If the error persists, check that the node has peers and that the chain advances (kubectl quorum status).',
    },
    { httpStatus: 502 },
  );

export const privateStateUnavailable = (tessera: string, cause: unknown) =>
  unavailable(
    'private_state_unavailable',
    `this request depends on private state, and no up-to-date node that uses TesseraNode ${tessera} is available`,
    `Retry. If the error persists, check the QuorumNodes whose spec.tesseraRef is ${tessera} (kubectl describe quorumnode).`,
    { cause },
  );

/** With several Tesseras in the organization, a gateway without one serves only results that all agree on. */
export const privateStatesDiffer = (tesseras: readonly string[]) =>
  unavailable(
    'private_state_ambiguous',
    `this request depends on private state, and the organization has several private states (TesseraNodes ${tesseras.join(', ')})`,
    'Send the request to the gateway of a node whose Tessera is a party. If all are parties, retry, because the nodes may be at different blocks.',
  );

/** Uses geth's wording, which other gateways recognize. */
export const tooLargeForNode = () =>
  oversized(
    'too_large',
    "oversized data: the request exceeds the node's size limit",
    'Send smaller batches, or a smaller transaction.',
  );

/** Not status 413, which another gateway would read as an oversized request. */
export const answerTooLarge = (limit: number) =>
  new RpcError(codes.limit, `the node's response is too large: the limit is ${limit} bytes`, {
    reason: 'answer_too_large',
    limit,
    action: 'Request fewer blocks, or send smaller batches.',
  });

export const databaseUnavailable = (cause: unknown) =>
  (cause as { isOutdated?: true } | undefined)?.isOutdated
    ? gatewayOutdated()
    : unavailable(
        'database_unavailable',
        "the signer's database is unavailable; nothing was sent and no nonce was used",
        'Retry. If the error persists, check the conditions of the HsmSigner (kubectl describe hsmsigner).',
        { cause },
      );

/** A gateway without the list of disabled users treats every user as one. */
export const usersNotRead = () =>
  unavailable(
    'database_unavailable',
    "this gateway has not yet read from the signer's database which users are disabled",
    'Retry. If the error persists, check the conditions of the HsmSigner (kubectl describe hsmsigner).',
  );

/** Has the reason of an unavailable database, because the remedy is the same: a retry reaches another gateway. */
export const gatewayOutdated = () =>
  unavailable(
    'database_unavailable',
    "this gateway is outdated, and may only read the signer's database; nothing was signed or changed",
    'Retry. If the error persists, see condition reason GatewayOutdated of the HsmSigner (kubectl describe hsmsigner).',
  );

export const auditUnavailable = (cause: unknown) =>
  unavailable(
    'audit_unavailable',
    'the audit entry could not be written; nothing was signed and no nonce was used',
    'Retry. If the error persists, check the gateway\'s log (container "door") and the free disk space of the database.',
    { cause },
  );

/** Maps a database failure to a client error. In either case, nothing was stored. */
export const databaseError = (error: unknown): RpcError => {
  if (error instanceof RpcError) return error;
  const { name, code } = error as { name?: string; code?: string };
  // 57014: the statement timed out, as it does behind a commit that waits for a standby.
  return name === 'StoreUnavailableError' || code === '57014' ? databaseUnavailable(error) : internalError(error);
};

export function throwDatabaseError(error: unknown): never {
  throw databaseError(error);
}

/** Not -32603 and not a 5xx: clients retry those by themselves, and a blind retry could send twice. */
export const outcomeUnknown = (transactionId: string, cause: unknown) =>
  failed(
    'outcome_unknown',
    'the database connection was lost while the transaction was being stored, so it may or may not be sent',
    "Repeat the request with the same Idempotency-Key. If you sent no key, check the account's nonce first.",
    { transactionId, cause },
  );

/** A repeated request whose first transaction was abandoned. A stalled node may mine it until the nonce is used. */
export const earlierNotSettled = (transactionId: string, hash: string) =>
  failed(
    'outcome_unknown',
    `the first transaction with this Idempotency-Key, ${hash}, was abandoned, but a node may still have it; no second transaction was sent`,
    'Repeat the request with the same Idempotency-Key in a few seconds.',
    { transactionId, hash },
  );

export const hsmUnavailable = (code: string, retryable: boolean, cause: unknown) =>
  new RpcError(
    codes.internal,
    `the HSM failed to sign (${code}); nothing was sent and no nonce was used`,
    {
      reason: 'hsm_unavailable',
      hsmCode: code,
      retryable,
      action: `${retryable ? 'Retry. If the error persists, check' : 'Check'} the conditions of the HsmSigner (kubectl describe hsmsigner).`,
    },
    { httpStatus: 503, cause },
  );

export const privacyUnavailable = (cause: unknown) =>
  unavailable(
    'privacy_unavailable',
    'Tessera is unavailable; nothing was sent and no nonce was used',
    'Retry. If the error persists, check the conditions of the TesseraNode (kubectl describe tesseranode).',
    { cause },
  );

export const repetitionNotCompared = (hash: string, cause: unknown) =>
  unavailable(
    'privacy_unavailable',
    `Tessera is unavailable, so this request could not be compared with transaction ${hash}, which has the same Idempotency-Key; no second transaction was sent`,
    'Check that transaction, or retry with the same Idempotency-Key to get its result again.',
    { hash, cause },
  );

export const internalError = (cause: unknown) =>
  new RpcError(
    codes.internal,
    'internal gateway error',
    {
      reason: 'internal',
      retryable: true,
      action: 'Retry. If the error persists, check the gateway\'s log (container "door").',
    },
    { httpStatus: 500, cause },
  );

/** Unexpected errors become an internal error without details. */
export function toRpcError(error: unknown): RpcError {
  return error instanceof RpcError ? error : internalError(error);
}

export const ledgerDisabled = (): RpcError =>
  conflict(
    'ledger_disabled',
    "this signer's ledger index is off",
    'Set spec.ledger.enabled: true in the HsmSigner. Statements and events work without the index.',
  );

/** Not a 5xx and not retryable: the same report would load the database again. */
export const reportTimeout = (question: string, cause?: unknown) =>
  new RpcError(
    codes.limit,
    `the ledger report ${question} takes too long for this time range`,
    {
      reason: 'report_timeout',
      action:
        'Narrow the time range with since and until (kubectl quorum query --since 24h). After an upgrade, long ranges are slow until quorum_ledger_unsummarized_hours has fallen.',
    },
    { cause },
  );
