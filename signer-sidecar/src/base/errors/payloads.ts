import { failed, unavailable } from './kinds.ts';
import type { RpcError } from './rpc-error.ts';

export const payloadsUnavailable = (cause: unknown): RpcError =>
  unavailable(
    'privacy_unavailable',
    'this request needs a private payload, and Tessera is unavailable',
    'Retry. If the error persists, check the conditions of the TesseraNode (kubectl describe tesseranode).',
    { cause },
  );

export const payloadUnreadable = (tessera: string): RpcError =>
  failed(
    'payload_unreadable',
    `TesseraNode ${tessera} stores this private payload, but no longer has a key for it`,
    "List the removed key in the TesseraNode's spec.keys again, or ask another party for the payload.",
  );
