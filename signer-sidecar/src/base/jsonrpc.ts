import { randomUUID } from 'node:crypto';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { batchTooLarge, invalidRequest, parseError, type RpcError } from './errors.ts';
import { checkJson } from './json-text.ts';

export type RpcId = string | number | null;

export interface RpcCall {
  id: RpcId;
  method: string;
  params: unknown[] | Record<string, unknown>;
}

/** The `error` member of a response. */
export interface ErrorObject {
  code: number;
  message: string;
  data?: unknown;
}

export type RpcResponse = { jsonrpc: '2.0'; id: RpcId } & ({ result: unknown } | { error: ErrorObject });

export interface ParsedBody {
  batch: boolean;
  /** In request order. An invalid call is represented by its error. */
  calls: (RpcCall | { id: RpcId; error: RpcError })[];
  /** Set if some ids are numbers beyond 2^53. Pass the response through `exactIds`. */
  largeIds?: true;
}

const MAX_METHOD_LENGTH = 128;
const MAX_ID_LENGTH = 256;

/**
 * A numeric id beyond 2^53 travels as a string with this prefix, so that no JSON reader on its way rounds it: neither
 * this process nor a node.
 */
const LARGE_ID = `${randomUUID()}:`;
const largeIdPattern = new RegExp(`"${LARGE_ID}([-+.0-9eE]+)"`, 'g');

/** Restores the request's large ids in a response text, exactly as the client wrote them. */
export function exactIds({ largeIds }: ParsedBody, response: string): string {
  return largeIds ? response.replace(largeIdPattern, '$1') : response;
}

/**
 * Parses a body. Forwarded requests are built from this result and never from the text, so that a duplicate key or odd
 * encoding cannot make geth see a different request than the one checked.
 * @throws RpcError if the body as a whole is invalid
 */
export function parseBody(text: string, maxBatch: number): ParsedBody {
  let quoted = '';
  let copied = 0;
  checkJson(text, (start, end) => {
    quoted += `${text.slice(copied, start)}"${LARGE_ID}${text.slice(start, end)}"`;
    copied = end;
  });
  if (copied === 0) return parseCalls(text, maxBatch);
  return { ...parseCalls(quoted + text.slice(copied), maxBatch), largeIds: true };
}

function parseCalls(text: string, maxBatch: number): ParsedBody {
  const value = parseJson(text);
  if (value === undefined) throw parseError('the body is not JSON');
  if (!Array.isArray(value)) {
    const call = parseCall(value);
    if ('error' in call && call.id === null) throw call.error;
    return { batch: false, calls: [call] };
  }
  if (value.length === 0) throw invalidRequest('the batch is empty');
  if (value.length > maxBatch) throw batchTooLarge(value.length, maxBatch);
  return { batch: true, calls: value.map(parseCall) };
}

function parseCall(value: unknown): ParsedBody['calls'][number] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    return { id: null, error: invalidRequest('a request must be an object') };
  }
  const { jsonrpc, id, method, params } = value as Record<string, unknown>;
  if (!isId(id)) return { id: null, error: invalidRequest('id is required and must be a string or an integer') };
  const refuse = (why: string) => ({ id, error: invalidRequest(why) });
  if (jsonrpc !== '2.0') return refuse('jsonrpc must be "2.0"');
  if (typeof method !== 'string' || method === '') return refuse('method must be a string');
  if (method.length > MAX_METHOD_LENGTH) return refuse('method is too long');
  if (params !== undefined && params !== null && typeof params !== 'object') return refuse('params must be an array');
  return { id, method, params: (params ?? []) as RpcCall['params'] };
}

function isId(id: unknown): id is RpcId {
  if (typeof id === 'string') return id.length <= MAX_ID_LENGTH;
  return id === null || Number.isSafeInteger(id);
}

export function success(id: RpcId, result: unknown): RpcResponse {
  return { jsonrpc: '2.0', id, result };
}

export function failure(id: RpcId, error: RpcError): RpcResponse {
  return { jsonrpc: '2.0', id, error: { code: error.code, message: error.message, data: error.data } };
}
