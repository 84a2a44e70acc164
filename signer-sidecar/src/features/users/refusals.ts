import { HsmError } from '../../adapters/hsm/errors.ts';
import { CredentialError } from '../../adapters/sealing/types.ts';
import { CommitUnknownError, StoreUnavailableError } from '../../adapters/store/store.ts';
import { busy, forbidden, notFound, throttled, unauthenticated } from '../../base/errors/kinds.ts';
import { codes, databaseError, hsmUnavailable, internalError, RpcError } from '../../base/errors.ts';

const HOW_TO_OPEN =
  'Open a session with POST /v1/sessions (or "kubectl quorum signer session") and send its secret in the Quorum-Session ' +
  'header. On a WebSocket, use the subprotocol "session.<secret>". Alternatively, send the Quorum-Password header.';

export const sessionRequired = () =>
  unauthenticated('session_required', 'signing requires an open session', HOW_TO_OPEN);

export const sessionInvalid = (cause?: unknown) =>
  unauthenticated('session_invalid', 'the session has expired, was revoked, or belongs to another user', HOW_TO_OPEN, {
    cause,
  });

/** See lost-password.ts, which finds the cause. */
export const wrongPassword = (
  message = 'the password is wrong',
  action = 'Check the password.',
  details?: Record<string, unknown>,
): RpcError => unauthenticated('wrong_password', message, action, details);

export const tooManyPasswords = (retryAfterSeconds: number) =>
  throttled(
    'too_many_passwords',
    'too many wrong passwords',
    'Retry after retryAfterSeconds. The delay increases with each wrong password.',
    { retryAfterSeconds },
  );

const derivationsBusy = (cause: unknown) =>
  busy(
    'derivations_busy',
    'this gateway is checking too many passwords at once',
    'Retry after a second, or use an open session.',
    { cause },
  );

export const administratorRequired = () =>
  forbidden(
    'administrator_required',
    'this request requires an administrator session',
    'Open a session as an administrator of the organization and send its secret in the Quorum-Session header.',
  );

export const notAdministrator = () =>
  forbidden(
    'administrator_required',
    "this request requires an active administrator, and the token's user is not one",
    'Use the token of an enrolled administrator, or ask one to invite you with --role administrator. If the signer has no administrator, run kubectl quorum signer init.',
  );

export const userDisabled = () =>
  forbidden('user_disabled', 'this user is disabled', 'Ask an administrator of the organization to enable your user.');

export const userDeleted = (): RpcError =>
  forbidden(
    'user_deleted',
    'this user has been deleted',
    'Ask an administrator of the organization for a new invitation, and enroll again.',
  );

export const notEnrolled = (): RpcError =>
  forbidden(
    'user_not_enrolled',
    "this request requires an enrolled user, and the token's user is not one",
    'Send an administrator the user ID that the payments page or kubectl quorum signer whoami shows, and redeem the invitation.',
  );

export const invitationInvalid = (subject?: string) =>
  unauthenticated(
    'invitation_invalid',
    'the invitation has been used, has expired, or is for another user',
    `Ask an administrator for a new invitation${subject ? ` for exactly your user ID, ${subject}, which can differ from the name that you sign in with` : ''}.`,
  );

export const alreadyRedeemed = (): RpcError =>
  unauthenticated(
    'invitation_invalid',
    'you have already redeemed this invitation, and your signing password is another one',
    'Use the password that you set then. If you have lost it, ask an administrator for a new invitation.',
  );

export const wrongPin = (cause: unknown) =>
  unauthenticated(
    'wrong_pin',
    'wrong PIN for the account token',
    'Check the PIN before you retry. The token locks after a few failed attempts.',
    { cause },
  );

export const conflict = (reason: string, message: string, action: string) =>
  new RpcError(codes.invalidParams, message, { reason, action }, { httpStatus: 409 });

export const noSuchUser = () => notFound('no_such_user', 'user not found', 'GET /v1/users lists users with their ids.');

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
