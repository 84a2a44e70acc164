import { OPERATOR_URI } from '@quorum-operator/common/base/names.ts';
import type { TokenConfig } from '@quorum-operator/common/contracts/token-config.ts';
import type { SerialChange, TokenFile } from '@quorum-operator/common/contracts/token-file.ts';
import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import { verifyAudit } from '@quorum-operator/common/formats/audit/verify.ts';
import { verifyMessage } from 'ethers';
import { ObjectClass } from 'graphene-pk11';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import {
  makeIssuer,
  post,
  rpc,
  TestChain,
  TestPki,
  testConfig,
  testSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { DEVICE_PINS, SoftDevice, type WrappedKey } from '../../../test/token/device-fixture.ts';
import { ImportBench } from '../../../test/token/import-fixture.ts';
import { SOFTHSM_MODULE } from '../../../test/token/softhsm-fixture.ts';
import { startHsm } from '../../adapters/hsm/client.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { createLogger } from '../../base/log.ts';
import { startGateway } from '../../programs/gateway.ts';
import { exportAudit } from '../audit/export.ts';
import { AuditLog } from '../audit/log.ts';
import { SeparationWatch } from '../users/separation-watch.ts';
import { ensureKeys } from './ensure-keys.ts';

const log = createLogger('silent', 'door');
const bench = new ImportBench();
const store = new EmbeddedStore('memory://', log);
// The store must outlive the gateways that share it.
const closeStore = store.close.bind(store);
store.close = async () => {};
const DEFAULT = [{ name: 'default', label: 'default' }];
let original: SoftDevice;
let first: TokenFile;
let backup: { accounts: WrappedKey[]; service: WrappedKey[] };

beforeAll(async () => {
  original = await SoftDevice.create(bench.folder);
  await job(original);
  first = bench.record;
  backup = { accounts: await original.backUp('accounts'), service: await original.backUp('service') };
});
afterAll(async () => {
  await closeStore();
  bench.remove();
});

function job(device: SoftDevice, changes: object = {}, accountPin: string = DEVICE_PINS.accounts, keys = DEFAULT) {
  device.connect();
  return bench.init(keys, {
    softhsm: undefined,
    exportable: true,
    pins: { accountFile: bench.file('account', accountPin), serviceFile: bench.file('service', DEVICE_PINS.service) },
    account: { label: 'accounts', serial: device.serials.accounts, keys },
    service: {
      label: 'service',
      serial: device.serials.service,
      keys: [{ name: 'service', label: 'service' }],
      sealing: true,
    },
    ...changes,
  });
}

/** Builds the Job's `replacement` for a move from the original through these devices. */
function move(...devices: SoftDevice[]): { replacement: NonNullable<TokenConfig['replacement']> } {
  const path = [original, ...devices];
  const declared = devices.flatMap(({ serials }, index): SerialChange[] => [
    { from: path[index]!.serials.accounts, to: serials.accounts },
    { from: path[index]!.serials.service, to: serials.service },
  ]);
  const { keys, sealing } = first.service;
  return {
    replacement: {
      declared,
      earlierSerials: path.slice(0, -1).map(({ serials }) => serials.accounts),
      accounts: first.keys.map((key) => ({ ...key, required: true })),
      serviceAddress: keys[0]!.address,
      sealingKey: sealing?.kind === 'made' ? sealing.publicKey : '',
    },
  };
}

/** Creates a device with the service keys restored. `accounts` prepares its account token. */
async function replacement(accounts: (device: SoftDevice) => Promise<unknown>): Promise<SoftDevice> {
  const device = await SoftDevice.create(bench.folder);
  await device.restore('service', backup.service);
  await accounts(device);
  return device;
}

const otherKey = (device: SoftDevice) =>
  device.as('accounts', (session) => ensureKeys(session, DEFAULT, [], true, true));

describe('the token Job', () => {
  test('generates exportable account, service and sealing keys only with the opt-in', async () => {
    const { sealing } = first.service;
    for (const key of [...first.keys, ...first.service.keys, sealing]) {
      expect(key).toMatchObject({ attributes: { sensitive: true, extractable: true, local: true } });
    }
    const plain = await SoftDevice.create(bench.folder);
    await plain.as('accounts', (session) => ensureKeys(session, DEFAULT, [], true));
    await expect(plain.backUp('accounts')).rejects.toThrow('CKR_KEY_UNEXTRACTABLE');
    await expect(
      original.as('accounts', (session) => ensureKeys(session, [{ ...DEFAULT[0]!, field: 'spec.keys[0]' }], [], false)),
    ).rejects.toThrow(/spec\.keys\[0\]: .*exportable.*spec\.keys\[0\]\.imported\.address/);
  });

  const withoutPin = '';
  test.each<[string, (device: SoftDevice) => Promise<unknown>, RegExp, string?, object?]>([
    ['an empty account token', async () => {}, /lacks key default/],
    ['another key under the same label', otherKey, /lacks key default .* Found: 0x/],
    ['another public key, without the account PIN', otherKey, /key default \(0x\w+\).*account-pin/, withoutPin],
    [
      'the right public key with another private key',
      (device) => {
        const other = backup.service.find(({ publicHalf }) => publicHalf.pointEC)!;
        return device.restore('accounts', [{ ...backup.accounts[0]!, wrapped: other.wrapped }]);
      },
      /key default .*another address/,
    ],
    [
      'a key that is no longer sensitive',
      (device) => device.restore('accounts', backup.accounts, { private: { sensitive: false } }),
      /key default .*CKA_SENSITIVE/,
    ],
    [
      'exportable keys after the opt-in was removed',
      async () => {},
      /key service .*CKA_SENSITIVE/,
      DEVICE_PINS.accounts,
      { exportable: false },
    ],
  ])('refuses a replacement with %s, and changes nothing', async (_, prepare, message, pin, changes) => {
    const device = await replacement(prepare);
    const before = device.fingerprint();
    await expect(job(device, { ...move(device), ...changes }, pin)).rejects.toThrow(message);
    expect(device.fingerprint()).toBe(before);
    expect(bench.record).toEqual(first);
  });

  test('refuses a replacement that lacks the service key or the sealing key', async () => {
    const device = await SoftDevice.create(bench.folder);
    await expect(job(device, move(device), 'never tried')).rejects.toThrow(/^Replacement refused: .*lacks key service/);
    await device.restore(
      'service',
      backup.service.filter(({ publicHalf }) => publicHalf.pointEC),
    );
    await expect(job(device, move(device))).rejects.toThrow(/service token .*sealing key/);
  });

  test('generates no key on a device that was not declared', async () => {
    const device = await SoftDevice.create(bench.folder);
    const before = device.fingerprint();
    expect(original.fingerprint()).not.toBe(before);
    const more = [...DEFAULT, { name: 'fees', label: 'fees' }];
    await expect(job(device, {}, DEVICE_PINS.accounts, more)).rejects.toThrow('spec.token.replacements');
    expect(device.fingerprint()).toBe(before);
  });
});

describe('gateways', () => {
  const PASSWORD = 'correct horse battery staple';
  let pki: TestPki;
  let chain: TestChain;
  let issuer: Awaited<ReturnType<typeof makeIssuer>>;
  let bearer: string;

  beforeAll(async () => {
    [pki, chain, issuer] = await Promise.all([TestPki.create(), TestChain.start('istanbul'), makeIssuer()]);
    bearer = await issuer.token('admin', 'rpc://eth_* rpc://personal_sign signer:admin');
  });
  afterAll(async () => {
    await chain?.stop();
    pki?.remove();
  });

  const moduleOn = ({ environment }: SoftDevice) => ({
    modulePath: SOFTHSM_MODULE,
    environment,
    sessions: 2,
    signTimeoutMs: 30_000,
  });

  /** A gateway configured from a token record, as the operator does it. All share one database. */
  async function gateway(device: SoftDevice, record: TokenFile, name: string) {
    const { id, address } = record.keys[0]!;
    const signer = testSigner(
      { name: 'default', address, keyId: id },
      {
        hsm: {
          ...moduleOn(device),
          tokenLabel: 'accounts',
          tokenSerial: record.serial,
          earlierSerials: record.replacement?.earlierSerials,
        },
        replacements: record.replacement?.declared,
        service: {
          hsm: {
            ...moduleOn(device),
            tokenLabel: 'service',
            tokenSerial: record.service.serial,
            pinFile: bench.file('service', DEVICE_PINS.service),
          },
          keyId: record.service.keys[0]!.id,
        },
      },
    );
    const config = testConfig(pki, { issuers: issuer.config, upstream: { http: chain.url }, signer });
    const overrides = { store, ledger: false, hsmTuning: { passwordIterations: 1_000 } } as const;
    const started = await startGateway({ ...config, node: { ...config.node, name } }, log, overrides);
    onTestFinished(() => started.stop());
    // Repeats a request while the gateway starts.
    const ask = (path: string, body: object, headers: Record<string, string> = {}) =>
      vi.waitFor(async () => {
        const reply = await post(started.ports.door, pki, body, { path, token: bearer, headers });
        expect(reply.text).not.toContain('"retryable":true');
        return reply;
      }, 50_000);
    /** @returns the address that signed, or the reason of the refusal */
    const signs = async (headers: Record<string, string>) => {
      const { body } = await ask('/', rpc('personal_sign', ['0x6869', address]), headers);
      return body.result ? verifyMessage('hi', body.result) : body.error.data.reason;
    };
    const separation = async () => {
      const client = await pki.issue(pki.operator, OPERATOR_URI);
      return (await post(started.ports.ops, pki, '', { method: 'GET', path: '/status', client })).body.signer
        .separation;
    };
    return { ask, signs, separation };
  }

  async function exported(): Promise<string[]> {
    const lines: string[] = [];
    await exportAudit(store, (line) => lines.push(line.trimEnd()), { tail: true });
    return lines;
  }

  async function replacementEntries(serial: string): Promise<string[]> {
    const rows = await store.query<{ entry: string }>('SELECT entry FROM audit');
    return rows
      .map(({ entry }) => JSON.parse(entry) as AuditEntry)
      .flatMap(({ purpose, verdict }) =>
        purpose.kind === 'credential' && purpose.replacement?.serial === serial
          ? `${purpose.action} ${verdict.result}`
          : [],
      )
      .sort();
  }

  test('existing passwords and sessions sign on two successive replacements, but not on a device with other keys', async () => {
    const { address } = first.keys[0]!;
    const password = { 'quorum-password': encodeURIComponent(PASSWORD) };
    const old = await gateway(original, first, 'old');
    expect((await old.ask('/v1/bootstrap', { pin: DEVICE_PINS.accounts, password: PASSWORD })).status).toBe(201);
    const opened = await old.ask('/v1/sessions', { password: PASSWORD });
    expect(opened.status, opened.text).toBe(201);
    const session = { 'quorum-session': opened.body.secret };

    await vi.waitFor(async () => expect(await old.separation()).toEqual({ state: 'separate' }), 50_000);

    // Without the account PIN and public keys, only a gateway can find out that the keys are missing.
    const empty = await replacement(async () => {});
    await job(empty, move(empty), '');
    expect(bench.record.replacement?.accountProof).toBe('FirstLogin');
    await otherKey(empty);
    const wrong = await gateway(empty, bench.record, 'wrong');
    expect(await wrong.signs(password)).toBe('token_mismatch');
    expect((await wrong.ask('/v1/pin', {}, session)).text).toContain('token_mismatch');
    await empty.as('accounts', () => 'its PIN is unchanged');
    expect(await replacementEntries(empty.serials.accounts)).toEqual([
      'token-replace refused',
      'token-replace-begin allowed',
    ]);

    // The restore gave the key another id, and the account PIN is in no Secret.
    const second = await replacement((device) =>
      device.restore('accounts', backup.accounts, { both: { id: Buffer.of(0, 9) } }),
    );
    await job(second, move(second), '');
    expect(bench.record).toMatchObject({ keys: [{ id: '0009', address }], replacement: { accountProof: 'PublicKey' } });
    const rolled = await gateway(second, bench.record, 'rolled');
    expect([await rolled.signs(password), await rolled.signs(session), await old.signs(password)]).toEqual([
      address,
      address,
      address,
    ]);

    // This device has a different PIN, which an administrator submits once.
    const third = await replacement((device) => device.restore('accounts', backup.accounts));
    await third.as('accounts', (open) => open.setPin(DEVICE_PINS.accounts, 'third-0815'));
    await job(third, move(second, third), 'third-0815');
    expect(bench.record).toMatchObject({
      keys: [{ address, restored: true }],
      replacement: { accountProof: 'Signature' },
    });
    const last = await gateway(third, bench.record, 'last');
    expect((await last.ask('/v1/pin', { pin: 'third-0815', changedAtToken: true }, password)).status).toBe(200);
    expect([await last.signs(password), await last.signs(session)]).toEqual([address, address]);

    for (const { serials } of [second, third]) {
      expect(await replacementEntries(serials.accounts)).toEqual([
        'token-replace allowed',
        'token-replace-begin allowed',
      ]);
    }
    // The log verifies only once a gateway has signed its first checkpoint.
    await vi.waitFor(async () => expect(await store.query('SELECT 1 FROM audit_checkpoints')).not.toEqual([]), 70_000);
    const report = await verifyAudit(await exported(), { publicKey: first.service.keys[0]!.publicKey });
    expect(report.faults).toEqual([]);
  }, 180_000);

  test("reports the service login as shared only if it signs for the account's address", async () => {
    const device = await SoftDevice.create(bench.folder);
    const [account] = backup.accounts;
    const named = (id: number) => ({ both: { id: Buffer.of(id) } });
    await device.restore('service', [account!], named(1));
    await device.restore('service', [account!], { ...named(2), private: { sign: false } });
    await device.restore(
      'service',
      backup.service.filter(({ publicHalf }) => publicHalf.pointEC),
      named(3),
    );
    await device.as('service', (open) =>
      open.create({
        class: ObjectClass.PUBLIC_KEY,
        token: true,
        ...account!.names,
        ...account!.publicHalf,
        id: Buffer.of(4),
      }),
    );
    const pinFile = bench.file('service', DEVICE_PINS.service);
    const options = { ...moduleOn(device), tokenLabel: 'service', tokenSerial: device.serials.service, pinFile };
    const service = await startHsm(options, log, {}, { keys: [{ id: '03' }] });
    onTestFinished(() => service.stop());
    const accounts = ['signs', 'may-not-sign', 'other-key', 'public-only'].map((name, index) => ({
      name,
      address: first.keys[0]!.address.toLowerCase(),
      keyId: `0${index + 1}`,
    }));
    await store.whenReady();
    const audit = new AuditLog({ store, node: 'watching', organization: 'alpha' });
    const [shared, separate] = [accounts, accounts.slice(1)].map(
      (some) => new SeparationWatch({ service, accounts: some, audit, log }),
    );
    expect(shared!.latest().state).toBe('unchecked');
    for (const watch of [shared!, separate!]) {
      watch.start();
      onTestFinished(() => watch.stop());
      await vi.waitFor(() => expect(watch.latest().state).not.toBe('unchecked'), 50_000);
    }
    expect([shared!.latest(), separate!.latest()]).toEqual([
      { state: 'shared', accounts: ['signs'] },
      { state: 'separate' },
    ]);
  });
});
