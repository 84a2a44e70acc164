import { HsmError } from '../../adapters/hsm/errors.ts';
import { CredentialError } from '../../adapters/sealing/types.ts';
import { CommitUnknownError, StoreUnavailableError } from '../../adapters/store/store.ts';
import { codes, databaseError, hsmUnavailable, internalError, RpcError } from '../../base/errors.ts';

const HOW_TO_OPEN =
  'Open a session with POST /v1/sessions (or "kubectl quorum signer session") and send its secret in the Quorum-Session ' +
  'header. On a WebSocket, use the subprotocol "session.<secret>". Alternatively, send the Quorum-Password header.';

export const sessionRequired = () =>
  new RpcError(
    codes.access,
    'signing requires an open session',
    { reason: 'session_required', action: HOW_TO_OPEN },
    { httpStatus: 401 },
  );

export const sessionInvalid = (cause?: unknown) =>
  new RpcError(
    codes.access,
    'the session has expired, was revoked, or belongs to another user',
    { reason: 'session_invalid', action: HOW_TO_OPEN },
    { httpStatus: 401, cause },
  );

/** Shared by a wrong password, an unknown user and a disabled user, so that callers cannot distinguish them. */
export const wrongPassword = () =>
  new RpcError(
    codes.access,
    'the password is wrong, or the user is not enrolled or is disabled',
    {
      reason: 'wrong_password',
      action:
        'Check the password. If you do not have one yet, ask an administrator of the organization for an invitation.',
    },
    { httpStatus: 401 },
  );

export const tooManyPasswords = (retryAfterSeconds: number) =>
  new RpcError(
    codes.limit,
    'too many wrong passwords',
    {
      reason: 'too_many_passwords',
      retryable: true,
      retryAfterSeconds,
      action: 'Retry after retryAfterSeconds. The delay increases with each wrong password.',
    },
    { httpStatus: 429 },
  );

const derivationsBusy = (cause: unknown) =>
  new RpcError(
    codes.limit,
    'this gateway is checking too many passwords at once',
    { reason: 'derivations_busy', retryable: true, action: 'Retry after a second, or use an open session.' },
    { httpStatus: 503, cause },
  );

export const administratorRequired = () =>
  new RpcError(
    codes.access,
    'this request requires an administrator session',
    {
      reason: 'administrator_required',
      action:
        'Open a session as an administrator of the organization and send its secret in the Quorum-Session header.',
    },
    { httpStatus: 403 },
  );

export const notAdministrator = () =>
  new RpcError(
    codes.access,
    "this request requires an active administrator, and the token's user is not one",
    {
      reason: 'administrator_required',
      action:
        'Use the token of an enrolled administrator, or ask one to invite you with --role administrator. If the signer has no administrator, run kubectl quorum signer init.',
    },
    { httpStatus: 403 },
  );

export const userDisabled = () =>
  new RpcError(
    codes.access,
    'this user is disabled',
    { reason: 'user_disabled', action: 'Ask an administrator of the organization to enable your user.' },
    { httpStatus: 403 },
  );

export const userDeleted = (): RpcError =>
  new RpcError(
    codes.access,
    'this user has been deleted',
    {
      reason: 'user_deleted',
      action: 'Ask an administrator of the organization for a new invitation, and enroll again.',
    },
    { httpStatus: 403 },
  );

export const notEnrolled = (): RpcError =>
  new RpcError(
    codes.access,
    "this request requires an enrolled user, and the token's user is not one",
    { reason: 'user_not_enrolled', action: 'Ask an administrator of the organization for an invitation, and enroll.' },
    { httpStatus: 403 },
  );

export const invitationInvalid = () =>
  new RpcError(
    codes.access,
    'the invitation has been used, has expired, or is for another user',
    { reason: 'invitation_invalid', action: 'Ask an administrator for a new invitation for your user.' },
    { httpStatus: 401 },
  );

export const wrongPin = (cause: unknown) =>
  new RpcError(
    codes.access,
    'wrong PIN for the account token',
    { reason: 'wrong_pin', action: 'Check the PIN before you retry. The token locks after a few failed attempts.' },
    { httpStatus: 401, cause },
  );

export const conflict = (reason: string, message: string, action: string) =>
  new RpcError(codes.invalidParams, message, { reason, action }, { httpStatus: 409 });

export const noSuchUser = () =>
  new RpcError(
    codes.invalidParams,
    'user not found',
    { reason: 'no_such_user', action: 'GET /v1/users lists users with their ids.' },
    { httpStatus: 404 },
  );

const pinProblem = (error: CredentialError, reason: string, action: string, httpStatus = 503) =>
  new RpcError(
    httpStatus === 401 ? codes.access : codes.internal,
    error.message,
    { reason, action },
    { httpStatus, cause: error },
  );

const ROTATED = 'Open a new session with your password. The PIN may have changed since this session was opened.';
const PIN_DIFFERS_ACTION =
  "The token's PIN differs from the one stored for the organization. An administrator can set the correct PIN with POST /v1/pin.";

export function toRefusal(error: unknown): RpcError {
  if (error instanceof RpcError) return error;
  if (error instanceof HsmError) return hsmUnavailable(error.code, error.retryable, error);
  if (error instanceof StoreUnavailableError || error instanceof CommitUnknownError) return databaseError(error);
  if (!(error instanceof CredentialError)) return internalError(error);
  switch (error.code) {
    case 'WRONG_PASSWORD':
      return wrongPassword();
    case 'SESSION_INVALID':
      return sessionInvalid(error);
    case 'INVITATION_INVALID':
      return invitationInvalid();
    case 'KDF_BUSY':
      return derivationsBusy(error);
    case 'NOT_ADMINISTRATOR':
      return administratorRequired();
    case 'PIN_MISMATCH':
      return pinProblem(error, 'pin_mismatch', ROTATED, 401);
    case 'PIN_REFUSED':
      return pinProblem(error, 'pin_refused', PIN_DIFFERS_ACTION);
    case 'PIN_LOCKED':
      return pinProblem(error, 'pin_locked', "Ask the HSM's security officer to unlock the PIN, then retry.");
    case 'TOKEN_MISMATCH':
      return pinProblem(
        error,
        'token_mismatch',
        'If the HSM was replaced, restore its keys and declare it in spec.token.replacements of the HsmSigner (docs/hsm.md).',
      );
    case 'PIN_CHANGE_UNSUPPORTED':
      return pinProblem(
        error,
        'pin_change_unsupported',
        "Change the PIN with the HSM's own tools, then send it as pin with changedAtToken: true.",
        422,
      );
    case 'PIN_CHANGE_REFUSED':
      return pinProblem(error, 'pin_change_refused', "The old PIN is still valid. Check the token's PIN policy.", 422);
    case 'TAMPERED':
      return internalError(error);
  }
}
