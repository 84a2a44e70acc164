/** Adds a suggested action to node errors, which rarely have one. All other gateway errors include an action. */
import { codes, type ErrorData } from '../../base/errors.ts';
import type { ErrorObject, RpcResponse } from '../../base/jsonrpc.ts';

export const USE_PRICE_ZERO =
  'Gas is free on this chain (eth_gasPrice is 0). Send a legacy transaction with gasPrice 0, or omit the fee fields.';

/** Matched against GoQuorum's error messages, most of which come from geth. The first match wins. */
const advice: { pattern: RegExp; action: string; retryable?: true; essential?: true }[] = [
  {
    pattern: /revert/i,
    action: 'Check the function, arguments, sender and value. The contract rejected the call without a reason.',
  },
  {
    pattern: /^invalid opcode: (opcode 0xfe|INVALID)/,
    action:
      'Check the function and arguments. The contract executed INVALID, which Solidity before 0.8 uses for a failed assert.',
  },
  {
    pattern: /^account does not have permission/,
    action:
      "Ask an admin of the network's permission contracts to give the sender a role that allows this transaction.",
  },
  {
    pattern: /^cannot send transaction from this node/,
    action: "Send through a node that the permission contracts list under the sender's organization.",
  },
  { pattern: /^Gas price not 0/, action: USE_PRICE_ZERO, essential: true },
  {
    pattern: /^transaction type not supported/,
    action:
      'Sign a legacy transaction (type 0x0) with the gasPrice that eth_gasPrice reports, which is 0 where gas is free.',
  },
  {
    pattern: /does not exist\/is not available|no ".*" subscription/i,
    action:
      'This node version does not support the call. Check the version with web3_clientVersion, and use a node that supports it.',
  },
  {
    pattern: /(filter|subscription) not found/i,
    action:
      'Create a new filter or subscription. Both are removed when their WebSocket closes, and a filter expires after five minutes without a poll.',
  },
  {
    pattern: /from > to|(start|end|begin) block|block range/i,
    action:
      'Correct the block range. The first block must not be after the last, and neither may be after eth_blockNumber.',
  },
  {
    pattern: /missing trie node|state (not found|unavailable|is missing)|retrieving state/i,
    action: 'Query a more recent block, or use an archive node (spec.gcMode: Archive).',
  },
  {
    pattern: /(block|header|transaction) .*not found|unknown block|not currently canonical/i,
    action:
      'Check the number or hash. If the block or transaction is recent, it may not have reached this node yet, so retry.',
    retryable: true,
  },
  {
    pattern: /timeout|timed out|aborted|did not answer/i,
    action: 'Request less at a time, for example fewer blocks, or retry when the node is less busy.',
    retryable: true,
  },
  {
    pattern: /pool is full|too many concurrent/i,
    action: 'The node is overloaded. Retry in a few seconds.',
    retryable: true,
  },
  { pattern: /already known/i, action: 'The node already has this transaction. Wait for its receipt.' },
  {
    pattern: /nonce too low|replacement transaction/i,
    action:
      'Sign the transaction again with the next unused nonce. Get it from eth_getTransactionCount for the block "pending".',
  },
  { pattern: /insufficient (funds|balance)/i, action: 'Fund the sender, or send less.' },
  { pattern: /price|\bfee\b/i, action: 'Sign the transaction again with the gas price that eth_gasPrice returns.' },
  {
    pattern: /\bgas\b/i,
    action:
      "Change the gas limit. eth_estimateGas returns the amount needed, which must not exceed the block's gasLimit.",
  },
];

/** Builds the `data` for a node's error. `reason` is always `node`, because `code` and `message` are passed through. */
export function adviceOn(method: string, { code, message }: ErrorObject): ErrorData {
  const found = code === codes.invalidParams ? undefined : advice.find(({ pattern }) => pattern.test(message));
  const action =
    found?.action ?? `The node rejected this ${method} call. Correct the problem that the error message describes.`;
  return {
    reason: 'node',
    method,
    action,
    retryable: found?.retryable ?? false,
    ...(found?.essential && { essential: true }),
  };
}

/** Existing `data` is kept, because clients decode revert data from it. */
export function withAdvice(method: string, response: RpcResponse): RpcResponse {
  if (!('error' in response) || typeof response.error?.message !== 'string') return response;
  const { error } = response;
  if (error.data !== undefined && error.data !== null) return response;
  return { ...response, error: { ...error, data: adviceOn(method, error) } };
}

/** Applies `withAdvice` to a response text. Results can be long and are not parsed. */
export function textWithAdvice(method: string, text: string): string {
  if (!isErrorText(text)) return text;
  try {
    const response = JSON.parse(text) as RpcResponse;
    const complete = withAdvice(method, response);
    return complete === response ? text : JSON.stringify(complete);
  } catch {
    return text;
  }
}

/** Whether a node's response is an error. Avoids parsing the result, which may be large. */
export function isErrorText(text: string): boolean {
  return /"(result|error)"\s*:/.exec(text)?.[1] === 'error';
}
