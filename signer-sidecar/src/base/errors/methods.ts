import { hex } from '@quorum-operator/common/base/hex.ts';
import { busy, failed, invalid } from './kinds.ts';
import { codes, RpcError } from './rpc-error.ts';

/** Uses geth's message, on which web3j and viem recreate the filter. Another user's filter gets the same error. */
export const filterNotFound = () =>
  failed(
    'filter_not_found',
    'filter not found',
    'Create the filter again, and read the blocks that you missed with eth_getLogs.',
  );

export const tooManyFilters = (per: 'user' | 'gateway', limit: string) =>
  new RpcError(codes.limit, `too many filters: the limit per ${per} is ${limit}`, {
    reason: 'too_many_filters',
    retryable: true,
    action:
      'Remove filters with eth_uninstallFilter, or combine them. A filter that is not polled for 5 minutes can be evicted by a new one.',
  });

export const tracingDisabled = () =>
  new RpcError(
    codes.methodNotFound,
    'the method debug_traceTransaction is not available at this gateway: tracing is not enabled',
    {
      reason: 'method_not_exposed',
      method: 'debug_traceTransaction',
      action:
        "Set spec.rpc.tracing.enabled: true on a QuorumNode with role Member, and call that node's Service with the scope rpc://debug_traceTransaction.",
    },
  );

export const traceOfPrivate = () =>
  invalid(
    'private_refused',
    'private transactions are not traced because a trace would reveal the payload',
    "Get the transaction's outcome with eth_getTransactionReceipt.",
  );

export const traceTooLarge = (problem: string) =>
  new RpcError(codes.limit, `the trace ${problem}`, {
    reason: 'answer_too_large',
    action:
      'Use {"tracer": "callTracer"}, or set disableStack, disableStorage or limit. Send large traces one per request.',
  });

/** Uses geth's timeout message, which Blockscout recognizes. */
export const traceTimeout = () =>
  new RpcError(codes.server, 'execution timeout', {
    reason: 'trace_timeout',
    retryable: true,
    action:
      'Retry with fewer traces at a time, or raise spec.rpc.tracing.timeoutSeconds or concurrency of the QuorumNode.',
  });

export const tooManyTraces = () =>
  busy(
    'overloaded',
    'too many traces are waiting',
    'Retry with fewer traces at a time, or raise spec.rpc.tracing.concurrency of the QuorumNode.',
  );

export const blockNotReached = (head: number) =>
  new RpcError(codes.server, `toBlock is beyond the node's latest block, ${hex(head)}`, {
    reason: 'block_not_reached',
    retryable: true,
    action: `Set toBlock to "latest" or at most ${hex(head)}, or retry when the node has the block.`,
  });

/** Block numbers as JSON-RPC quantities. */
export interface LogRange {
  readonly fromBlock: string;
  readonly toBlock: string;
}

/** Replaces the advice of a log query's error with the first part of the query's range, which is within the limit. */
export const withLogRange = ({ code, message, data, httpStatus }: RpcError, range: LogRange): RpcError =>
  new RpcError(
    code,
    message,
    {
      ...data,
      range,
      action: `Call eth_getLogs with fromBlock ${range.fromBlock} and toBlock ${range.toBlock}, then continue from the next block.`,
    },
    { httpStatus },
  );
