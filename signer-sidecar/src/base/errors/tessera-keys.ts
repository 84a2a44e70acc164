import { codes, RpcError } from './rpc-error.ts';

export const keyOpeningRefused = (why: string) =>
  new RpcError(
    codes.access,
    `key decryption denied: ${why}`,
    {
      reason: 'key_refused',
      action:
        'Only the TesseraNode that a key was sealed for can have it decrypted. Use the client certificate of that TesseraNode.',
    },
    { httpStatus: 403 },
  );

/** The sealed key was modified, was sealed for another token, or does not match its public key. */
export const keyNotOpened = (cause: unknown) =>
  new RpcError(
    codes.invalidParams,
    'this HSM token cannot decrypt the sealed key',
    {
      reason: 'key_not_opened',
      action:
        'Restore the Secret that contains the sealed key, or the HSM token, so that both come from the same backup.',
    },
    { httpStatus: 422, cause },
  );

export const openingLimited = (retryAfterSeconds: number) =>
  new RpcError(
    codes.limit,
    'too many key decryption requests',
    {
      reason: 'rate_limited',
      retryable: true,
      retryAfterSeconds,
      action: 'Wait and retry. If Tessera keeps restarting, check its log for the cause.',
    },
    { httpStatus: 429 },
  );

export const keyOpeningUnavailable = (code: string, cause: unknown) =>
  new RpcError(
    codes.internal,
    `the HSM cannot decrypt keys now (${code})`,
    {
      reason: 'hsm_unavailable',
      hsmCode: code,
      retryable: true,
      action:
        'Retry, or use another gateway of the signer. If the error persists, check the conditions of the HsmSigner.',
    },
    { httpStatus: 503, cause },
  );
