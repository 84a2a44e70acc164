import pino from 'pino';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { Throttle } from './throttle.ts';

const options = {
  free: { user: 3, address: 10 },
  firstSeconds: 15,
  maxSeconds: 900,
  forgetSeconds: 3_600,
  forgiveSeconds: 36,
};
const store = new EmbeddedStore('memory://', pino({ level: 'silent' }));
let throttle: Throttle;

beforeAll(() => store.whenReady());
beforeEach(() => store.query('DELETE FROM credential_failures'));
beforeEach(() => {
  throttle = new Throttle(store, 'alpha', options);
});
afterAll(() => store.close());

const attempt = (subject: string) => ({ issuer: 'https://login.alpha.example', subject, address: '192.0.2.7' });
const later = (seconds: number) =>
  store.query(
    `UPDATE credential_failures SET last_at = last_at - make_interval(secs => $1),
       blocked_until = blocked_until - make_interval(secs => $1)`,
    [seconds],
  );

it('does not block an address for occasional failures of many users', async () => {
  for (let user = 0; user < 60; user += 1) {
    expect(await throttle.take(attempt(`user-${user}`))).toBe(0);
    await later(40);
  }
});

it('does not block an address when one user repeatedly fails and then succeeds', async () => {
  for (let round = 0; round < 20; round += 1) {
    for (let failure = 0; failure < 2; failure += 1) expect(await throttle.take(attempt('mallory'))).toBe(0);
    expect(await throttle.take(attempt('mallory'))).toBe(0);
    await throttle.succeeded(attempt('mallory'));
  }
  expect(await throttle.take(attempt('jan'))).toBe(0);
});

it('blocks an address whose failures arrive faster than they are forgiven', async () => {
  let waited = 0;
  for (let user = 0; user < 30; user += 1) {
    waited ||= await throttle.take(attempt(`user-${user}`));
    await later(2);
  }
  expect(waited).toBeGreaterThan(0);
  await later(15 * 60);
  expect(await throttle.take(attempt('somebody'))).toBe(0);
});

it("does not forgive a user's failures gradually, only after an hour without any", async () => {
  for (let failure = 0; failure < 3; failure += 1) {
    expect(await throttle.take(attempt('jan'))).toBe(0);
    await later(100);
  }
  expect(await throttle.take(attempt('jan'))).toBe(0); // The delay has passed.
  expect(await throttle.take(attempt('jan'))).toBeGreaterThan(15);
  await later(3_700);
  for (let failure = 0; failure < 3; failure += 1) expect(await throttle.take(attempt('jan'))).toBe(0);
});
