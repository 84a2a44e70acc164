import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readTokenConfig, type TokenConfig } from '@quorum-operator/common/contracts/token-config.ts';
import type { TokenFile } from '@quorum-operator/common/contracts/token-file.ts';
import pino from 'pino';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { SOFTHSM_MODULE } from '../../../test/token/softhsm-fixture.ts';
import { findPrivateKey, readAttribute } from '../../adapters/hsm/keys.ts';
import { findSlot, login, openModule } from '../../adapters/hsm/module.ts';
import { softHsmConfigFile } from '../../adapters/hsm/softhsm.ts';
import { unpack } from '../../adapters/hsm/tar.ts';
import { initToken } from './init.ts';
import type { TokenSecret } from './secret.ts';

const PINS = { so: 'officer-pin-canary', service: 'service-pin-canary', account: 'account-pin-canary' };
let folder: string;
let logged: string[];
const log = pino({ level: 'debug' }, { write: (line: string) => logged.push(line) });

beforeEach(() => {
  logged = [];
  folder = mkdtempSync(join(tmpdir(), 'token-init-'));
  for (const [name, pin] of Object.entries(PINS)) writeFileSync(join(folder, name), pin);
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const TWO_KEYS = [
  { name: 'default', label: 'default' },
  { name: 'fees', label: 'the fees' },
];

function config(keys = TWO_KEYS, sealing = false): TokenConfig {
  const file = join(folder, 'token-config.json');
  writeFileSync(
    file,
    JSON.stringify({
      modulePath: SOFTHSM_MODULE,
      softhsm: { directory: join(folder, 'softhsm'), securityOfficerPinFile: join(folder, 'so') },
      pins: {
        serviceFile: join(folder, 'service'),
        accountFile: join(folder, 'account'),
      },
      account: {
        label: 'alpha-signer',
        keys,
      },
      service: { label: 'alpha-signer-service', keys: [{ name: 'service', label: 'service' }], sealing },
      secret: { namespace: 'demo-alpha', name: 'alpha-signer-token' },
      apiServer: { tokenFile: '/token', caFile: '/ca' },
    }),
  );
  return readTokenConfig(file);
}

/** An in-memory Secret that refuses stale writes, as the API server does. */
function memorySecret(): TokenSecret & { data: Record<string, Buffer>; patches: number } {
  let version = 1;
  return {
    data: {},
    patches: 0,
    async read() {
      const data = Object.fromEntries(Object.entries(this.data).map(([key, value]) => [key, value.toString('base64')]));
      return { metadata: { resourceVersion: String(version) }, data };
    },
    async add(data, resourceVersion) {
      if (resourceVersion !== String(version)) throw new Error('conflict');
      version++;
      this.patches++;
      Object.assign(this.data, data);
    },
  };
}

it("creates two tokens with their keys and records the keys' attributes", async () => {
  const secret = memorySecret();
  expect(await initToken(config(), log, secret)).toBe('made');
  const record = JSON.parse(secret.data['token.json']!.toString()) as TokenFile;
  expect(record).toMatchObject({ version: 1, label: 'alpha-signer', service: { label: 'alpha-signer-service' } });
  expect(record.serial).toMatch(/^[0-9a-f]{16}$/);
  expect(record.service.serial).not.toBe(record.serial);
  expect(record.keys.map(({ name, label }) => [name, label])).toEqual([
    ['default', 'default'],
    ['fees', 'the fees'],
  ]);
  for (const key of [...record.keys, ...record.service.keys]) {
    expect(key.address).toMatch(/^0x[0-9a-fA-F]{40}$/);
    expect(key.publicKey).toMatch(/^0x04[0-9a-f]{128}$/);
    expect(key.id).toMatch(/^[0-9a-f]{32}$/);
    expect(key.attributes).toEqual({
      sensitive: true,
      extractable: false,
      alwaysSensitive: true,
      neverExtractable: true,
      local: true,
      sign: true,
      derive: false,
      modifiable: false,
      signOnly: true,
    });
  }
  expect((await unpack(secret.data['token.tar.gz']!)).filter((entry) => entry.kind === 'directory')).toHaveLength(2);
  expect(logged).not.toEqual([]);
  for (const pin of Object.values(PINS)) {
    expect(logged.join('')).not.toContain(pin);
    expect(JSON.stringify(record)).not.toContain(pin);
  }
});

it("the module refuses to reveal a private key's value", async () => {
  const secret = memorySecret();
  await initToken(config(), log, secret);
  const record = JSON.parse(secret.data['token.json']!.toString()) as TokenFile;
  process.env.SOFTHSM2_CONF = softHsmConfigFile(join(folder, 'softhsm'));
  const module = openModule(SOFTHSM_MODULE);
  try {
    const session = login(await findSlot(module, record, 1), PINS.account);
    const key = findPrivateKey(session, record.keys[0]!.id);
    expect(() => key.getAttribute({ value: null })).toThrow(/CKR_ATTRIBUTE_SENSITIVE/);
    expect(readAttribute(key, { value: null })).toEqual({});
    expect(() => login(session.slot, PINS.service)).toThrow(/CKR_USER_ALREADY_LOGGED_IN/);
  } finally {
    module.finalize();
    module.close();
  }
});

it('does not change a Secret that already has the token', async () => {
  const secret = memorySecret();
  await initToken(config(), log, secret);
  const before = { ...secret.data };
  rmSync(join(folder, 'softhsm'), { recursive: true });
  expect(await initToken(config(), log, secret)).toBe('already there');
  expect(secret.data).toEqual(before);
  expect(secret.patches).toBe(1);
  expect(readdirSync(folder)).not.toContain('softhsm');
});

it('adds missing keys once and leaves existing keys unchanged', async () => {
  const secret = memorySecret();
  await initToken(config(TWO_KEYS.slice(0, 1)), log, secret);
  const first = JSON.parse(secret.data['token.json']!.toString()) as TokenFile;
  const grown = config([...TWO_KEYS, { name: 'third', label: 'third' }]);
  expect(await initToken(grown, log, secret)).toBe('keys added');
  const record = JSON.parse(secret.data['token.json']!.toString()) as TokenFile;
  expect(record.keys.map(({ name }) => name)).toEqual(['default', 'fees', 'third']);
  expect(record.keys[0]).toEqual(first.keys[0]);
  expect(record.service).toEqual(first.service);
  expect(record.serial).toBe(first.serial);
  expect(new Set(record.keys.map(({ address }) => address)).size).toBe(3);
  expect(await initToken(grown, log, secret)).toBe('already there');
  // Keys that are no longer requested stay in the record.
  await initToken(config([{ name: 'fourth', label: 'fourth' }]), log, secret);
  const last = JSON.parse(secret.data['token.json']!.toString()) as TokenFile;
  expect(last.keys.map(({ name }) => name)).toEqual(['default', 'fees', 'third', 'fourth']);
});

it('refuses to recreate the tokens when the Secret is incomplete', async () => {
  const secret = memorySecret();
  await initToken(config(), log, secret);
  delete secret.data['token.tar.gz'];
  await expect(initToken(config(), log, secret)).rejects.toThrow(/missing token\.tar\.gz/);
  delete secret.data['token.json'];
  secret.data['token.tar.gz'] = Buffer.from('packed');
  await expect(initToken(config(), log, secret)).rejects.toThrow(/missing token\.json/);
});

it("fails with a conflict instead of overwriting a concurrent Job's token", async () => {
  const secret = memorySecret();
  const read = secret.read.bind(secret);
  secret.read = async () => {
    const current = await read();
    await secret.add({ 'token.json': Buffer.from('{"label":"other"}') }, current.metadata.resourceVersion);
    return current;
  };
  await expect(initToken(config(), log, secret)).rejects.toThrow('conflict');
  expect(secret.data['token.json']!.toString()).toBe('{"label":"other"}');
});

it('names the invalid fields of a configuration', () => {
  const file = join(folder, 'bad.json');
  writeFileSync(file, JSON.stringify({ ...config(), modulePath: 'relative', account: { label: '', keys: [] } }));
  expect(() => readTokenConfig(file)).toThrow(/modulePath: .*account\.label: .*account\.keys: /);
});

it('adds the sealing key to existing tokens with only the service PIN, and keeps their keys', async () => {
  const secret = memorySecret();
  await initToken(config(), log, secret);
  const before = JSON.parse(secret.data['token.json']!.toString()) as TokenFile;
  expect(before.service.sealing).toBeUndefined();
  // By this time, the account PIN may exist only in users' sealed credentials.
  rmSync(join(folder, 'account'));
  expect(await initToken(config(TWO_KEYS, true), log, secret)).toBe('keys added');
  const after = JSON.parse(secret.data['token.json']!.toString()) as TokenFile;
  const { sealing, ...service } = after.service;
  expect({ ...after, service }).toEqual(before);
  expect(sealing).toMatchObject({ kind: 'made', attributes: { extractable: false, decrypt: true, sign: false } });
  expect(await initToken(config(TWO_KEYS, true), log, secret)).toBe('already there');
  const again = JSON.parse(secret.data['token.json']!.toString()) as TokenFile;
  expect(again).toEqual(after);
});
