import { type CheckConfig, checkFingerprint, type TokenRole } from '@quorum-operator/common/contracts/signer-check.ts';
import { type Session, type Slot, TokenFlag, UserType } from 'graphene-pk11';
import { fromPkcs11 } from '../../adapters/hsm/errors.ts';
import { openSession } from '../../adapters/hsm/module.ts';
import { readPin } from '../../adapters/hsm/pin.ts';
import { type Emit, firstLineOf, stepsOf } from './probe-messages.ts';

const RESET_COUNT =
  "Log in once with the correct PIN in the vendor's tool to reset the failed-login counter, then run the check again.";

const RISKY_FLAGS: readonly [flag: number, state: string, advice: string][] = [
  [TokenFlag.USER_PIN_LOCKED, 'the PIN is locked', 'Ask the HSM administrator to unlock it.'],
  [TokenFlag.USER_PIN_FINAL_TRY, 'one more failed login will lock the PIN', RESET_COUNT],
  [TokenFlag.USER_PIN_COUNT_LOW, 'a wrong PIN was entered since the last login', RESET_COUNT],
];

/** Calls C_Login at most once. Returns undefined if the step failed. */
export function loginOnce(slot: Slot, config: CheckConfig, role: TokenRole, emit: Emit): Session | undefined {
  const steps = stepsOf(emit, role);
  const fail = (message: string, advice: string): undefined => void steps.report('login', 'fail', message, advice);
  const { label, pin: grant } = config[role];
  if (grant.kind !== 'granted') return undefined;
  let session: Session;
  let pin: string;
  try {
    steps.begin('login', 'C_OpenSession');
    pin = readPin(grant.file);
    if (checkFingerprint(config.salt, label, pin) !== grant.fingerprint) {
      return fail(`${role}-pin changed while the check started, and was not tried.`, 'Run the check again.');
    }
    if (config.softhsm) pin = readPin(grant.file, config.softhsm.directory);
    session = openSession(slot);
    const { flags } = slot.getToken();
    const [, state, advice] = RISKY_FLAGS.find(([flag]) => flags & flag) ?? [];
    if (state && advice) return fail(`${role}-pin was not tried: the token reports that ${state}.`, advice);
  } catch (error) {
    return fail(`${firstLineOf(error)}.`, 'Check that the token is writable and that the HSM has a free session.');
  }
  steps.begin('login', 'C_Login');
  emit({ kind: 'pin', outcome: 'unknown' });
  try {
    session.login(pin, UserType.USER);
  } catch (error) {
    reportFailure(error, config, role, emit);
    return undefined;
  }
  emit({ kind: 'pin', outcome: 'accepted' });
  steps.report('login', 'pass', `The token accepted ${role}-pin.`);
  return session;
}

function reportFailure(error: unknown, config: CheckConfig, role: TokenRole, emit: Emit): void {
  const steps = stepsOf(emit, role);
  const { code, message } = fromPkcs11(error, 'C_Login');
  const result = /CKR_\w+/.exec(message)?.[0] ?? message;
  if (code !== 'PIN_INCORRECT' && code !== 'PIN_LOCKED') {
    // Some modules report a wrong PIN as a general error, so the outcome stays unknown.
    const advice = `Check ${role}-pin and the connection to the HSM. This PIN is not tried again.`;
    steps.report('login', 'fail', `C_Login failed (${result}).`, advice);
    return;
  }
  emit({ kind: 'pin', outcome: 'refused' });
  const refused = `The token refused ${role}-pin (${result}).`;
  if (code === 'PIN_LOCKED') {
    steps.report('login', 'fail', refused, 'Ask the HSM administrator to unlock the PIN.');
  } else if (role === 'account' && config.account.keys.length > 0) {
    steps.report(
      'login',
      'warn',
      refused,
      'This is expected after kubectl quorum signer pin rotate. Otherwise, correct the PIN Secret.',
    );
  } else {
    const formats = 'CloudHSM expects user:password; YubiHSM expects four hex digits followed by the password.';
    steps.report('login', 'fail', refused, `Correct the PIN Secret. ${formats}`);
  }
}
