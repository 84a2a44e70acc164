import { createPublicKey, generateKeyPairSync } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  openKey,
  publicKeyOf,
  type SealedKey,
  SealedKeyError,
  sealKey,
} from '@quorum-operator/common/formats/sealed-key.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import pino from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import { CHAIN_ID, OPERATOR_URI, post, TestPki, testConfig } from '../../../test/gateway/gateway-fixture.ts';
import { anyTestEntry } from '../../../test/hsm/test-entry-fixture.ts';
import { makeTestToken, type TestToken } from '../../../test/token/softhsm-fixture.ts';
import { startHsm } from '../../adapters/hsm/client.ts';
import type { ServiceHsm } from '../../adapters/hsm/types.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';
import { OPEN_PATH } from './opening.ts';

const lines: string[] = [];
const log = pino({ level: 'debug' }, { write: (line: string) => void lines.push(line) });

/** Generates an X25519 pair as the operator does. */
function pair(): { privateKey: Buffer; publicKey: string } {
  const privateKey = generateKeyPairSync('x25519').privateKey.export({ format: 'der', type: 'pkcs8' }).subarray(-32);
  return { privateKey, publicKey: publicKeyOf(privateKey) };
}

const owner = (publicKey: string, changes: object = {}) => ({
  organization: 'alpha',
  tesseraNode: 'alpha-tessera',
  name: 'first',
  publicKey,
  ...changes,
});

let token: TestToken;
let sealingKey: string;
beforeAll(async () => {
  token = await makeTestToken();
  const { sealing } = token.record.service;
  if (sealing?.kind !== 'made') throw new Error('the token has no sealing key');
  sealingKey = sealing.publicKey;
});
afterAll(() => rmSync(token.directory, { recursive: true, force: true }));

function serviceOptions(name: string) {
  const pinFile = join(token.directory, 'service-pin');
  writeFileSync(pinFile, 'service-4711', { mode: 0o600 });
  const { label: tokenLabel, serial: tokenSerial } = token.record.service;
  const softhsm = { ...token.options.softhsm!, directory: join(token.directory, name) };
  return { ...token.options, softhsm, pinFile, tokenLabel, tokenSerial, sessions: 2 };
}

test('the sealing key is a non-extractable, decrypt-only RSA-3072 key', () => {
  const { sealing } = token.record.service;
  expect(sealing).toMatchObject({
    kind: 'made',
    label: 'tessera-seal',
    attributes: {
      sensitive: true,
      extractable: false,
      alwaysSensitive: true,
      neverExtractable: true,
      local: true,
      decrypt: true,
      sign: false,
      unwrap: false,
      modifiable: false,
    },
  });
  const key = createPublicKey(sealingKey);
  expect([key.asymmetricKeyType, key.asymmetricKeyDetails?.modulusLength]).toEqual(['rsa', 3072]);
});

describe('the HSM process', () => {
  let hsm: ServiceHsm;
  beforeAll(async () => {
    hsm = await startHsm(serviceOptions('process'), log, {}, { testEntry: anyTestEntry });
    await until(() => hsm.ready());
  });
  afterAll(() => hsm.stop());

  test('unseals many keys concurrently while signing', async () => {
    const keys = Array.from({ length: 16 }, (_, index) => ({ ...pair(), name: `key-${index}` }));
    const signature = hsm.sign(hsm.keys()[0]!.id, Buffer.alloc(32, 1));
    const opened = await Promise.all(
      keys.map(async ({ privateKey, publicKey, name }) => {
        const sealed = sealKey(owner(publicKey, { name }), privateKey, sealingKey);
        return openKey(sealed, await hsm.unwrap(Buffer.from(sealed.wrappedKey, 'base64')));
      }),
    );
    expect(opened.map((key) => key.toString('hex'))).toEqual(keys.map(({ privateKey }) => privateKey.toString('hex')));
    expect((await signature).r).toMatch(/^0x/);
  });

  test('refuses a key sealed for another token, and keeps working afterwards', async () => {
    const otherKey = generateKeyPairSync('rsa', { modulusLength: 3072 }).publicKey;
    const { privateKey, publicKey } = pair();
    const foreign = sealKey(owner(publicKey), privateKey, otherKey.export({ type: 'spki', format: 'pem' }).toString());
    const wrapped = Buffer.from(foreign.wrappedKey, 'base64');
    await expect(hsm.unwrap(wrapped)).rejects.toMatchObject({ code: 'BAD_REQUEST' });
    await expect(hsm.unwrap(Buffer.alloc(384))).rejects.toMatchObject({ code: 'BAD_REQUEST' });
    await expect(hsm.unwrap(Buffer.alloc(17, 3))).rejects.toMatchObject({ code: 'BAD_REQUEST' });
    const own = sealKey(owner(publicKey), privateKey, sealingKey);
    const opened = openKey(own, await hsm.unwrap(Buffer.from(own.wrappedKey, 'base64')));
    expect(opened.equals(privateKey)).toBe(true);
    await hsm.sign(hsm.keys()[0]!.id, Buffer.alloc(32, 2));
  });

  test('finishes pending decryptions when it is stopped', async () => {
    const { privateKey, publicKey } = pair();
    const wrapped = Buffer.from(sealKey(owner(publicKey), privateKey, sealingKey).wrappedKey, 'base64');
    const stopped = await startHsm(serviceOptions('stopped'), log);
    await until(() => stopped.ready());
    // Without an audit entry there is no test signature, so a token failure cannot be ruled out.
    await expect(stopped.unwrap(Buffer.alloc(384))).rejects.toMatchObject({ code: 'NOT_OPENED', retryable: true });
    const opening = Promise.allSettled(Array.from({ length: 16 }, () => stopped.unwrap(wrapped)));
    await stopped.stop();
    expect((await opening).map(({ status }) => status)).toEqual(Array(16).fill('fulfilled'));
  });
});

describe('a sealed key envelope', () => {
  const { privateKey, publicKey } = pair();
  const { privateKey: rsaPrivate, publicKey: rsa } = generateKeyPairSync('rsa', { modulusLength: 3072 });
  const sealed = sealKey(owner(publicKey), privateKey, rsa.export({ type: 'spki', format: 'pem' }).toString());

  async function aes(): Promise<Buffer> {
    const { privateDecrypt, constants } = await import('node:crypto');
    const padding = constants.RSA_PKCS1_OAEP_PADDING;
    return privateDecrypt({ key: rsaPrivate, padding, oaepHash: 'sha1' }, Buffer.from(sealed.wrappedKey, 'base64'));
  }

  test('opens when it is unchanged', async () => {
    expect(openKey(sealed, await aes()).equals(privateKey)).toBe(true);
  });

  const flipped = (text: string) => {
    const bytes = Buffer.from(text, 'base64');
    bytes[0]! ^= 1;
    return bytes.toString('base64');
  };
  test.each<[string, Partial<SealedKey>]>([
    ['organization', { organization: 'bravo' }],
    ['TesseraNode', { tesseraNode: 'other' }],
    ['name', { name: 'second' }],
    ['public key', { publicKey: pair().publicKey }],
    ['ciphertext', { ciphertext: flipped(sealed.ciphertext) }],
    ['nonce', { nonce: flipped(sealed.nonce) }],
    ['tag', { tag: flipped(sealed.tag) }],
  ])('fails to open with a changed %s', async (_, change) => {
    const key = await aes();
    expect(() => openKey({ ...sealed, ...change }, key)).toThrow(SealedKeyError);
  });

  test('fails to open when its private key does not match its public key', async () => {
    const lying = sealKey(owner(pair().publicKey), privateKey, rsa.export({ type: 'spki', format: 'pem' }).toString());
    const { privateDecrypt, constants } = await import('node:crypto');
    const key = privateDecrypt(
      { key: rsaPrivate, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha1' },
      Buffer.from(lying.wrappedKey, 'base64'),
    );
    expect(() => openKey(lying, key)).toThrow(/private key .*public key/);
  });
});

describe('POST /v1/tessera-keys/open', () => {
  let pki: TestPki;
  let store: EmbeddedStore;
  let gateway: RunningGateway;
  const { privateKey, publicKey } = pair();
  let sealed: SealedKey;

  beforeAll(async () => {
    pki = await TestPki.create();
    store = new EmbeddedStore('memory://', log);
    await store.whenReady();
    sealed = sealKey(owner(publicKey), privateKey, sealingKey);
    gateway = await startGateway(gatewayConfig('door'), log, { hsm: new MemoryHsm(4), store });
    await until(async () => (await requestOpen(sealed, await certificate('tessera', 'alpha-tessera'))).status === 200);
  });
  afterAll(async () => {
    await gateway?.stop();
    pki?.remove();
  });

  function gatewayConfig(name: string) {
    const { softhsm, ...hsm } = serviceOptions(name);
    return testConfig(pki, {
      upstream: { http: 'http://127.0.0.1:9', ws: 'ws://127.0.0.1:9', metrics: 'http://127.0.0.1:9/metrics' },
      chain: { chainId: CHAIN_ID, genesisSha256: 'g', configHash: 'c' },
      signer: {
        name: 'alpha-signer',
        accounts: [{ name: 'default', address: new MemoryHsm(4).account.address, keyId: '00' }],
        hsm: { modulePath: 'x', tokenLabel: 'x', tokenSerial: 'x' },
        service: { hsm: { ...hsm, softhsm: softhsm! }, keyId: token.record.service.keys[0]!.id },
        database: { kind: 'embedded', directory: 'memory://' },
      },
    });
  }

  const uri = (role: string, name: string, organization = 'alpha') =>
    `quorum-operator://demo/${organization}/${role}/${name}`;
  const certificate = (role: string, name: string) => pki.issue(pki.organization, uri(role, name));
  const requestOpen = (body: unknown, client: { certificatePem: string; keyPem: string }) =>
    post(gateway.ports.ops, pki, body, { path: OPEN_PATH, client });
  const entries = async (kind = 'tessera-key') =>
    (await store.query<{ entry: string }>('SELECT entry FROM audit ORDER BY writer, sequence'))
      .map(({ entry }) => JSON.parse(entry))
      .filter(({ purpose }) => purpose.kind === kind);

  test('tests the service token at login, with an audit entry', async () => {
    const tests = (await entries('self-test')).filter(
      ({ verdict }) => verdict.rules[0] === 'health check of the token',
    );
    expect(tests).toHaveLength(1);
    const [key] = token.record.service.keys;
    expect(tests[0]).toMatchObject({ account: key!.address.toLowerCase(), keyId: key!.id, method: 'self-test' });
  });

  test('unseals the key for its TesseraNode with an audit entry, and never logs the key', async () => {
    const before = (await entries()).length;
    const reply = await requestOpen(sealed, await certificate('tessera', 'alpha-tessera'));
    expect([reply.status, reply.body]).toEqual([200, { privateKey: privateKey.toString('base64') }]);
    const added = (await entries()).slice(before);
    expect(added).toHaveLength(1);
    expect(added[0]).toMatchObject({
      who: { issuer: 'quorum-operator', subject: 'tessera/alpha-tessera' },
      method: 'tessera-keys/open',
      verdict: { result: 'allowed' },
      purpose: { kind: 'tessera-key', tesseraNode: 'alpha-tessera', name: 'first', publicKey },
    });
    expect(lines).not.toEqual([]);
    const written = lines.join('') + JSON.stringify(await store.query('SELECT * FROM audit'));
    for (const form of ['base64', 'hex'] as const) expect(written).not.toContain(privateKey.toString(form));
  });

  test("refuses every other certificate, and audits another TesseraNode's attempt", async () => {
    for (const [role, name] of [
      ['tessera', 'other-tessera'],
      ['node', 'alpha-tessera'],
      ['signer', 'alpha-signer'],
      ['monitoring', 'prometheus'],
    ] as const) {
      const reply = await requestOpen(sealed, await certificate(role, name));
      expect([role, reply.status, reply.body.reason]).toEqual([role, 403, 'key_refused']);
    }
    const operator = await pki.issue(pki.operator, OPERATOR_URI);
    expect((await requestOpen(sealed, operator)).status).toBe(403);
    const refused = (await entries()).filter(({ verdict }) => verdict.result === 'refused');
    expect(refused).toHaveLength(1);
    expect(refused[0]).toMatchObject({ who: { subject: 'tessera/other-tessera' } });
    // Another organization's certificate, issued by this organization's CA or by its own.
    const wrong = await pki.issue(pki.organization, uri('tessera', 'alpha-tessera', 'bravo'));
    expect((await requestOpen(sealed, wrong)).status).toBe(401);
    const foreign = await createCa({ commonName: 'bravo', now: new Date(), days: 1 });
    await expect(requestOpen(sealed, await pki.issue(foreign, uri('tessera', 'alpha-tessera')))).rejects.toMatchObject({
      code: 'ECONNRESET',
    });
    await expect(post(gateway.ports.ops, pki, sealed, { path: OPEN_PATH })).rejects.toMatchObject({
      code: 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED',
    });
  });

  test('refuses an envelope that is foreign, modified or malformed', async () => {
    const client = await certificate('tessera', 'alpha-tessera');
    expect((await requestOpen({ ...sealed, organization: 'bravo' }, client)).status).toBe(403);
    expect((await requestOpen({ ...sealed, tesseraNode: 'other' }, client)).status).toBe(403);
    for (const change of [
      { name: 'second' },
      { publicKey: pair().publicKey },
      { tag: Buffer.alloc(16).toString('base64') },
    ]) {
      const reply = await requestOpen({ ...sealed, ...change }, client);
      expect([reply.status, reply.body.reason, reply.body.retryable]).toEqual([422, 'key_not_opened', false]);
    }
    const foreign = generateKeyPairSync('rsa', { modulusLength: 3072 }).publicKey.export({
      type: 'spki',
      format: 'pem',
    });
    const other = await requestOpen(sealKey(owner(publicKey), privateKey, foreign.toString()), client);
    const changed = await requestOpen({ ...sealed, name: 'second' }, client);
    expect([other.status, other.text]).toEqual([422, changed.text]);
    for (const body of ['{', {}, { ...sealed, more: 1 }, { ...sealed, nonce: 'AAAA' }, { ...sealed, v: 2 }]) {
      const reply = await requestOpen(body, client);
      expect([reply.status, reply.text.includes(sealed.ciphertext)]).toEqual([400, false]);
    }
  });

  test('rate-limits each TesseraNode separately and returns the wait time', async () => {
    const client = await certificate('tessera', 'busy-tessera');
    let reply = await requestOpen('{', client);
    for (let count = 0; count < 80 && reply.status !== 429; count += 1) reply = await requestOpen('{', client);
    expect([reply.status, reply.body]).toMatchObject([429, { retryable: true, retryAfterSeconds: expect.any(Number) }]);
    expect((await requestOpen('{', await certificate('tessera', 'calm-tessera'))).status).toBe(400);
  });

  test('returns a retryable error without the HSM, and denies the tessera role other endpoints', async () => {
    const { archiveFile } = token.options.softhsm!;
    const config = gatewayConfig('away');
    config.signer!.service!.hsm.softhsm = {
      archiveFile: `${archiveFile}.gone`,
      directory: join(token.directory, 'no'),
    };
    const other = new EmbeddedStore('memory://', log);
    await other.whenReady();
    const withoutHsm = await startGateway(config, log, { hsm: new MemoryHsm(4), store: other });
    const client = await certificate('tessera', 'alpha-tessera');
    try {
      const reply = await post(withoutHsm.ports.ops, pki, sealed, { path: OPEN_PATH, client });
      expect([reply.status, reply.body]).toMatchObject([503, { retryable: true, reason: 'hsm_unavailable' }]);
      const more = await post(withoutHsm.ports.ops, pki, '', { path: '/status', method: 'GET', client });
      expect(more.status).toBe(403);
    } finally {
      await withoutHsm.stop();
    }
  });
});
