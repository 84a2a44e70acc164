import { forbidden, throttled, unavailable } from './kinds.ts';
import { codes, RpcError } from './rpc-error.ts';

export const keyOpeningRefused = (why: string) =>
  forbidden(
    'key_refused',
    `key decryption denied: ${why}`,
    'Only the TesseraNode that a key was sealed for can have it decrypted. Use the client certificate of that TesseraNode.',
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
  throttled(
    'rate_limited',
    'too many key decryption requests',
    'Wait and retry. If Tessera keeps restarting, check its log for the cause.',
    { retryAfterSeconds },
  );

export const keyOpeningUnavailable = (code: string, cause: unknown) =>
  unavailable(
    'hsm_unavailable',
    `the HSM cannot decrypt keys now (${code})`,
    'Retry, or use another gateway of the signer. If the error persists, check the conditions of the HsmSigner.',
    { hsmCode: code, cause },
  );
