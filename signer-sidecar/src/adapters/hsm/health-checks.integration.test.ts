import pino from 'pino';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { NetworkHsm } from '../../../test/network-hsm/network-hsm.ts';
import { makeNetworkKeys } from '../../../test/token/network-fixture.ts';
import { AuditLog } from '../../features/audit/log.ts';
import { beginSelfTest, selfTestDigest } from '../../features/audit/self-test.ts';
import { EmbeddedStore } from '../store/embedded.ts';
import { type HsmClient, startHsm } from './client.ts';

const TOKEN = { label: 'partition 7', serial: '0042', pin: 'service:correct horse' };
const PER_ENTRY = 3;
const log = pino({ level: 'silent' });

let device: NetworkHsm;
let store: EmbeddedStore;
let client: HsmClient;
let signedAtLogin: number;
beforeAll(async () => {
  device = await NetworkHsm.create([TOKEN], { note_digests: 1 });
  await makeNetworkKeys(device, TOKEN, ['service']);
  store = new EmbeddedStore('memory://', log);
  await store.whenReady();
  const audit = new AuditLog({ store, node: 'n1', organization: 'alpha' });
  client = await startHsm(
    device.options(TOKEN),
    log,
    { healthIntervalMs: 100, restartFirstMs: 20, restartMaxMs: 50 },
    {
      testEntry: ({ address, id }) =>
        beginSelfTest(audit, { address, keyId: id }, 'health check of the token', PER_ENTRY),
    },
  );
  await ready();
  signedAtLogin = device.signed().length;
});
afterAll(async () => {
  await client?.stop();
  await store?.close();
  device?.remove();
});

const waitOptions = { timeout: 30_000, interval: 20 };
const ready = () => vi.waitFor(() => expect(client.ready()).toBe(true), waitOptions);
const signatures = (count: number) =>
  vi.waitFor(() => expect(device.signed().length).toBeGreaterThanOrEqual(count), waitOptions);

/** Derives the test digests from the audit log alone, as an auditor would. */
async function auditedDigests(): Promise<string[]> {
  const rows = await store.query<{ entry: string }>('SELECT entry FROM audit ORDER BY sequence');
  return rows.flatMap(({ entry }) => {
    const { digest, method, keyId, purpose } = JSON.parse(entry);
    expect({ method, keyId, purpose }).toEqual({
      method: 'self-test',
      keyId: client.keys()[0]!.id,
      purpose: { kind: 'self-test', signatures: PER_ENTRY },
    });
    const seed = Buffer.from(digest.slice(2), 'hex');
    return Array.from({ length: PER_ENTRY }, (_, index) => selfTestDigest(seed, index).toString('hex'));
  });
}

/** Reads the signed digests before the log, so that a signature made before its audit entry can be caught. */
async function expectAudited(): Promise<void> {
  const signed = device.signed();
  const digests = await auditedDigests();
  expect(signed.filter((digest) => !digests.includes(digest))).toEqual([]);
  expect(new Set(signed).size).toBe(signed.length);
}

test('signs a test digest after each login and idle period, with the audit entry written first', async () => {
  expect(signedAtLogin).toBe(1);
  await signatures(2 * PER_ENTRY + 1);
  await expectAudited();
  device.control({ restart: 1 });
  await vi.waitFor(() => expect(device.log().filter((line) => line.startsWith('login'))).toHaveLength(3), waitOptions);
  await ready();
  await signatures(device.signed().length + 2);
  await expectAudited();
});

test('stays ready and reports NOT_TESTED without signing while the audit log is unavailable', async () => {
  await store.query('ALTER TABLE audit RENAME TO elsewhere');
  const untested = () => vi.waitFor(() => expect(client.lastError()?.code).toBe('NOT_TESTED'), waitOptions);
  await untested();
  device.control({ removed: 1 });
  await vi.waitFor(() => expect(client.ready()).toBe(false), waitOptions);
  const signed = device.signed().length; // earlier requests have finished by now
  device.control({ removed: 0, restart: 2 });
  await ready();
  await untested();
  await new Promise((resolve) => setTimeout(resolve, 500));
  expect(client.ready()).toBe(true);
  expect(device.signed()).toHaveLength(signed);
  await store.query('ALTER TABLE elsewhere RENAME TO audit');
  await signatures(signed + 2);
  expect(client.lastError()).toBeUndefined();
  await expectAudited();
});

test('a health check detects a token that fails to sign', async () => {
  device.control({ fail_sign: 0x30 });
  await vi.waitFor(() => expect(client.ready()).toBe(false), waitOptions);
  await vi.waitFor(() => expect(client.lastError()?.code).toMatch(/^HSM_/), waitOptions);
  device.control({ fail_sign: 0 });
  await ready();
});
