import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import pino from 'pino';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { anyTestEntry } from '../../../test/hsm/test-entry-fixture.ts';
import { NetworkHsm } from '../../../test/network-hsm/network-hsm.ts';
import { type HsmOptions, type HsmTuning, startHsm } from './client.ts';
import type { AccountHsm } from './types.ts';

const TOKEN = { label: 'partition 7', serial: '0042', pin: 'correct horse' };
const HANGS = 3_600_000;

let device: NetworkHsm;
let hsm: AccountHsm;
let logged: string[];

beforeEach(async () => {
  device = await NetworkHsm.create([TOKEN], { note_keys: 1 });
  logged = [];
});
afterEach(async () => {
  await hsm.stop();
  device.remove();
});

async function start(count: number, changes: Partial<HsmOptions>, tuning: Partial<HsmTuning> = {}): Promise<string[]> {
  const ids = Array.from({ length: count }, (_, index) => (0x10 + index).toString(16));
  for (const id of ids) device.addKey(TOKEN.serial, id, id);
  const log = pino({}, { write: (line: string) => logged.push(line) });
  const options = device.options(TOKEN, { signTimeoutMs: 30_000, ...changes });
  const records = { testEntry: anyTestEntry, keys: ids.map((id) => ({ id })) };
  const quick = { restartFirstMs: 20, restartMaxMs: 50, pinPollMs: 50, passwordIterations: 1, ...tuning };
  hsm = await startHsm(options, log, quick, records);
  return ids;
}

/** Starts the account token's process, which is idle, and therefore pinged, before any login. */
async function startIdle(count: number, sessions: number, tuning: Partial<HsmTuning> = {}): Promise<string[]> {
  const ids = await start(count, { sessions, pinFile: undefined as never }, tuning);
  await until(() => expect(hsm.idle()).toBe(true));
  return ids;
}

/** Opens a user's session, which logs in. */
async function openSession(): Promise<void> {
  const user = { id: '1', organization: 'alpha', issuer: 'idp', subject: 'ada', role: 'administrator' } as const;
  const password = 'a long password';
  const bootstrap = { op: 'bootstrap', user, pin: TOKEN.pin, password, keyVersion: 1, version: 1 } as const;
  const { credential, wrap } = await hsm.credential<'bootstrap'>(bootstrap);
  const hold = { id: 'ada', until: Date.now() + HANGS };
  await hsm.credential({
    op: 'open',
    proof: { kind: 'password', user, wrap, password },
    credentials: [credential],
    hold,
  });
  await until(() => expect(hsm.ready()).toBe(true));
}

const until = (check: () => void): Promise<void> => vi.waitFor(check, { timeout: 30_000, interval: 20 });
const count = (prefix: string): number => device.log().filter((line) => line.startsWith(prefix)).length;
const burst = (ids: string[], length: number) =>
  Promise.all(Array.from({ length }, (_, index) => hsm.sign(ids[index % ids.length]!, randomBytes(32))));

it.each([
  { keys: 2, searchMs: 60 },
  { keys: 20, searchMs: 5 },
])('logs in and signs with 64 sessions, $keys keys and $searchMs ms per search', async ({ keys, searchMs }) => {
  device.control({ search_us: searchMs * 1_000, latency_us: 2_000 });
  const ids = await startIdle(keys, 64);
  const pid = hsm.pid();
  await openSession();
  // Each login searches twice per key and once for the health check. There are two logins if the bootstrap's ended
  // before the session began.
  expect(count('search')).toBeLessThanOrEqual(count('login') * (2 * keys + 1));
  await burst(ids, 128);
  expect(hsm.pid()).toBe(pid);
});

it('a C_Login that is slower than the ping timeout is not killed', async () => {
  device.control({ login_ms: 2_500 });
  const ids = await startIdle(1, 4, { pingIntervalMs: 50, pingTimeoutMs: 2_000 });
  const pid = hsm.pid();
  await openSession();
  await burst(ids, 1);
  expect(hsm.pid()).toBe(pid);
});

it('a search that hangs during the login is detected, and the next process logs in', async () => {
  device.control({ search_us: HANGS * 1_000 });
  await start(1, {}, { loginTimeoutMs: 2_000 });
  await until(() => expect(logged.join('')).toMatch(/reading a key .*2000 ms/));
  device.control({ search_us: 0 });
  await until(() => expect(hsm.ready()).toBe(true));
});

it('a wrong PIN whose login is killed costs one attempt, and the corrected PIN logs in', async () => {
  device.control({ login_ms: HANGS });
  writeFileSync(device.pinFile(TOKEN.serial), 'wrong');
  await start(1, {}, { loginTimeoutMs: 2_000 });
  await until(() => expect(hsm.lastError()?.message).toContain('first login'));
  expect(count('refused')).toBe(1);
  device.control({ login_ms: 0 });
  writeFileSync(device.pinFile(TOKEN.serial), TOKEN.pin);
  await until(() => expect(hsm.ready()).toBe(true));
  expect(count('refused')).toBe(1);
});

it('a PIN that was changed at the token costs one attempt when its login is killed', async () => {
  await start(1, {}, { loginTimeoutMs: 2_000 });
  await until(() => expect(hsm.ready()).toBe(true));
  device.control({ login_ms: HANGS, pin_flags: 1 });
  writeFileSync(`${device.directory}/tokens/${TOKEN.serial}/token`, `${TOKEN.label}\nanother PIN\n`);
  process.kill(hsm.pid()!, 'SIGKILL');
  await until(() => expect(hsm.lastError()?.message).toMatch(/last login.*wrong PIN/));
  expect(count('refused')).toBe(1);
});

it.each([2, 5])('a device with %i sessions serves a pool of 64', async (max_sessions) => {
  device.control({ max_sessions, latency_us: 5_000 });
  const ids = await start(2, { sessions: 64 });
  await until(() => expect(hsm.ready()).toBe(true));
  await burst(ids, 64);
  expect(count('login')).toBe(1);
  expect(logged.filter((line) => line.includes('spec.module.sessions'))).toHaveLength(1);
});
