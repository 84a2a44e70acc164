import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { IMPORTED_KEY_REFUSED } from '@quorum-operator/common/contracts/token-exit-codes.ts';
import { computeAddress } from 'ethers';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { TestPki } from '../../../test/gateway/gateway-fixture.ts';
import { hasPkcs11Tool, ImportBench, pkcs8 } from '../../../test/token/import-fixture.ts';
import { softHsmConfigFile, unpackSoftHsm } from '../../adapters/hsm/softhsm.ts';
import { runTokenInit } from '../../programs/token-init.ts';

// The leading zero byte makes the tools store a 31-byte value.
const KEY = `0x00${'17'.repeat(31)}`;
const [PEM, OTHER_PEM] = [pkcs8(KEY), pkcs8(`0x${'18'.repeat(32)}`)];
const ADDRESS = computeAddress(KEY);
const generated = { name: 'default', label: 'default' };
const plain = { name: 'owner', label: 'owner' };
const optedIn = { ...plain, imported: { address: ADDRESS.toLowerCase() } };

let bench: ImportBench;
beforeEach(() => {
  bench = new ImportBench();
});
afterEach(() => bench.remove());

/** The same key as PKCS#8 after `openssl ec` with these flags. */
function converted(...flags: string[]): string {
  const input = execFileSync('openssl', ['ec', ...flags], { input: PEM, stdio: 'pipe' });
  return execFileSync('openssl', ['pkcs8', '-topk8', '-nocrypt'], { input }).toString();
}

async function expectRefusal(entry: typeof plain, message: string | RegExp): Promise<void> {
  const before = { ...bench.secret };
  await expect(bench.init([generated, entry])).rejects.toThrow(message);
  expect(bench.secret).toEqual(before);
}

it('a new SoftHSM token is stored without its imported key, so that the key can be imported', async () => {
  await expect(bench.init([optedIn])).rejects.toThrow('spec.keys[0].imported.address');
  expect(bench.record.keys).toEqual([]);
  bench.softhsmImport(PEM, 'owner', '01');
  expect(await bench.init([optedIn])).toBe('keys added');
  expect(bench.record.keys.map(({ address }) => address)).toEqual([ADDRESS]);
});

describe('importing into an existing token', () => {
  beforeEach(() => bench.init([generated]));

  it.each([
    ['an uncompressed', () => PEM],
    ['a compressed', () => converted('-conv_form', 'compressed')],
  ])('a key file with %s point is found by its address, whatever its label', async (_, pem) => {
    const [first] = bench.record.keys;
    bench.softhsmImport(pem(), 'from geth', '01');
    await bench.init([generated, optedIn]);
    const history = { local: false, alwaysSensitive: false, neverExtractable: false };
    const attributes = { ...history, sensitive: true, extractable: false };
    expect(bench.record.keys).toMatchObject([first, { name: 'owner', id: '01', address: ADDRESS, attributes }]);
    expect(await bench.init([generated, optedIn])).toBe('already there');
  });

  it('without the opt-in the key is refused, and the message names the field', async () => {
    bench.softhsmImport(PEM, 'owner', '01');
    await expectRefusal(plain, new RegExp(`${ADDRESS}.*set spec.keys\\[1\\].imported.address`));
  });

  it('a missing key is not generated', () => expectRefusal(optedIn, /imported\.address .*no key/));

  it('the refusal is the termination message of the Job', async () => {
    const pki = await TestPki.create();
    onTestFinished(() => pki.remove());
    const [cert, key] = ['tls.crt', 'tls.key'].map((name) => readFileSync(pki.file(name)));
    const server = createServer({ cert, key }, (_, response) => response.end(JSON.stringify(bench.secretObject)));
    onTestFinished(() => void server.close().closeAllConnections());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const apiServer = { url, tokenFile: bench.file('token', 'bearer'), caFile: pki.file('organization-ca.crt') };
    const config = bench.file('config.json', JSON.stringify(bench.config([generated, optedIn], { apiServer })));
    const terminationLog = bench.file('termination-log', '');
    await expect(runTokenInit(config, terminationLog)).rejects.toThrow(IMPORTED_KEY_REFUSED);
    expect(readFileSync(terminationLog, 'utf8')).toMatch(`${IMPORTED_KEY_REFUSED}spec.keys[1].imported.address`);
  });

  it('another key under the same label is not used', async () => {
    bench.softhsmImport(OTHER_PEM, 'owner', '01');
    await expectRefusal(optedIn, /imported\.address .*no key.*\(label owner\)/);
  });

  it.each([
    ['without a public key object', () => bench.softhsmImport(PEM, 'owner', '01', ['--no-public-key'])],
    ['with explicit curve parameters', () => bench.softhsmImport(converted('-param_enc', 'explicit'), 'owner', '01')],
  ])('a key %s is refused, and none is generated under its label', async (_, importKey) => {
    importKey();
    for (const entry of [plain, optedIn]) await expectRefusal(entry, /imported\.address .*secp256k1.*CKA_ID/);
  });

  it('a key that was imported twice is refused', async () => {
    for (const id of ['01', '02']) bench.softhsmImport(PEM, 'owner', id);
    await expectRefusal(optedIn, /imported.* 2 times/);
  });

  it('the opt-in covers no other account', async () => {
    bench.softhsmImport(PEM, 'owner', '01');
    bench.softhsmImport(OTHER_PEM, 'second', '02');
    const second = { name: 'second', label: 'second' };
    await expect(bench.init([optedIn, second])).rejects.toThrow(
      /spec\.keys\[1\]\.imported\.address.*spec\.keys\[1\]\.label/,
    );
  });

  it('the opt-in covers no service key', async () => {
    bench.softhsmImport(PEM, 'owner', '01');
    bench.softhsmImport(PEM, 'owner', '01', [], bench.record.service.serial);
    const service = (key: object) => ({ service: { label: 'service', keys: [key] } });
    await expect(bench.init([optedIn], service(plain))).rejects.toThrow(/Key owner .*attributes/);
    expect(() => bench.config([optedIn], service(optedIn))).toThrow('imported');
  });

  it('on a device, the key is found again after the Secret is lost', async () => {
    bench.softhsmImport(PEM, 'owner', '01');
    const device = join(bench.folder, 'device');
    await unpackSoftHsm(bench.file('device.tar.gz', bench.secret['token.tar.gz']!), device);
    process.env.SOFTHSM2_CONF = softHsmConfigFile(device);
    for (const name of Object.keys(bench.secret)) delete bench.secret[name];
    await bench.init([generated, { ...optedIn, address: ADDRESS }], { softhsm: undefined });
    expect(Object.keys(bench.secret)).toEqual(['token.json']);
    expect(bench.record.keys[1]).toMatchObject({ address: ADDRESS });
  });

  describe.skipIf(!hasPkcs11Tool)('pkcs11-tool (package opensc)', () => {
    it('a key that it imports is accepted and reported as not sign-only', async () => {
      bench.pkcs11Import(PEM, 'owner', '01', ['--sensitive', '--usage-sign']);
      await bench.init([generated, optedIn]);
      expect(bench.record.keys[1]).toMatchObject({ address: ADDRESS, attributes: { local: false, signOnly: false } });
    });

    it('an extractable key is refused despite the opt-in', async () => {
      bench.pkcs11Import(PEM, 'owner', '01', ['--extractable']);
      await expectRefusal(optedIn, /spec\.keys\[1\]\.imported: .*CKA_SENSITIVE/);
    });

    it('the right public key with a wrong private key is refused', async () => {
      bench.pkcs11Import(OTHER_PEM, 'owner', '01', [], PEM);
      await expectRefusal(optedIn, /spec\.keys\[1\]\.imported: .*another address/);
    });
  });
});
