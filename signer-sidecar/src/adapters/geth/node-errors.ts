/** Classifies the errors that a node returns for reads and simulations. outcome.ts does so for sends. */
import { RpcError } from '../../base/errors.ts';
import type { ErrorObject } from '../../base/jsonrpc.ts';
import { adviceOn } from './node-advice.ts';

/** An error that geth returned for `method`. The client receives its code and message unchanged. */
export class UpstreamRpcError extends RpcError {
  override name = 'UpstreamRpcError';
  readonly upstream: ErrorObject;

  constructor(method: string, upstream: ErrorObject) {
    super(upstream.code, upstream.message, adviceOn(method, upstream));
    this.upstream = upstream;
  }
}

export function isBatchTooLarge(error: unknown): boolean {
  return error instanceof RpcError && (error.data.reason === 'too_large' || error.data.reason === 'answer_too_large');
}

export function ignoreTooLarge(error: unknown): undefined {
  if (!isBatchTooLarge(error)) throw error;
}

/** Whether the node failed to respond. An error response from the node does not count. */
export function isUnavailable(error: unknown): boolean {
  return error instanceof RpcError && error.data.reason === 'node_unavailable';
}

export function isStatePruned(error: unknown): boolean {
  return error instanceof Error && /missing trie node|historical state/i.test(error.message);
}

/** Whether a call failed in the contract's code. Any other error says nothing about the contract. */
export function isEvmFailure(error: unknown): boolean {
  return error instanceof UpstreamRpcError && /revert|opcode|jump|gas|stack|EVM|read.only/i.test(error.message);
}

export function isFailedEstimate(error: unknown): boolean {
  return error instanceof UpstreamRpcError && error.data.method === 'eth_estimateGas';
}

/** The error comes from this gateway's Tessera, or from another gateway. */
export function isPayloadUnreadable(error: unknown): boolean {
  const details = error instanceof UpstreamRpcError ? error.upstream.data : (error as RpcError).data;
  return (details as { reason?: unknown } | undefined)?.reason === 'payload_unreadable';
}
