import { createHash, createHmac } from 'node:crypto';
import pino from 'pino';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { pinFingerprint } from '../../adapters/hsm/pin.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { type Queries, StoreUnavailableError } from '../../adapters/store/store.ts';
import { SharedPinMemory } from './shared-pin-memory.ts';

const KEY = 'a key that is in no database';
const PIN = pinFingerprint('0042', '48151623');
const store = new EmbeddedStore('memory://', pino({ level: 'silent' }));
beforeAll(() => store.whenReady());
afterAll(() => store.close());
beforeEach(() => store.query('TRUNCATE pin_logins'));

const sidecar = (forgetSeconds?: number) => new SharedPinMemory(store, () => KEY, forgetSeconds);
const age = (seconds: number) => store.query(`UPDATE pin_logins SET at = at - make_interval(secs => ${seconds})`);

it('makes other gateways wait for the result of a running login with the same PIN', async () => {
  const [one, two, three] = [sidecar(), sidecar(), sidecar()];
  expect(await one.mayTry(PIN, false)).toBe(true);
  const others = Promise.all([two.mayTry(PIN, false), three.mayTry(PIN, false)]);
  await one.tried(PIN, true);
  expect(await others).toEqual([false, false]);
  expect(await two.mayTry(pinFingerprint('0042', 'another'), false)).toBe(true);
});

it('takes over the claim of a gateway that died during a login', async () => {
  expect(await sidecar().mayTry(PIN, false)).toBe(true);
  const other = sidecar().mayTry(PIN, false);
  await age(16);
  expect(await other).toBe(true);
});

it('renews the claim of a slow login until a result is reported', async () => {
  await sidecar().mayTry(PIN, false);
  await age(3_600);
  expect(await sidecar().renew(PIN)).toBe(true);
  expect(await store.query("SELECT pin FROM pin_logins WHERE at < now() - interval '30 minutes'")).toEqual([]);
  await sidecar().tried(PIN, true);
  expect(await sidecar().renew(PIN)).toBe(false);
  await sidecar().tried(PIN, false);
  expect(await sidecar().renew(PIN)).toBe(false);
});

it('retries a refused PIN only when a user supplies it or the configured time has passed', async () => {
  await sidecar().mayTry(PIN, false);
  await sidecar().tried(PIN, true);
  await age(86_400);
  expect(await sidecar().mayTry(PIN, false)).toBe(false);
  expect(await sidecar(100_000).mayTry(PIN, false)).toBe(false);
  expect(await sidecar(3_600).mayTry(PIN, false)).toBe(true);
  await sidecar().tried(PIN, true);
  expect(await sidecar(3_600).mayTry(PIN, false)).toBe(false);
  expect(await sidecar().mayTry(PIN, true)).toBe(true);
  await sidecar().tried(PIN, false);
  expect(await store.query('SELECT * FROM pin_logins')).toEqual([]);
});

it('records a refusal even if the database clock cannot order it after the attempt', async () => {
  await sidecar().mayTry(PIN, false);
  await store.query("UPDATE pin_logins SET at = clock_timestamp() + interval '20 milliseconds'");
  await sidecar().tried(PIN, true);
  expect(await store.query('SELECT refused FROM pin_logins')).toEqual([{ refused: true }]);
});

it('records a refusal after a one-hour database outage and blocks further attempts', async () => {
  let databaseDown = true;
  const flakyStore: Queries = {
    query: (sql, parameters) =>
      databaseDown ? Promise.reject(new StoreUnavailableError('away')) : store.query(sql, parameters),
  };
  const now = performance.now();
  const clock = vi
    .spyOn(performance, 'now')
    .mockReturnValueOnce(now)
    .mockReturnValue(now + 3_600_000);
  try {
    const written = new SharedPinMemory(flakyStore, () => KEY).tried(PIN, true);
    await new Promise((resolve) => setTimeout(resolve, 100));
    databaseDown = false;
    await written;
  } finally {
    clock.mockRestore();
  }
  expect(await sidecar().mayTry(PIN, false)).toBe(false);
  // The retry delay counts from the refusal, not from the write.
  expect(await sidecar(3_000).mayTry(PIN, false)).toBe(true);
});

it('stores a keyed hash from which the PIN cannot be guessed', async () => {
  await sidecar().mayTry(PIN, false);
  const [row] = await store.query<{ pin: string }>('SELECT pin FROM pin_logins');
  const guesses = ['48151623', PIN].flatMap((known) => [
    known,
    createHash('sha256').update(known).digest('hex'),
    createHmac('sha256', '').update(`refused PIN ${known}`).digest('hex'),
  ]);
  expect(guesses).not.toContain(row!.pin);
  const withOtherKey = new SharedPinMemory(store, () => 'another key');
  expect(await withOtherKey.mayTry(PIN, false)).toBe(true);
});
