import { CredentialError } from '../sealing/types.ts';
import { HsmError } from './errors.ts';
import type { MayLogIn } from './wire.ts';

/** @param cause the module's error; absent if the login was not retried */
export function locked(cause?: unknown): CredentialError {
  const message = "The token's PIN is locked. Ask the HSM's security officer to unlock it.";
  return new CredentialError('PIN_LOCKED', message, cause === undefined ? undefined : { cause });
}

const NOT_TRIED = {
  unknown:
    'The login is postponed because the token may already have rejected this PIN. Either the database that records PIN attempts is unavailable, or another gateway is still trying the PIN.',
  unanswered:
    'The token did not respond to the first login with this PIN and may have counted it as wrong, so the login is not retried. Check the HSM and the PIN, then restart this pod.',
  'good-unanswered':
    "The token did not respond to the last login and now reports a wrong PIN, so the login is not retried. Verify the PIN by logging in with the HSM vendor's tools.",
};

export function notTried(why: Exclude<MayLogIn, 'yes'>): Error {
  if (why === 'no') {
    return new CredentialError('PIN_REFUSED', 'The token has already rejected this PIN, so the login is not retried.');
  }
  return new HsmError('HSM_UNAVAILABLE', NOT_TRIED[why === 'good-before' ? 'unknown' : why]);
}

export function changeFailed(error: unknown): CredentialError {
  const text = error instanceof Error ? error.message : String(error);
  const result = /CKR_[A-Z0-9_]+/.exec(text)?.[0] ?? 'no PKCS#11 result';
  const unsupported = result === 'CKR_FUNCTION_NOT_SUPPORTED';
  // Another client changed the PIN after this process logged in.
  if (result === 'CKR_PIN_INCORRECT') {
    return new CredentialError('PIN_MISMATCH', "The token's PIN has changed since this process logged in.");
  }
  return unsupported
    ? new CredentialError('PIN_CHANGE_UNSUPPORTED', `This module cannot change a PIN (${result}).`)
    : new CredentialError('PIN_CHANGE_REFUSED', `The token did not change its PIN (${result}).`);
}
