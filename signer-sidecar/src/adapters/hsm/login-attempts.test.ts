import pino from 'pino';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { LoginAttempts } from './login-attempts.ts';
import { defaultTuning } from './tuning.ts';

const { loginTimeoutMs, loginRenewMs } = defaultTuning;
const hangs = vi.fn();
const renew = vi.fn<() => Promise<boolean>>();
let logins: LoginAttempts;

function create(fromFile: boolean): void {
  const pins = { mayTry: async () => true, tried: async () => {}, renew };
  const log = pino({ level: 'silent' });
  logins = new LoginAttempts({ pins, goodPin: undefined, fromFile, tuning: defaultTuning, log, hangs });
}

beforeEach(() => {
  vi.useFakeTimers();
  hangs.mockClear();
  renew.mockReset().mockResolvedValue(true);
  create(true);
});
afterEach(() => vi.useRealTimers());

const requestLogin = (pin = 'pin') => logins.mayLogIn(pin, false, 'version');

async function killedInLogin(): Promise<void> {
  await requestLogin();
  logins.step('C_Login');
  logins.processEnded();
}

it('gives each step the full deadline and names the step that misses it', () => {
  for (let key = 0; key < 16; key++) {
    logins.step('reading a key');
    vi.advanceTimersByTime(loginTimeoutMs - 1);
  }
  logins.step(undefined);
  vi.advanceTimersByTime(loginTimeoutMs);
  expect([logins.inProgress, hangs.mock.calls]).toEqual([false, []]);
  logins.step('C_SetPIN');
  vi.advanceTimersByTime(loginTimeoutMs);
  expect([logins.inProgress, hangs.mock.calls]).toEqual([true, [['C_SetPIN']]]);
});

it('renews the claim on a PIN until the token responds', async () => {
  await requestLogin();
  logins.step('C_Login');
  await vi.advanceTimersByTimeAsync(3 * loginRenewMs);
  logins.tried('pin', false);
  await vi.advanceTimersByTimeAsync(3 * loginRenewMs);
  expect(renew).toHaveBeenCalledTimes(3);
});

it('spends no attempt when the process exits before C_Login', async () => {
  await requestLogin();
  logins.processEnded();
  expect(await requestLogin()).toBe('yes');
});

it('blocks an unproven PIN after a killed login, until another pod gets a result for it', async () => {
  await killedInLogin();
  for (let restart = 1; restart <= 3; restart++) {
    logins.step('preparing the login');
    expect(await requestLogin()).toBe('unanswered');
    logins.step(undefined);
    logins.processEnded();
    await vi.advanceTimersByTimeAsync(loginRenewMs);
    expect(renew).toHaveBeenCalledTimes(restart);
  }
  renew.mockResolvedValue(false);
  await vi.advanceTimersByTimeAsync(loginRenewMs);
  expect(await requestLogin()).toBe('yes');
});

it('tries a different PIN after a killed login', async () => {
  await killedInLogin();
  expect(await requestLogin('another')).toBe('yes');
});

it('conditionally retries a proven PIN after a killed login', async () => {
  await requestLogin();
  logins.tried('pin', false);
  logins.loggedIn();
  await killedInLogin();
  expect(await requestLogin()).toBe('good-unanswered');
});

it('conditionally retries a sealed PIN after a killed login', async () => {
  create(false);
  await killedInLogin();
  expect(await requestLogin()).toBe('good-unanswered');
});
