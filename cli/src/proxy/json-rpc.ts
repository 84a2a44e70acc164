/** JSON-RPC messages as text. The proxy never serializes a client's JSON again, which would round numbers above 2^53. */
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { messageWithAdvice } from '@quorum-operator/common/contracts/gateway-paths.ts';

/** An error for the client. The message includes the remedy, because tools display nothing else. */
export class ProxyError extends Error {
  override name = 'ProxyError';
  readonly code: number;
  /** The gateway's `error.data.reason`, or the proxy's own reason. */
  readonly reason: string;
  /** HTTP status for responses that cannot be matched to a call. */
  readonly status: number;

  constructor(message: string, { code = -32000, reason = 'proxy', status = 502 } = {}) {
    super(message);
    this.code = code;
    this.reason = reason;
    this.status = status;
  }
}

export interface Call {
  readonly text: string;
  readonly method: string;
  readonly params: unknown;
}

export interface Message {
  readonly batch: boolean;
  readonly calls: readonly Call[];
}

const decoder = new TextDecoder('utf-8', { fatal: true });

/** Splits a body into calls, which the gateway validates. Throws ProxyError if it is not JSON. */
export function parseMessage(body: Uint8Array): Message {
  let text: string;
  let value: unknown;
  try {
    text = decoder.decode(body);
    value = JSON.parse(text);
  } catch {
    const advice = 'Send a JSON-RPC request, or an array of them, as uncompressed JSON in UTF-8.';
    throw new ProxyError(`parse error. ${advice}`, { code: -32700, status: 400 });
  }
  if (!Array.isArray(value)) return { batch: false, calls: [callOf(text, value)] };
  if (value.length === 0) throw new ProxyError('invalid request: the batch is empty', { code: -32600, status: 400 });
  return { batch: true, calls: splitJson(text).map((part, index) => callOf(part, value[index])) };
}

function callOf(text: string, value: unknown): Call {
  const { method, params } = (value ?? {}) as Record<string, unknown>;
  return { text, method: typeof method === 'string' ? method : '', params };
}

/** Splits valid JSON into the text of an array's elements, or an object's alternating keys and values. */
export function splitJson(json: string): string[] {
  const parts: string[] = [];
  let depth = 0;
  let start = 0;
  for (let at = 0; at < json.length; at += 1) {
    const character = json[at];
    if (character === '"') {
      for (at += 1; at < json.length && json[at] !== '"'; at += 1) if (json[at] === '\\') at += 1;
    } else if (character === '[' || character === '{') {
      depth += 1;
      if (depth === 1) start = at + 1;
    } else if (character === ']' || character === '}' || character === ',' || character === ':') {
      if (depth === 1) {
        parts.push(json.slice(start, at).trim());
        start = at + 1;
      }
      if (character === ']' || character === '}') depth -= 1;
    }
  }
  return parts.filter((part) => part !== '');
}

export const join = (batch: boolean, texts: readonly string[]): string => (batch ? `[${texts.join(',')}]` : texts[0]!);

function idOf(call: Call | undefined): string {
  if (!call?.text.trimStart().startsWith('{')) return 'null';
  const parts = splitJson(call.text);
  return parts.find((_, index) => index % 2 === 1 && parts[index - 1] === '"id"') ?? 'null';
}

export function responseTo(call: Call | undefined, outcome: { result: unknown } | { error: unknown }): string {
  return `{"jsonrpc":"2.0","id":${idOf(call)},${JSON.stringify(outcome).slice(1)}`;
}

export function failure(call: Call | undefined, error: unknown): string {
  return responseTo(call, {
    error: { code: error instanceof ProxyError ? error.code : -32000, message: messageOf(error) },
  });
}

export interface RpcErrorObject {
  code: number;
  message: string;
  data?: { reason?: string; action?: string } | string;
}

/** Extracts a response's error. Avoids parsing successful responses, which can be large. */
export function errorIn(response: string): RpcErrorObject | undefined {
  if (!response.includes('"error"')) return undefined;
  const { error } = (parseJson(response) ?? {}) as { error?: RpcErrorObject };
  return typeof error?.message === 'string' ? error : undefined;
}

/** Moves the gateway's advice from `data` into the message, as its geth path does. web3.py reads an object there as a revert. */
export function withAdviceInMessage(error: RpcErrorObject): RpcErrorObject {
  const { code, message, data } = error;
  const { reason, action } = (typeof data === 'object' && data) || {};
  if (reason === undefined || action === undefined) return error;
  // Keep the node's own messages unchanged, because clients match on them.
  return {
    code,
    message: ['node', 'rejected'].includes(reason) ? message : messageWithAdvice(message, { reason, action }),
  };
}
