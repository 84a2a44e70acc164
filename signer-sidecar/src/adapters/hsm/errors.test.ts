import { expect, test } from 'vitest';
import { fromPkcs11, HsmError, type HsmErrorCode } from './errors.ts';

/** The native binding reports a result as `name:number`. */
test.each<[result: string, code: HsmErrorCode, retryable: boolean, words: RegExp]>([
  ['CKR_PIN_INCORRECT:160', 'PIN_INCORRECT', false, /wrong/],
  ['CKR_PIN_INVALID:161', 'PIN_INCORRECT', false, /form/],
  ['CKR_PIN_LEN_RANGE:162', 'PIN_INCORRECT', false, /short/],
  ['CKR_PIN_EXPIRED:163', 'PIN_INCORRECT', false, /expired/],
  ['CKR_PIN_LOCKED:164', 'PIN_LOCKED', false, /security officer/],
  ['CKR_USER_PIN_NOT_INITIALIZED:258', 'PIN_INCORRECT', false, /user PIN/],
  ['CKR_TOKEN_NOT_PRESENT:224', 'TOKEN_NOT_FOUND', false, /not present/],
  ['CKR_TOKEN_NOT_RECOGNIZED:225', 'TOKEN_NOT_FOUND', false, /recognise/],
  ['CKR_SLOT_ID_INVALID:3', 'TOKEN_NOT_FOUND', false, /slot/],
  ['CKR_DEVICE_REMOVED:50', 'SESSION_LOST', true, /removed/],
  ['CKR_SESSION_HANDLE_INVALID:179', 'SESSION_LOST', true, /valid/],
  ['CKR_SESSION_CLOSED:176', 'SESSION_LOST', true, /closed/],
  ['CKR_OPERATION_ACTIVE:144', 'SESSION_LOST', true, /unfinished operation/],
  ['CKR_OPERATION_NOT_INITIALIZED:145', 'SESSION_LOST', true, /no active operation/],
  ['CKR_USER_NOT_LOGGED_IN:257', 'SESSION_LOST', true, /logged in/],
  ['CKR_OBJECT_HANDLE_INVALID:130', 'SESSION_LOST', true, /stale/],
  ['CKR_KEY_HANDLE_INVALID:96', 'SESSION_LOST', true, /stale/],
  ['CKR_CRYPTOKI_NOT_INITIALIZED:400', 'SESSION_LOST', true, /not initialised/],
  // These must not be treated as a successful initialization or login.
  ['CKR_CRYPTOKI_ALREADY_INITIALIZED:401', 'HSM_FAILURE', false, /without locking/],
  ['CKR_USER_ALREADY_LOGGED_IN:256', 'HSM_FAILURE', false, /verify/],
  ['CKR_DEVICE_ERROR:48', 'HSM_FAILURE', true, /internal error/],
  ['CKR_GENERAL_ERROR:5', 'HSM_FAILURE', true, /general error.*still present/],
  ['CKR_FUNCTION_FAILED:6', 'HSM_FAILURE', true, /log/],
  ['CKR_DEVICE_MEMORY:49', 'HSM_FAILURE', true, /memory/],
  ['CKR_SESSION_COUNT:177', 'HSM_FAILURE', true, /limit/],
  ['CKR_MECHANISM_INVALID:112', 'HSM_FAILURE', false, /CKM_ECDSA/],
  ['CKR_KEY_TYPE_INCONSISTENT:99', 'HSM_FAILURE', false, /elliptic curve/],
  ['CKR_KEY_FUNCTION_NOT_PERMITTED:104', 'HSM_FAILURE', false, /CKA_SIGN/],
  ['CKR_DATA_LEN_RANGE:33', 'BAD_REQUEST', false, /length/],
  // Unknown results, from a vendor or a later PKCS#11 version, may be transient.
  ['CKR_VENDOR_DEFINED_7:2147483655', 'HSM_FAILURE', true, /CKR_VENDOR_DEFINED_7/],
  ['the file is not there', 'HSM_FAILURE', false, /the file is not there/],
])('maps %s to %s, retryable: %s', (result, code, retryable, pattern) => {
  const cause = new Error(`${result}\n    at pkcs11_binding.cpp:42`);
  const error = fromPkcs11(cause, 'C_Sign');
  expect(error).toMatchObject({ name: 'HsmError', code, retryable, cause });
  // The message names the step and the PKCS#11 result, and omits the binding's internals.
  expect(error.message).toMatch(pattern);
  expect(error.message).toMatch(/^C_Sign: /);
  if (result.startsWith('CKR_')) expect(error.message).toContain(result.split(':')[0]);
  expect(error.message).not.toContain('.cpp');
});

test('returns an HsmError unchanged', () => {
  const error = new HsmError('KEY_NOT_FOUND', 'The token has no key.');
  expect(fromPkcs11(error, 'C_Sign')).toBe(error);
});
