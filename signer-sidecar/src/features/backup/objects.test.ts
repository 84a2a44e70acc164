import { createHash, generateKeyPairSync, randomBytes } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { publicKeyOf, sealKey } from '@quorum-operator/common/formats/sealed-key.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { savedAs, unlockedKeyFile } from '@quorum-operator/common/test/key-file-fixture.ts';
import { computeAddress, SigningKey } from 'ethers';
import { beforeAll, expect, it } from 'vitest';
import { pack } from '../../adapters/hsm/tar.ts';
import { checkObjects, type StoredData } from './objects.ts';

const NODE_KEY = '42'.repeat(32);
const GENESIS = '{"config":{"chainId":1}}';
const ACCOUNT = computeAddress(`0x${'43'.repeat(32)}`);
const privateKey = randomBytes(32);
const publicKey = publicKeyOf(privateKey);
const owner = { organization: 'alpha', tesseraNode: 'box', name: 'main', publicKey };
const { publicKey: sealingKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const sealed = sealKey(owner, privateKey, sealingKey.export({ format: 'pem', type: 'spki' }) as string);

const secret = (values: Record<string, string | Buffer>): StoredData =>
  Object.fromEntries(Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString('base64')]));
const token = async (files: Parameters<typeof pack>[0]) =>
  secret({ 'token.json': JSON.stringify({ keys: [{ address: ACCOUNT }] }), 'token.tar.gz': await pack(files) });

const archivedObjects = [
  ['NodeKeys', 'Secret', 'member-nodekey'],
  ['Authority', 'Secret', 'organization-ca'],
  ['TesseraKeys', 'Secret', 'plain'],
  ['TesseraKeys', 'Secret', 'sealed'],
  ['SignerToken', 'Secret', 'token'],
  ['Genesis', 'ConfigMap', 'genesis'],
] as const;
const config: Pick<BackupConfig, 'objects' | 'expected'> = {
  objects: archivedObjects.map(([content, kind, name]) => ({
    content,
    directory: '/unused',
    manifest: { apiVersion: 'v1', kind, metadata: { name, namespace: 'demo-alpha' } },
  })),
  expected: {
    nodeKeys: [
      {
        secret: 'member-nodekey',
        address: computeAddress(`0x${NODE_KEY}`),
        enodeId: new SigningKey(`0x${NODE_KEY}`).publicKey.slice(4),
      },
    ],
    tesseraKeys: ['plain', 'sealed'].map((name) => ({ secret: name, publicKey })),
    genesis: [{ configMap: 'genesis', sha256: createHash('sha256').update(GENESIS).digest('hex').slice(0, 12) }],
    tokens: [{ secret: 'token', addresses: [ACCOUNT] }],
  },
};
let good: Record<string, StoredData>;

beforeAll(async () => {
  const { certificatePem, keyPem } = await createCa({ commonName: 'alpha', now: new Date(), days: 1 });
  good = {
    'Secret-member-nodekey': secret({ nodekey: NODE_KEY }),
    'Secret-organization-ca': secret({ 'tls.crt': certificatePem, 'tls.key': keyPem }),
    'Secret-plain': secret({ privateKey: privateKey.toString('base64'), publicKey }),
    'Secret-sealed': secret({ 'main.json': JSON.stringify(sealed) }),
    'Secret-token': await token([{ path: 'token.object', kind: 'file', content: Buffer.from('x') }]),
    'ConfigMap-genesis': { 'genesis.json': GENESIS },
  };
});

const check = (changes: Record<string, StoredData | undefined> = {}) => {
  const stored = Object.entries({ ...good, ...changes }).filter((each): each is [string, StoredData] => !!each[1]);
  return checkObjects(new Map(stored.map(([name, data]) => [`objects/${name}.json`, data])), config);
};

it("passes when every object matches the network's expected values", async () => {
  await expect(check()).resolves.toBeUndefined();
});

it('checks a compressed genesis by its decompressed text', async () => {
  const compressed = (text: string) => ({ 'ConfigMap-genesis': secret({ 'genesis.json.gz': gzipSync(text) }) });
  await expect(check(compressed(GENESIS))).resolves.toBeUndefined();
  await expect(check(compressed('{}'))).rejects.toThrow(/ConfigMap genesis .*SHA-256 \w{64}\b.* [0-9a-f]{12,}$/);
});

const otherKey = randomBytes(32);
it.each<[string, string, StoredData | undefined, RegExp]>([
  ['a missing object', 'Secret-token', undefined, /Secret token \(SignerToken\) .*missing/],
  ['an empty object', 'Secret-plain', {}, /Secret plain \(TesseraKeys\) .*empty/],
  [
    "another node's key",
    'Secret-member-nodekey',
    secret({ nodekey: '43'.repeat(32) }),
    /Secret member-nodekey .*0x\w{40}\b.* 0x\w{40}$/,
  ],
  ['an invalid node key', 'Secret-member-nodekey', secret({ nodekey: 'x' }), /Secret member-nodekey .*node key/],
  [
    'a CA without its key',
    'Secret-organization-ca',
    secret({ 'tls.crt': 'x' }),
    /Secret organization-ca .*certificate/,
  ],
  [
    "another Tessera's key",
    'Secret-plain',
    secret({ privateKey: otherKey.toString('base64') }),
    /Secret plain .*\S{43}=.* \S{43}=$/,
  ],
  ['a truncated Tessera key', 'Secret-plain', secret({ privateKey: 'AAAA' }), /Secret plain .*Tessera key/],
  ['a damaged sealed key', 'Secret-sealed', secret({ 'main.json': '{"v":1}' }), /Secret sealed .*Tessera key/],
  [
    'another genesis',
    'ConfigMap-genesis',
    { 'genesis.json': '{}' },
    /ConfigMap genesis .*SHA-256 \w{64}\b.* [0-9a-f]{12,}$/,
  ],
  [
    'a token without the account',
    'Secret-token',
    secret({ 'token.json': '{}' }),
    new RegExp(`Secret token .*${ACCOUNT}`),
  ],
  ['a token without files', 'Secret-token', await token([]), /Secret token .*empty token/],
])('fails and names the object for %s', async (_, name, data, expectedMessage) => {
  await expect(check({ [name]: data })).rejects.toThrow(expectedMessage);
});

it('keeps private keys out of error messages', async () => {
  const text = otherKey.toString('base64');
  await expect(check({ 'Secret-plain': secret({ privateKey: text }) })).rejects.toThrow(publicKeyOf(otherKey));
  await expect(check({ 'Secret-plain': secret({ privateKey: text }) })).rejects.not.toThrow(text);
});

it.each(Object.entries(savedAs))("Tessera's key file saved as %s passes", async (_, save) => {
  await expect(
    check({ 'Secret-plain': secret({ privateKey: save(unlockedKeyFile(privateKey)) }) }),
  ).resolves.toBeUndefined();
});
