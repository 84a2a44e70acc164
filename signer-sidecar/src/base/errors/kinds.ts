/** The common kinds of error. A kind fixes the JSON-RPC code, the HTTP status and whether a retry can help. */
import { codes, RpcError } from './rpc-error.ts';

/** @param details further fields for the client, except `cause`, which is only logged */
type Kind = (reason: string, message: string, action: string, details?: Record<string, unknown>) => RpcError;

function kind(code: number, httpStatus: number, { retryable = false } = {}): Kind {
  return (reason, message, action, { cause, ...details } = {}) =>
    new RpcError(code, message, { reason, retryable, ...details, action }, { httpStatus, cause });
}

export const unauthenticated: Kind = kind(codes.access, 401);
export const forbidden: Kind = kind(codes.access, 403);
export const invalid: Kind = kind(codes.invalidParams, 200);
export const notFound: Kind = kind(codes.invalidParams, 404);
export const failed: Kind = kind(codes.server, 200);
export const conflict: Kind = kind(codes.server, 409);
export const gone: Kind = kind(codes.invalidParams, 410);
export const oversized: Kind = kind(codes.invalidRequest, 413);
export const throttled: Kind = kind(codes.limit, 429, { retryable: true });
export const busy: Kind = kind(codes.limit, 503, { retryable: true });
export const unavailable: Kind = kind(codes.internal, 503, { retryable: true });
