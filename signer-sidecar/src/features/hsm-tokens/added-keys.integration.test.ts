import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TokenFile } from '@quorum-operator/common/contracts/token-file.ts';
import { verifyMessage } from 'ethers';
import { UserType } from 'graphene-pk11';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { TEST_PIN } from '../../../test/credentials/credentials-fixture.ts';
import {
  bootstrapAndOpenSession,
  makeIssuer,
  OPERATOR_URI,
  post,
  rpc,
  TestPki,
  testConfig,
  tokenSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { makeTestToken, SOFTHSM_MODULE, type TestToken } from '../../../test/token/softhsm-fixture.ts';
import { findSlot, login } from '../../adapters/hsm/module.ts';
import { softHsmConfigFile, unpackSoftHsm } from '../../adapters/hsm/softhsm.ts';
import { packDirectory } from '../../adapters/hsm/tar.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { Store } from '../../adapters/store/store.ts';
import { createLogger } from '../../base/log.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';
import { addKeysToArchive } from './create.ts';
import { withModule } from './logins.ts';

const log = createLogger('silent', 'door');
const waitOptions = { timeout: 30_000, interval: 100 };
let pki: TestPki;
let issuer: Awaited<ReturnType<typeof makeIssuer>>;
let jwt: string;
let token: TestToken;
let record: TokenFile;
let store: Store;
let gateway: RunningGateway | undefined;
let session: string;

beforeAll(async () => {
  [pki, issuer] = await Promise.all([TestPki.create(), makeIssuer()]);
  jwt = await issuer.token('admin', 'rpc://eth_accounts rpc://personal_sign signer:admin');
});
afterAll(() => pki?.remove());

beforeEach(async () => {
  token = await makeTestToken();
  record = token.record;
  store = new EmbeddedStore('memory://', log);
  await restart();
  session = await bootstrapAndOpenSession(gateway!.ports.door, pki, jwt, TEST_PIN);
});
afterEach(async () => {
  await gateway?.stop();
  gateway = undefined;
  await EmbeddedStore.prototype.close.call(store);
  rmSync(token.directory, { recursive: true, force: true });
});

const archiveFile = (): string => token.options.softhsm!.archiveFile;

/** Starts a gateway with the accounts of the token record, on the same database. */
async function restart(): Promise<void> {
  store.close = async () => {};
  await gateway?.stop();
  const accounts = record.keys.map(({ name, address, id }) => ({ name, address, keyId: id }));
  const config = testConfig(pki, { issuers: issuer.config, signer: tokenSigner(token, { accounts }) });
  const hsmTuning = { passwordIterations: 1_000, healthIntervalMs: 300, restartFirstMs: 20 };
  gateway = await startGateway(config, log, { store, hsmTuning, ledger: false });
  await vi.waitFor(
    async () => expect(await status()).toMatchObject({ hsmReady: true, databaseReady: true }),
    waitOptions,
  );
}

/** Adds a key as the token Job does for a new entry of `spec.keys`. The PIN Secret still has the original PIN. */
async function addKey(name: string, pin = TEST_PIN): Promise<void> {
  const keys = [...record.keys, { name }].map((key) => ({ name: key.name, label: key.name }));
  const grown = await addKeysToArchive(
    SOFTHSM_MODULE,
    join(token.directory, 'job'),
    readFileSync(archiveFile()),
    record,
    { label: record.label, pin: () => pin, keys },
    { label: record.service.label, pin: () => '', keys: [] },
  );
  writeFileSync(archiveFile(), grown.archive);
  record = grown.record;
}

const send = (path: string, body: object) =>
  post(gateway!.ports.door, pki, body, { path, token: jwt, headers: { 'quorum-session': session } });

async function rotatePin(): Promise<void> {
  expect((await send('/v1/pin', {})).status).toBe(200);
}

async function status() {
  const client = await pki.issue(pki.operator, OPERATOR_URI);
  return (await post(gateway!.ports.ops, pki, '', { method: 'GET', path: '/status', client })).body.signer;
}

/** Signs a message and returns the address that signed, or the HSM's error code. */
async function signer(address: string): Promise<string> {
  const { body } = await send('/', rpc('personal_sign', ['0x6869', address]));
  return body.result ? verifyMessage('hi', body.result) : body.error.data.hsmCode;
}

async function expectAllToSign(): Promise<void> {
  for (const { address } of record.keys) expect(await signer(address)).toBe(address);
  const accounts = record.keys.map(({ name }) => ({ name, ready: true, verified: true }));
  await vi.waitFor(async () => expect(await status()).toMatchObject({ ready: true, accounts }), waitOptions);
}

test('keys that are added before, between and after PIN rotations all sign', async () => {
  await addKey('before');
  await restart();
  await rotatePin();
  await addKey('between');
  await restart();
  await expectAllToSign();
  await rotatePin();
  await addKey('after');
  await restart();
  await expectAllToSign();
});

test('a key signs although a gateway that did not have it rotated the PIN', async () => {
  await addKey('second');
  await rotatePin();
  await restart();
  await expectAllToSign();
});

test('a key signs after the security officer has replaced a lost PIN in the token Secret', async () => {
  await rotatePin();
  const directory = join(token.directory, 'workstation');
  await unpackSoftHsm(archiveFile(), directory);
  process.env.SOFTHSM2_CONF = softHsmConfigFile(directory);
  await withModule(SOFTHSM_MODULE, async (module) => {
    login(await findSlot(module, record, 1), 'officer-0815', UserType.SO).initPin('another PIN');
  });
  writeFileSync(archiveFile(), await packDirectory(join(directory, 'tokens')));
  await addKey('second', 'another PIN');
  await restart();
  await expectAllToSign();
});

test('an account without a key is reported, and signs once its token Secret is restored', async () => {
  await rotatePin();
  const older = readFileSync(archiveFile());
  await addKey('second');
  const newer = readFileSync(archiveFile());
  writeFileSync(archiveFile(), older);
  await restart();
  expect((await status()).accounts.map(({ verified }: { verified?: boolean }) => verified)).not.toContain(true);
  expect(await signer(record.keys[1]!.address)).toBe('KEY_NOT_FOUND');
  const accounts = [
    { ready: true, verified: true },
    { ready: false, problem: expect.stringContaining('KEY_NOT_FOUND') },
  ];
  await vi.waitFor(async () => expect(await status()).toMatchObject({ ready: false, accounts }), waitOptions);
  writeFileSync(archiveFile(), newer);
  await vi.waitFor(expectAllToSign, waitOptions);
});
