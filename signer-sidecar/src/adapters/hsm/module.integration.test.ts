import { readFileSync, rmSync } from 'node:fs';
import { Module, SessionFlag } from 'graphene-pk11';
import pkcs11 from 'pkcs11js';
import { afterEach, beforeAll, expect, it, vi } from 'vitest';
import { makeTestToken, SOFTHSM_MODULE, type TestToken } from '../../../test/token/softhsm-fixture.ts';
import { findSlot, listTokens, login, openModule, openSession } from './module.ts';
import { softHsmConfigFile, unpackSoftHsm } from './softhsm.ts';

const PIN = '48151623';
let token: TestToken;
let module: Module | undefined;

beforeAll(async () => {
  token = await makeTestToken();
  const { archiveFile, directory } = token.options.softhsm!;
  await unpackSoftHsm(archiveFile, directory);
  process.env.SOFTHSM2_CONF = softHsmConfigFile(directory);
  return () => rmSync(token.directory, { recursive: true, force: true });
});
afterEach(() => {
  vi.restoreAllMocks();
  module?.finalize();
  module?.close();
  module = undefined;
});

it('initializes the module with locking, which SoftHSM needs for asynchronous signatures', async () => {
  const initialize = vi.spyOn(pkcs11.PKCS11.prototype, 'C_Initialize');
  module = openModule(SOFTHSM_MODULE);
  await expect(findSlot(module, { label: 'accounts', serial: 'none' }, 2, 1)).rejects.toMatchObject({
    code: 'TOKEN_NOT_FOUND',
  });
  // `initialize` itself sets the flag, so no caller can omit it.
  module.finalize();
  module.initialize();
  expect(initialize.mock.calls).toEqual(Array(3).fill([{ flags: pkcs11.CKF_OS_LOCKING_OK }]));
});

it('refuses an already initialized module, which may lack locking', () => {
  const other = Module.load(SOFTHSM_MODULE);
  other.initialize();
  try {
    expect(() => openModule(SOFTHSM_MODULE)).toThrow(/CKR_CRYPTOKI_ALREADY_INITIALIZED/);
  } finally {
    other.finalize();
    other.close();
  }
  module = openModule(SOFTHSM_MODULE);
  expect(() => openModule(SOFTHSM_MODULE)).toThrow(/CKR_CRYPTOKI_ALREADY_INITIALIZED/);
});

it('slots use the library instance that was initialized', () => {
  module = openModule(SOFTHSM_MODULE);
  expect(module.lib).toBeInstanceOf(pkcs11.PKCS11);
  expect(listTokens(module)[0]!.slot.module.lib).toBe(module.lib);
});

it('opens read-write sessions, and refuses a second login with any PIN', async () => {
  module = openModule(SOFTHSM_MODULE);
  const slot = await findSlot(module, token.record, 1);
  expect(openSession(slot).flags).toBe(SessionFlag.SERIAL_SESSION | SessionFlag.RW_SESSION);
  expect(() => login(slot, 'not the PIN')).toThrow(expect.objectContaining({ code: 'PIN_INCORRECT' }));
  login(slot, PIN);
  for (const pin of [PIN, 'not the PIN']) {
    expect(() => login(slot, pin)).toThrow(/CKR_USER_ALREADY_LOGGED_IN/);
  }
});

it('configures SoftHSM so that a forked process does not inherit the login', () => {
  expect(readFileSync(process.env.SOFTHSM2_CONF!, 'utf8')).toMatch(/^library\.reset_on_fork = true$/m);
});

it('closes the session of a failed login', async () => {
  module = openModule(SOFTHSM_MODULE);
  const slot = await findSlot(module, token.record, 1);
  const opened = vi.spyOn(slot.lib, 'C_OpenSession');
  const closed = vi.spyOn(slot.lib, 'C_CloseSession');
  expect(() => login(slot, 'not the PIN')).toThrow(expect.objectContaining({ code: 'PIN_INCORRECT' }));
  expect(opened).toHaveBeenCalledOnce();
  expect(closed.mock.calls).toEqual([[opened.mock.results[0]!.value]]);
});
