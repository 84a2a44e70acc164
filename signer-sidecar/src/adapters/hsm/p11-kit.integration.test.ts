import { execFileSync } from 'node:child_process';
import { constants, publicEncrypt, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { recoverAddress, Signature } from 'ethers';
import pino from 'pino';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { findP11KitClient, hasP11KitServer, P11KitServer } from '../../../test/hsm/p11-kit-fixture.ts';
import { anyTestEntry } from '../../../test/hsm/test-entry-fixture.ts';
import { ImportBench, PIN } from '../../../test/token/import-fixture.ts';
import { startHsm } from './client.ts';
import { softHsmConfigFile, writeSoftHsmConfig } from './softhsm.ts';
import type { ServiceHsm } from './types.ts';

const PINS = { accounts: PIN, service: 'service-4711' };
const KEYS = ['default', 'fees'].map((name) => ({ name, label: name }));
const waitOptions = { timeout: 30_000, interval: 20 };

describe.skipIf(!hasP11KitServer() || findP11KitClient() === undefined)('SoftHSM behind a p11-kit server', () => {
  let bench: ImportBench;
  let server: P11KitServer;
  let accounts: ServiceHsm;
  const started: ServiceHsm[] = [];

  async function serve(): Promise<void> {
    const socket = join(bench.folder, 'p11-kit.sock');
    server = await P11KitServer.start(softHsmConfigFile(bench.folder), socket, Object.keys(PINS));
  }

  async function logIn(label: keyof typeof PINS): Promise<ServiceHsm> {
    const { serial, keys } = label === 'accounts' ? bench.record : bench.record.service;
    const options = {
      modulePath: findP11KitClient()!,
      environment: server.environment,
      tokenLabel: label,
      tokenSerial: serial,
      pinFile: join(bench.folder, label),
      sessions: 8,
      signTimeoutMs: 30_000,
    };
    const tuning = { restartFirstMs: 20, restartMaxMs: 100 };
    const hsm = await startHsm(options, pino({ level: 'silent' }), tuning, { testEntry: anyTestEntry, keys });
    started.push(hsm);
    await vi.waitFor(() => expect(hsm.ready(), hsm.lastError()?.message).toBe(true), waitOptions);
    return hsm;
  }

  async function signs(index: number): Promise<void> {
    const { id, address } = bench.record.keys[index % KEYS.length]!;
    const digest = randomBytes(32);
    expect(recoverAddress(digest, Signature.from(await accounts.sign(id, digest)))).toBe(address);
  }

  beforeAll(async () => {
    bench = new ImportBench();
    writeSoftHsmConfig(bench.folder);
    const env = { ...process.env, SOFTHSM2_CONF: softHsmConfigFile(bench.folder) };
    for (const [label, pin] of Object.entries(PINS)) {
      const args = ['--init-token', '--free', '--label', label, '--pin', pin, '--so-pin', 'officer-0815'];
      execFileSync('softhsm2-util', args, { env });
    }
    await serve();
    vi.stubEnv('P11_KIT_SERVER_ADDRESS', server.environment.P11_KIT_SERVER_ADDRESS);
    await bench.init(KEYS, {
      modulePath: findP11KitClient(),
      softhsm: undefined,
      pins: { accountFile: bench.file('accounts', PINS.accounts), serviceFile: bench.file('service', PINS.service) },
      service: { label: 'service', keys: [{ name: 'service', label: 'service' }], sealing: true },
    });
    accounts = await logIn('accounts');
  });
  afterAll(async () => {
    vi.unstubAllEnvs();
    await Promise.all(started.map((hsm) => hsm.stop()));
    await server?.stop();
    bench?.remove();
  });

  it('the token Job generates protected keys, and the gateway finds them', () => {
    expect(bench.record.keys.map(({ name }) => name)).toEqual(['default', 'fees']);
    for (const { name: _, ...key } of bench.record.keys) {
      expect(key.attributes).toMatchObject({ sensitive: true, extractable: false, local: true, signOnly: true });
      expect(accounts.keys()).toContainEqual(key);
    }
  });

  it('signs concurrently with both keys', async () => {
    await Promise.all(Array.from({ length: 40 }, (_, index) => signs(index)));
  });

  it('opens a key that was sealed for the service token', async () => {
    const { sealing } = bench.record.service;
    if (sealing?.kind !== 'made') throw new Error(`no sealing key: ${JSON.stringify(sealing)}`);
    const secret = randomBytes(32);
    const wrapped = publicEncrypt({ key: sealing.publicKey, padding: constants.RSA_PKCS1_OAEP_PADDING }, secret);
    const service = await logIn('service');
    expect(await service.unwrap(wrapped)).toEqual(secret);
    await service.stop();
  });

  it('refuses while the server is down, and signs again after its restart', async () => {
    await server.stop();
    await vi.waitFor(() => expect(signs(0)).rejects.toMatchObject({ code: 'HSM_UNAVAILABLE' }), waitOptions);
    await serve();
    await vi.waitFor(() => signs(0), waitOptions);
    await signs(1);
  });
});
