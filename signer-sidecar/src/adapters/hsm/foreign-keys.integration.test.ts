import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import type { TokenKey } from '@quorum-operator/common/contracts/token-file.ts';
import { recoverAddress, Signature } from 'ethers';
import {
  type ITemplate,
  KeyGenMechanism,
  KeyType,
  type Module,
  NamedCurve,
  ObjectClass,
  type Session,
} from 'graphene-pk11';
import pino from 'pino';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { anyTestEntry } from '../../../test/hsm/test-entry-fixture.ts';
import { NetworkHsm } from '../../../test/network-hsm/network-hsm.ts';
import { ImportBench, PIN } from '../../../test/token/import-fixture.ts';
import { makeTestToken, SOFTHSM_MODULE, type TestToken } from '../../../test/token/softhsm-fixture.ts';
import { ensureKeys } from '../../features/hsm-tokens/ensure-keys.ts';
import { type AccountHsm, type HsmOptions, type HsmRecords, startHsm } from './client.ts';
import { findSlot, login, openModule } from './module.ts';

const waitOptions = { timeout: 60_000, interval: 20 };
let hsm: AccountHsm | undefined;
afterEach(() => hsm?.stop());

async function start(options: HsmOptions, records: HsmRecords): Promise<AccountHsm> {
  const tuning = { healthIntervalMs: 200, passwordIterations: 1 };
  const started = await startHsm(options, pino({ level: 'silent' }), tuning, { testEntry: anyTestEntry, ...records });
  hsm = started;
  await vi.waitFor(
    () => expect(started.ready() || started.idle(), started.lastError()?.message).toBe(true),
    waitOptions,
  );
  return started;
}

async function expectSigns({ id, address }: Pick<TokenKey, 'id' | 'address'>): Promise<void> {
  const digest = randomBytes(32);
  expect(recoverAddress(digest, Signature.from(await hsm!.sign(id, digest)))).toBe(address);
}

describe('on SoftHSM', () => {
  let token: TestToken;
  let module: Module;
  let session: Session;
  let accountKey: TokenKey;
  let options: HsmOptions;

  function generate(curve: string, id: string, label: string, privateKey: ITemplate = { sign: true }): void {
    const rsa = curve === 'RSA';
    const names = { token: true, label, id: Buffer.from(id, 'hex'), keyType: rsa ? KeyType.RSA : KeyType.EC };
    const parameters = rsa
      ? { modulusBits: 1024, publicExponent: Buffer.from([1, 0, 1]) }
      : { paramsEC: NamedCurve.getByName(curve).value };
    const mechanism = rsa ? KeyGenMechanism.RSA : KeyGenMechanism.EC;
    session.generateKeyPair(mechanism, { ...names, ...parameters }, { ...names, ...privateKey });
  }

  beforeAll(async () => {
    token = await makeTestToken();
    accountKey = token.record.keys[0]!;
    module = openModule(SOFTHSM_MODULE);
    session = login(await findSlot(module, token.record, 3, 1), PIN);
    const { softhsm: _, ...device } = token.options;
    options = { ...device, signTimeoutMs: 30_000, environment: { SOFTHSM2_CONF: process.env.SOFTHSM2_CONF! } };
    generate('secp256k1', '00', 'key agreement', { sign: false, derive: true });
    generate('secp256k1', '', 'no id');
    for (const curve of ['secp256r1', 'RSA']) {
      generate(curve, accountKey.id, accountKey.label);
      generate(curve, '01', 'fees');
    }
    generate('secp256k1', accountKey.id, 'same id');
    generate('secp256k1', accountKey.id, accountKey.label, { sign: false });
    generate('secp256k1', '02', accountKey.label);
    const paramsEC = NamedCurve.getByName('secp256k1').value;
    const pointEC = Buffer.concat([Buffer.from('044104', 'hex'), Buffer.alloc(64, 1)]);
    session.create({
      class: ObjectClass.PUBLIC_KEY,
      keyType: KeyType.EC,
      token: true,
      id: Buffer.from([3]),
      paramsEC,
      pointEC,
    });
  });
  afterAll(() => {
    module?.finalize();
    module?.close();
    rmSync(token.directory, { recursive: true, force: true });
  });

  it('the gateway signs despite keys of other types and keys with the same id or label', async () => {
    const { name: _, ...key } = accountKey;
    expect((await start(options, { keys: [{ id: 'ffff' }, accountKey] })).keys()).toEqual([key]);
    await Promise.all(Array.from({ length: 8 }, () => expectSigns(accountKey)));
  });

  it('without configured keys, the health check skips a key that may not sign', async () => {
    expect((await start(options, {})).keys()[0]).toMatchObject({ id: '00', attributes: { sign: false } });
    await expectSigns(hsm!.keys().find(({ id }) => id === '02')!);
  });

  it('the token Job keeps its key and adds another', () => {
    const desired = ['default', 'fees'].map((name) => ({ name, label: name }));
    const { keys, made } = ensureKeys(session, desired, [accountKey], true);
    expect({ keys, made }).toMatchObject({ keys: [accountKey, { name: 'fees' }], made: 1 });
    const byAddress = { name: 'default', label: 'renamed', address: accountKey.address };
    expect(ensureKeys(session, [byAddress], [], true).keys).toEqual([accountKey]);
  });

  it.skipIf(process.env.QUORUM_NIGHTLY !== '1')(
    'the gateway signs on a token with 2,000 other objects (QUORUM_NIGHTLY=1)',
    async () => {
      for (let index = 0; index < 1_000; index++)
        generate('secp256k1', randomBytes(4).toString('hex'), `other ${index}`);
      const pid = (await start({ ...options, sessions: 64 }, { keys: [accountKey] })).pid();
      await Promise.all(Array.from({ length: 200 }, () => expectSigns(accountKey)));
      expect(hsm!.pid()).toBe(pid);
    },
    600_000,
  );
});

describe('on the stand-in', () => {
  const ACCOUNTS = { label: 'device', serial: '0042', pin: '0002accounts' };
  const SERVICE = { ...ACCOUNTS, pin: '0003service' };
  let device: NetworkHsm;
  let bench: ImportBench;

  async function runJob(): Promise<void> {
    await bench.init([{ name: 'default', label: 'default' }], {
      modulePath: device.modulePath,
      softhsm: undefined,
      pins: { accountFile: bench.file('accounts', ACCOUNTS.pin), serviceFile: bench.file('service', SERVICE.pin) },
      account: { label: 'device', keys: [{ name: 'default', label: 'default' }] },
      service: { label: 'device', keys: [{ name: 'service', label: 'service' }] },
    });
  }

  beforeAll(async () => {
    device = await NetworkHsm.create([ACCOUNTS, SERVICE], { id_cache: 1, blank_serial: 1, note_keys: 1 });
    device.addKey(ACCOUNTS.serial, '00', 'key agreement', 'no-sign');
    device.addKey(ACCOUNTS.serial, '01', 'broken', 'unreadable');
    bench = new ImportBench();
    vi.stubEnv('STAND_IN_HSM', device.directory);
    await runJob();
  });
  afterAll(() => {
    vi.unstubAllEnvs();
    device?.remove();
    bench?.remove();
  });

  const touched = (): Set<string> => new Set(device.log().flatMap((line) => /^touch (.*)/.exec(line)?.[1] ?? []));

  it('the token Job, login and health checks access only configured keys, also with a blank serial', async () => {
    const { keys, service, serial } = bench.record;
    expect(serial).toBe('');
    const started = await start(device.options(ACCOUNTS, { tokenSerial: serial }), { keys });
    const atLogin = started.observedKeys!();
    await vi.waitFor(() => expect(started.observedKeys!()).not.toBe(atLogin), waitOptions);
    await expectSigns(keys[0]!);
    expect(touched()).toEqual(new Set([keys[0]!.id, service.keys[0]!.id]));
  });

  it('the health check does not fall back on another key when the configured one is missing', async () => {
    const started = await start(device.options(ACCOUNTS, { tokenSerial: '' }), { testKeyIds: ['ffff'] });
    expect(started.keys()).toEqual([]);
    expect(touched()).not.toContain('00');
  });

  it("with Yubico's id cache, the token Job finds the second user's existing key under its real id", async () => {
    const before = bench.record;
    delete bench.secret['token.json'];
    await runJob();
    expect(bench.record.service.keys).toEqual(before.service.keys);
    expect(bench.record.service.keys[0]!.id).toHaveLength(32);
  });

  it("with Yubico's id cache, the gateway finds the key of a user who logs in after another", async () => {
    const [key] = bench.record.service.keys;
    const options = device.options(ACCOUNTS, { tokenSerial: '', pinFile: undefined as never });
    const started = await start(options, { keys: [key!] });
    const user = { id: '1', organization: 'alpha', issuer: 'idp', subject: 'ada', role: 'administrator' } as const;
    for (const [version, { pin }] of [ACCOUNTS, SERVICE].entries()) {
      await started.credential({ op: 'bootstrap', user, pin, password: 'a long password', keyVersion: 1, version });
    }
    expect(started.keys().map(({ id }) => id)).toEqual([key!.id]);
  });
});
