/** Errors of opening the keys of transaction managers. */
import { codes, RpcError } from './rpc-error.ts';

export const keyOpeningRefused = (why: string) =>
  new RpcError(
    codes.access,
    `the key is not opened: ${why}`,
    {
      reason: 'key_refused',
      action: 'A key is opened for the TesseraNode that it was sealed for, by the certificate of that TesseraNode.',
    },
    { httpStatus: 403 },
  );

/** It was changed, sealed with another token's key, or is not the key that it says. */
export const keyNotOpened = (cause: unknown) =>
  new RpcError(
    codes.invalidParams,
    'the sealed key does not open with this token',
    {
      reason: 'key_not_opened',
      action: 'Restore the Secret with the sealed key, or the token, from the backup of the same time.',
    },
    { httpStatus: 422, cause },
  );

export const openingLimited = (retryAfterSeconds: number) =>
  new RpcError(
    codes.limit,
    'too many keys were asked for',
    {
      reason: 'rate_limited',
      retryable: true,
      retryAfterSeconds,
      action: 'Wait, then retry; a transaction manager that starts again and again says why in its log.',
    },
    { httpStatus: 429 },
  );

export const keyOpeningUnavailable = (code: string, cause: unknown) =>
  new RpcError(
    codes.internal,
    `the HSM does not open keys now (${code})`,
    {
      reason: 'hsm_unavailable',
      hsmCode: code,
      retryable: true,
      action: 'Retry, at another door of the signer, too. If it lasts, see the conditions of the HsmSigner.',
    },
    { httpStatus: 503, cause },
  );
