/**
 * Tests logins from a PIN file while the database of refused PINs is down. Uses real HSM processes with SoftHSM and
 * with a stand-in that counts attempts.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pino from 'pino';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { NetworkHsm } from '../../../test/network-hsm/network-hsm.ts';
import { makeNetworkKeys } from '../../../test/token/network-fixture.ts';
import { makeTestToken } from '../../../test/token/softhsm-fixture.ts';
import { type AccountHsm, type HsmOptions, startHsm } from './client.ts';
import { GoodPin } from './good-pin.ts';
import { LocalPinMemory, type PinMemory } from './pin-memory.ts';
import { packDirectory } from './tar.ts';

const TOKEN = { label: 'partition 7', serial: '0042', pin: 'service:correct horse' };
const quick = { restartFirstMs: 20, restartMaxMs: 50, pinPollMs: 50, healthIntervalMs: 200 };
const log = pino({ level: 'silent' });

const unavailablePins: PinMemory = {
  mayTry: () => Promise.reject(new Error('the database is away')),
  tried: () => Promise.reject(new Error('the database is away')),
};

let device: NetworkHsm;
let client: AccountHsm | undefined;
beforeEach(async () => {
  device = await NetworkHsm.create([TOKEN]);
  await makeNetworkKeys(device, TOKEN, ['service']);
});
afterEach(async () => {
  await client?.stop();
  device.remove();
});

/** Simulates a container restart in the named pod. */
async function start(pod: string, pins: PinMemory, options: HsmOptions = device.options(TOKEN)): Promise<AccountHsm> {
  await client?.stop();
  client = await startHsm(options, log, quick, { pins, goodPin: new GoodPin(join(device.directory, pod)) });
  return client;
}
const ready = () => vi.waitFor(() => expect(client!.ready()).toBe(true), 30_000);
const fails = (code: string) => vi.waitFor(() => expect(client!.lastError()?.code).toBe(code), 30_000);
const countInLog = (event: 'login' | 'refused') =>
  device.log().filter((line) => line === `${event} ${TOKEN.serial}`).length;

it('reuses a PIN that logged in from this pod, across container and HSM restarts', async () => {
  await start('one', new LocalPinMemory());
  await ready();
  for (let restart = 0; restart < 3; restart += 1) {
    await start('one', unavailablePins);
    await ready();
  }
  const before = countInLog('login');
  device.control({ removed: 1 });
  await vi.waitFor(() => expect(client!.ready()).toBe(false), 30_000);
  device.control({ removed: 0, restart: 1 });
  await ready();
  expect(countInLog('login')).toBe(before + 1);
});

it('keeps its process while the database is down for longer than a login may take, and then logs in', async () => {
  const pins = { ...unavailablePins, mayTry: vi.fn(unavailablePins.mayTry) };
  client = await startHsm(device.options(TOKEN), log, { ...quick, loginTimeoutMs: 2_000 }, { pins });
  const pid = client.pid();
  await fails('HSM_UNAVAILABLE');
  await vi.waitFor(() => expect(pins.mayTry.mock.calls.length).toBeGreaterThan(2_000 / quick.pinPollMs + 5), 30_000);
  Object.assign(pins, { mayTry: async () => true, tried: async () => {} });
  await ready();
  expect(client.pid()).toBe(pid);
});

it('does not try a PIN that was replaced in its file while the database was down', async () => {
  const pins = { ...unavailablePins };
  writeFileSync(device.pinFile(TOKEN.serial), 'service:slip');
  const pid = (await start('one', pins)).pid();
  await fails('HSM_UNAVAILABLE');
  writeFileSync(device.pinFile(TOKEN.serial), TOKEN.pin);
  await vi.waitFor(() => expect(client!.pid()).not.toBe(pid), 30_000);
  Object.assign(pins, { mayTry: async () => true, tried: async () => {} });
  await ready();
  expect(countInLog('refused')).toBe(0);
});

it('does not try a PIN that was replaced in its file just before the database returned', async () => {
  const mayTry = vi.fn(async () => true);
  mayTry.mockImplementationOnce(async () => {
    writeFileSync(device.pinFile(TOKEN.serial), TOKEN.pin);
    return true;
  });
  writeFileSync(device.pinFile(TOKEN.serial), 'service:slip');
  await start('one', { mayTry, tried: async () => {} });
  await ready();
  expect(countInLog('refused')).toBe(0);
});

it('does not try an unproven PIN in a new pod or after the PIN file changes', async () => {
  await start('one', new LocalPinMemory());
  await ready();
  const before = countInLog('login');
  await start('two', unavailablePins);
  await fails('HSM_UNAVAILABLE');
  writeFileSync(device.pinFile(TOKEN.serial), 'service:slip');
  await start('one', unavailablePins);
  await fails('HSM_UNAVAILABLE');
  expect([countInLog('login'), countInLog('refused')]).toEqual([before, 0]);
});

it('tries a PIN that was changed on the token once per pod, despite container restarts', async () => {
  await start('one', new LocalPinMemory());
  await ready();
  await client!.stop();
  writeFileSync(join(device.directory, 'tokens', TOKEN.serial, 'token'), `${TOKEN.label}\nanother one\n`);
  await start('one', unavailablePins);
  await fails('PIN_INCORRECT');
  for (let restart = 0; restart < 3; restart += 1) {
    await start('one', unavailablePins);
    await fails('HSM_UNAVAILABLE');
  }
  expect(countInLog('refused')).toBe(1);
});

it('does not retry a refused PIN in any pod after the database goes down', async () => {
  const shared = new LocalPinMemory();
  for (const pod of ['one', 'two']) {
    await start(pod, shared);
    await ready();
  }
  await client!.stop();
  writeFileSync(join(device.directory, 'tokens', TOKEN.serial, 'token'), `${TOKEN.label}\nanother one\n`);
  for (const pod of ['one', 'two']) {
    await start(pod, shared);
    await fails('PIN_INCORRECT');
  }
  for (const pod of ['one', 'two']) {
    await start(pod, unavailablePins);
    await fails('HSM_UNAVAILABLE');
  }
  expect(countInLog('refused')).toBe(1);
});

it('does not retry a proven PIN when the token reports a wrong attempt', async () => {
  const token = await makeTestToken();
  try {
    const { softhsm } = token.options;
    await start('one', new LocalPinMemory(), token.options);
    await ready();
    const wrong = join(token.directory, 'wrong-pin');
    writeFileSync(wrong, '00000000');
    await start('two', new LocalPinMemory(), { ...token.options, pinFile: wrong });
    await fails('PIN_INCORRECT');
    await client!.stop();
    // Each process unpacks its own token. Repack it so that later processes see the wrong attempt.
    writeFileSync(softhsm!.archiveFile, await packDirectory(join(softhsm!.directory, 'tokens')));
    await start('one', unavailablePins, token.options);
    await fails('HSM_UNAVAILABLE');
    await start('three', new LocalPinMemory(), token.options);
    await ready();
  } finally {
    rmSync(token.directory, { recursive: true, force: true });
  }
});

it('restores the attempt when the token did not refuse the PIN', () => {
  const pin = new GoodPin(join(device.directory, 'note'));
  pin.keep('1');
  expect([pin.take('2'), pin.take('1'), pin.take('1')]).toEqual([false, true, false]);
  pin.giveBack();
  expect([pin.take('1'), pin.take('1')]).toEqual([true, false]);
});
