import { codes, RpcError } from './rpc-error.ts';

export const payloadsUnavailable = (cause: unknown): RpcError =>
  new RpcError(
    codes.internal,
    'this request needs a private payload, and Tessera is unavailable',
    {
      reason: 'privacy_unavailable',
      retryable: true,
      action: 'Retry. If the error persists, check the conditions of the TesseraNode (kubectl describe tesseranode).',
    },
    { httpStatus: 503, cause },
  );

export const payloadUnreadable = (tessera: string): RpcError =>
  new RpcError(codes.server, `TesseraNode ${tessera} stores this private payload, but no longer has a key for it`, {
    reason: 'payload_unreadable',
    action: "List the removed key in the TesseraNode's spec.keys again, or ask another party for the payload.",
  });
