/** The network HSM is shared by several gateways and locks after wrong PINs. Assertions read its own log. */
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pino from 'pino';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { identity, requester, TestCredentialServices } from '../../../test/credentials/credentials-fixture.ts';
import { NetworkHsm } from '../../../test/network-hsm/network-hsm.ts';
import { makeNetworkKeys } from '../../../test/token/network-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { changePin } from './pin.ts';
import { credentialRows, putCredential } from './rows.ts';

const TOKEN = { label: 'partition 7', serial: '0042', pin: 'crypto-user:correct horse' };
const PASSWORD = 'correct horse battery';
let device: NetworkHsm;
const store = new EmbeddedStore('memory://', pino({ level: 'silent' }));
const sidecars: TestCredentialServices[] = [];

beforeAll(() => store.whenReady());
afterAll(() => store.close());
beforeEach(async () => {
  device = await NetworkHsm.create([TOKEN]);
  await makeNetworkKeys(device, TOKEN, ['default']);
  await store.query('TRUNCATE organizations, credential_failures, pin_logins CASCADE');
});
afterEach(async () => {
  for (const sidecar of sidecars.splice(0)) await sidecar.stop();
  device.remove();
});

async function start(node = 'one', throttle = {}): Promise<TestCredentialServices> {
  const sidecar = await TestCredentialServices.startWith(device.options(TOKEN), store, { node, ...throttle });
  sidecars.push(sidecar);
  return sidecar;
}

async function bootstrapped(): Promise<{ one: TestCredentialServices; secret: string }> {
  const one = await start();
  await one.users.bootstrap(requester('admin'), TOKEN.pin, PASSWORD);
  const { secret } = await one.sessions.open(requester('admin'), PASSWORD);
  return { one, secret };
}

async function interruptPinChange(
  one: TestCredentialServices,
  secret: string,
  when: 'before the token' | 'after the token',
): Promise<void> {
  const [active] = await credentialRows(store, 'alpha');
  const proof = await one.organization.sessionProof(identity('admin'), secret);
  const prepared = { op: 'prepare-pin' as const, proof, credentials: [active!], version: 2 };
  const { credential } = await one.organization.requestHsm(prepared);
  await putCredential(store, 'alpha', 'pending', credential as never);
  if (when === 'before the token') return;
  const apply = { op: 'apply-pin' as const, proof, credentials: [active!, credential], sessions: [] };
  await one.organization.requestHsm({ ...apply, changedAtToken: false });
}

const hsmLogCount = (event: 'login' | 'refused' | 'logout') =>
  device.log().filter((line) => line === `${event} ${TOKEN.serial}`).length;
const tokenFile = () => join(device.directory, 'tokens', TOKEN.serial, 'token');
const pin = () => readFileSync(tokenFile(), 'utf8').split('\n')[1]!;
const sign = (at: TestCredentialServices) => at.hsm.sign(at.hsm.keys()[0]!.id, randomBytes(32));
const open = async (at: TestCredentialServices, secret: string) =>
  at.access.open({ identity: identity('admin'), rules: [], access: { kind: 'session', secret } });
const access = (secret: string) => ({ kind: 'session' as const, secret });

it('does not log in to the token on startup, a wrong password or an invalid session', async () => {
  const before = hsmLogCount('login') + hsmLogCount('refused');
  const { one, secret } = await bootstrapped();
  const two = await start('two');
  expect(hsmLogCount('login') - before).toBe(1);
  for (let attempt = 0; attempt < 10; attempt += 1) {
    await expect(two.sessions.open(requester('admin'), `guess ${attempt}`)).rejects.toMatchObject({ httpStatus: 401 });
    await expect(two.sessions.open(requester('nobody'), `guess ${attempt}`)).rejects.toMatchObject({ httpStatus: 401 });
    await expect(open(two, 'x'.repeat(43))).rejects.toMatchObject({ httpStatus: 401 });
  }
  expect(hsmLogCount('login') - before).toBe(1);
  expect(hsmLogCount('refused')).toBe(0);
  await open(two, secret);
  expect(hsmLogCount('login') - before).toBe(2);
  await Promise.all([sign(one), sign(two)]);
});

it('shares one login among sessions and logs out when the last one closes', async () => {
  const { one, secret } = await bootstrapped();
  const more = await Promise.all(Array.from({ length: 5 }, () => one.sessions.open(requester('admin'), PASSWORD)));
  const before = { login: hsmLogCount('login'), logout: hsmLogCount('logout') };
  for (const each of more) {
    await open(one, each.secret);
    await sign(one);
    await one.sessions.close(requester('admin'), each.secret);
  }
  await sign(one);
  await one.sessions.close(requester('admin'), secret);
  await vi.waitFor(() => expect(hsmLogCount('logout')).toBe(before.logout + 1), 30_000);
  expect(one.hsm.idle()).toBe(true);
  expect(hsmLogCount('login')).toBe(before.login);
});

it("changes the token's PIN, keeps existing logins and uses the new PIN for new logins", async () => {
  const { one, secret } = await bootstrapped();
  const two = await start('two');
  await open(two, secret);
  const before = hsmLogCount('login');
  await changePin(one.organization, requester('admin'), access(secret), { changedAtToken: false });
  expect(pin()).not.toBe(TOKEN.pin);
  expect(pin()).toMatch(/^crypto-user:[A-Za-z0-9]{16,}$/);
  await Promise.all([open(one, secret), open(two, secret)]);
  await Promise.all([sign(one), sign(two)]);
  expect(hsmLogCount('login')).toBe(before);
  const three = await start('three');
  await open(three, secret);
  await sign(three);
  expect(hsmLogCount('refused')).toBe(0);
  // A gateway logged in with the old PIN switches when the first user presents the new credential.
  await two.sessions.open(requester('admin'), PASSWORD);
  await sign(two);
  expect(hsmLogCount('refused')).toBe(0);
});

it('keeps the old PIN and allows a retry if a change is interrupted before reaching the token', async () => {
  const { one, secret } = await bootstrapped();
  await interruptPinChange(one, secret, 'before the token');
  const two = await start('two');
  await two.sessions.open(requester('admin'), PASSWORD);
  expect(hsmLogCount('refused')).toBe(0);
  await changePin(two.organization, requester('admin'), access(secret), { changedAtToken: false });
  expect(pin()).not.toBe(TOKEN.pin);
  expect(await credentialRows(store, 'alpha')).toMatchObject([{ version: 2 }]);
  await open(one, secret);
  await sign(one);
});

it('activates the new PIN on the next password login if a change is interrupted after reaching the token', async () => {
  const { one, secret } = await bootstrapped();
  await interruptPinChange(one, secret, 'after the token');
  expect(pin()).not.toBe(TOKEN.pin);
  const two = await start('two');
  const opened = await two.sessions.open(requester('admin'), PASSWORD);
  expect(hsmLogCount('refused')).toBe(1);
  expect(await credentialRows(store, 'alpha')).toMatchObject([{ version: 2 }]);
  await open(two, opened.secret);
  await sign(two);
  // Sessions that hold the old PIN are now invalid.
  await expect(open(two, secret)).rejects.toMatchObject({ data: { reason: 'session_invalid' } });
});

it('resumes with a session a PIN change that was interrupted after reaching the token', async () => {
  const { one, secret } = await bootstrapped();
  await interruptPinChange(one, secret, 'after the token');
  const changed = pin();
  const two = await start('two');
  await changePin(two.organization, requester('admin'), access(secret), { changedAtToken: false });
  expect(pin()).toBe(changed);
  await open(two, secret);
  await sign(two);
});

it("adopts a PIN that was changed with the HSM's own tools, and changes nothing for a wrong PIN", async () => {
  const { one, secret } = await bootstrapped();
  writeFileSync(tokenFile(), `${TOKEN.label}\ncrypto-user:by hand\n`);
  const adoptPin = (provided: string) =>
    changePin(one.organization, requester('admin'), access(secret), { pin: provided, changedAtToken: true });
  await expect(adoptPin('crypto-user:slip')).rejects.toMatchObject({ httpStatus: 401, data: { reason: 'wrong_pin' } });
  expect(await credentialRows(store, 'alpha')).toMatchObject([{ version: 1 }]);
  expect(await adoptPin('crypto-user:by hand')).toEqual({ version: 2 });
  await open(one, secret);
  await sign(one);
  const two = await start('two');
  await open(two, secret);
  await sign(two);
});

it('records who knows the PIN, and that the module cannot change it, until a rotation succeeds', async () => {
  const { one, secret } = await bootstrapped();
  const rotate = (change = {}) =>
    changePin(one.organization, requester('admin'), access(secret), { changedAtToken: false, ...change });
  const facts = async () =>
    (await credentialRows(store, 'alpha')).map(({ knownBy, isFixed }) => [knownBy?.subject, isFixed]);
  await expect(rotate({ pin: 'x' })).rejects.toMatchObject({ data: { reason: 'pin_change_refused' } });
  expect(await facts()).toEqual([['admin', undefined]]);
  device.control({ fixed_pin: 1 });
  await expect(rotate()).rejects.toMatchObject({ data: { reason: 'pin_change_unsupported' } });
  await rotate({ pin: TOKEN.pin, changedAtToken: true });
  expect(await facts()).toEqual([['admin', true]]);
  device.control({ fixed_pin: 0 });
  await rotate();
  expect(await facts()).toEqual([[undefined, undefined]]);
});

it('tries a refused PIN only once across all requests and gateways', async () => {
  const { secret } = await bootstrapped();
  writeFileSync(tokenFile(), `${TOKEN.label}\nanother one\n`);
  const idle = await Promise.all(['two', 'three', 'four'].map((name) => start(name)));
  const refused = (work: Promise<unknown>) => expect(work).rejects.toMatchObject({ data: { reason: 'pin_refused' } });
  await Promise.all(idle.map((at) => refused(open(at, secret))));
  for (const at of idle) {
    for (let attempt = 0; attempt < 10; attempt += 1) await refused(open(at, secret));
    await refused(at.sessions.open(requester('admin'), PASSWORD));
  }
  const later = await start('five');
  await refused(open(later, secret));
  expect(hsmLogCount('refused')).toBe(1);
  const rows = await store.query('SELECT refused FROM pin_logins');
  expect(rows).toEqual([{ refused: true }]);
});

it('accepts a restored PIN at every gateway once an administrator supplies it', async () => {
  const { one, secret } = await bootstrapped();
  writeFileSync(tokenFile(), `${TOKEN.label}\nanother one\n`);
  const [two, three] = [await start('two'), await start('three')];
  await expect(open(two, secret)).rejects.toMatchObject({ data: { reason: 'pin_refused' } });
  writeFileSync(tokenFile(), `${TOKEN.label}\n${TOKEN.pin}\n`);
  await expect(open(two, secret)).rejects.toMatchObject({ data: { reason: 'pin_refused' } });
  const adoptPin = { pin: TOKEN.pin, changedAtToken: true };
  expect(await changePin(two.organization, requester('admin'), access(secret), adoptPin)).toEqual({ version: 2 });
  for (const at of [one, two, three]) {
    await open(at, secret);
    await sign(at);
  }
  expect(hsmLogCount('refused')).toBe(1);
  expect(await store.query('SELECT refused FROM pin_logins')).toEqual([]);
});

it('reports pin_locked and stops contacting a locked token', async () => {
  const { secret } = await bootstrapped();
  const lock = join(device.directory, 'tokens', TOKEN.serial, 'failures');
  writeFileSync(lock, '5\n');
  const two = await start('two');
  const before = device.log().length;
  for (let attempt = 0; attempt < 5; attempt += 1) {
    await expect(open(two, secret)).rejects.toMatchObject({ data: { reason: 'pin_locked' } });
  }
  expect(device.log().length - before).toBeLessThanOrEqual(1);
});

it('throttles wrong bootstrap PINs across the organization before the token locks', async () => {
  const one = await TestCredentialServices.startWith(device.options(TOKEN), store, {
    throttle: {
      free: { user: 2, address: 100 },
      firstSeconds: 60,
      maxSeconds: 900,
      forgetSeconds: 3_600,
      forgiveSeconds: 36,
    },
  });
  sidecars.push(one);
  const statuses: number[] = [];
  for (const guess of ['1111', '2222', '3333', TOKEN.pin]) {
    await one.users
      .bootstrap(requester(`somebody with ${guess}`), guess, PASSWORD)
      .catch(({ httpStatus }) => statuses.push(httpStatus));
  }
  expect(statuses).toEqual([401, 401, 429, 429]);
  expect(hsmLogCount('refused')).toBe(2);
});

it('bootstraps again after the last administrator is deleted, and invalidates the old sessions', async () => {
  const { one, secret } = await bootstrapped();
  const admin = (await one.users.list())[0]!;
  await one.users.remove(requester('admin'), admin.user.id, true);
  await expect(one.sessions.open(requester('admin'), PASSWORD)).rejects.toMatchObject({ httpStatus: 401 });
  await one.users.bootstrap(requester('heir'), TOKEN.pin, 'the words of the heir');
  await expect(open(one, secret)).rejects.toMatchObject({ httpStatus: 401 });
  const { secret: next } = await one.sessions.open(requester('heir'), 'the words of the heir');
  await one.access.open({ identity: identity('heir'), rules: [], access: access(next) });
  await sign(one);
  expect((await one.users.list()).map(({ user, state }) => [user.subject, state])).toEqual([['heir', 'active']]);
});

it('lets the only administrator replace a lost password once the security officer has replaced the random PIN', async () => {
  const { one, secret } = await bootstrapped();
  await changePin(one.organization, requester('admin'), access(secret), { changedAtToken: false });
  writeFileSync(tokenFile(), `${TOKEN.label}\ncrypto-user:by hand\n`);
  await one.users.bootstrap(requester('admin'), 'crypto-user:by hand', 'a password to remember', true);
  await open(one, (await one.sessions.open(requester('admin'), 'a password to remember')).secret);
  await sign(one);
});

it('does not overwrite a pending PIN that the token may already have', async () => {
  const { one, secret } = await bootstrapped();
  await interruptPinChange(one, secret, 'after the token');
  const lost = pin();
  const two = await start('two');
  // Supplying a wrong PIN keeps the pending credential.
  const adoptPin = changePin(two.organization, requester('admin'), access(secret), {
    pin: 'crypto-user:slip',
    changedAtToken: true,
  });
  await expect(adoptPin).rejects.toMatchObject({ data: { reason: 'wrong_pin' } });
  expect(await credentialRows(store, 'alpha')).toMatchObject([{ version: 1 }, { version: 2 }]);
  expect(pin()).toBe(lost);
  const provided = { pin: 'crypto-user:of my choice', changedAtToken: false };
  expect(await changePin(two.organization, requester('admin'), access(secret), provided)).toEqual({ version: 3 });
  expect(pin()).toBe('crypto-user:of my choice');
  await open(two, secret);
  await sign(two);
});

it('leaves a usable PIN after concurrent PIN changes', async () => {
  const { one, secret } = await bootstrapped();
  const two = await start('two');
  await open(two, secret);
  const change = (at: TestCredentialServices) =>
    changePin(at.organization, requester('admin'), access(secret), { changedAtToken: false }).catch((error) => error);
  const results = await Promise.all([one, two, one, two].map(change));
  expect(results.some((result) => typeof result.version === 'number')).toBe(true);
  const three = await start('three');
  await three.sessions.open(requester('admin'), PASSWORD);
  await sign(three);
  expect(pin()).not.toBe(TOKEN.pin);
});

it.each(['is pending', 'has finished'])('refuses a PIN change while a concurrent one %s', async (other) => {
  const { one, secret } = await bootstrapped();
  const change = () => changePin(one.organization, requester('admin'), access(secret), { changedAtToken: false });
  const state = async () => [pin(), await credentialRows(store, 'alpha')];
  let before: unknown;
  one.afterHsm('prepare-pin', async () => {
    await (other === 'is pending' ? interruptPinChange(one, secret, 'after the token') : change());
    before = await state();
  });
  await expect(change()).rejects.toMatchObject({ data: { reason: 'pin_changed' } });
  expect(await state()).toEqual(before);
});
