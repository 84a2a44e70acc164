import { join } from 'node:path';
import { computeAddress, getBytes, id, recoverAddress } from 'ethers';
import pino from 'pino';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { anyTestEntry } from '../../../test/hsm/test-entry-fixture.ts';
import { hasPkcs11Tool, ImportBench, PIN, pkcs8 } from '../../../test/token/import-fixture.ts';
import { SOFTHSM_MODULE } from '../../../test/token/softhsm-fixture.ts';
import { type HsmClient, startHsm } from '../../adapters/hsm/client.ts';
import type { Account } from './accounts.ts';
import { checkpointKeys, healthCheckKeyIds } from './imported.ts';
import { signDigest } from './sign.ts';

const KEY = `0x${'17'.repeat(32)}`;
const DIGEST = getBytes(id('a digest'));
const owner: Account = { name: 'owner', address: computeAddress(KEY).toLowerCase(), keyId: '00', imported: true };

let bench: ImportBench;
let generated: Account;
let hsm: HsmClient;

beforeEach(async () => {
  bench = new ImportBench();
  await bench.init([{ name: 'default', label: 'default' }]);
  const { name, address, id: keyId } = bench.record.keys[0]!;
  generated = { name, address: address.toLowerCase(), keyId };
});
afterEach(async () => {
  await hsm?.stop();
  bench.remove();
});

async function start(accounts: Account[]): Promise<void> {
  const archiveFile = bench.file('mounted.tar.gz', bench.secret['token.tar.gz']!);
  const options = {
    modulePath: SOFTHSM_MODULE,
    tokenLabel: bench.record.label,
    tokenSerial: bench.record.serial,
    pinFile: bench.file('pin', PIN),
    sessions: 1,
    signTimeoutMs: 30_000,
    softhsm: { archiveFile, directory: join(bench.folder, 'gateway') },
  };
  const records = { testEntry: anyTestEntry, testKeyIds: healthCheckKeyIds(accounts) };
  hsm = await startHsm(options, pino({ level: 'silent' }), {}, records);
  await expect.poll(() => hsm.ready()).toBe(true);
}

const signerOf = async (account: Account): Promise<string> =>
  recoverAddress(DIGEST, await signDigest(hsm, account, DIGEST)).toLowerCase();

it('an imported key signs for its account, and is never trusted for audit checkpoints', async () => {
  bench.softhsmImport(pkcs8(KEY), 'owner', owner.keyId);
  await start([owner, generated]);
  expect(await signerOf(owner)).toBe(owner.address);
  for (const accounts of [[owner, generated], [generated]]) {
    expect(checkpointKeys(hsm.keys(), accounts).map((key) => key.id)).toEqual([generated.keyId]);
  }
});

describe.skipIf(!hasPkcs11Tool)('pkcs11-tool (package opensc)', () => {
  it('an imported key that is now extractable does not sign; other accounts do', async () => {
    bench.pkcs11Import(pkcs8(KEY), 'owner', owner.keyId, ['--extractable']);
    await start([owner, generated]);
    await expect(signerOf(owner)).rejects.toThrow('KEY_EXPORTABLE');
    expect(await signerOf(generated)).toBe(generated.address);
  });

  it('keys that sign wrongly are reported, and the other accounts keep their login', async () => {
    const other = { ...owner, name: 'other', keyId: '02' };
    bench.pkcs11Import(pkcs8(`0x${'18'.repeat(32)}`), 'owner', owner.keyId, [], pkcs8(KEY));
    bench.pkcs11Import(pkcs8(`0x${'19'.repeat(32)}`), 'other', other.keyId, [], pkcs8(KEY));
    await start([owner, other, generated]);
    const fails = { kind: 'fails', problem: expect.stringContaining('SIGNATURE_WRONG') };
    await expect
      .poll(() => [owner, other, generated].map(({ keyId }) => hsm.keyTest?.(keyId)))
      .toEqual([fails, fails, { kind: 'signs' }]);
    expect(await signerOf(generated)).toBe(generated.address);
  });

  it('a faulty import with the lowest CKA_ID does not fail the health check', async () => {
    bench.pkcs11Import(pkcs8(`0x${'18'.repeat(32)}`), 'owner', owner.keyId, [], pkcs8(KEY));
    await start([generated]);
    expect(await signerOf(generated)).toBe(generated.address);
  });
});
