import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { savedAs, unlockedKeyFile } from '@quorum-operator/common/test/key-file-fixture.ts';
import { expect, it } from 'vitest';
import { observe, PUBLIC_KEY, tesseraNode } from '../../../test/tessera-node/testing.ts';
import { decide } from '../../controllers/tessera-node/decide.ts';
import { FORGET_KEY_ANNOTATION } from '../../controllers/tessera-node/decide-keys.ts';
import { status, verdict } from '../../controllers/tessera-node/status.ts';
import { secretData } from '../pki/secrets.ts';
import { readKeySecrets, readKeys, readSigners } from './gather-keys.ts';
import { generateTesseraKey } from './keys.ts';

/** Reads the keys at `time`, updates the status, and returns each key's creation time. */
async function reconcile(tessera: TesseraNode, time: string, secrets: Record<string, object>) {
  const now = new Date(time);
  const informers = { of: () => ({ get: () => undefined, list: () => [] }) };
  const client = { get: async (_: unknown, { name }: { name: string }) => secrets[name] };
  const keys = await readKeys({ client, informers, now: () => now } as never, tessera);
  const observation = observe({ tessera, keys, now });
  tessera.status = status(observation, verdict(observation, decide(observation), { kind: 'none' }), now);
  return tessera.status.keys?.map(({ createdAt }) => createdAt && new Date(createdAt).toISOString());
}

const secret = (creationTimestamp: string, data: Record<string, string>) => ({
  metadata: { name: 's', creationTimestamp },
  data: secretData(data),
});

it("a vault key's age counts from when it was first seen, and a replacement key starts anew", async () => {
  const key = (publicKey: string) => ({
    name: 'default',
    vault: {
      publicKey,
      hashicorp: {
        url: 'https://vault.example',
        secretEngine: 'kv',
        secretName: 'alpha',
        credentialsSecretRef: { name: 'login' },
      },
    },
  });
  const secrets = { login: secret('2020-01-01T00:00:00Z', { roleId: 'role', secretId: 'secret' }) };
  const tessera = tesseraNode({ keys: [key(PUBLIC_KEY)] });
  const first = ['2026-03-01T12:00:00.000Z'];
  expect(await reconcile(tessera, first[0]!, secrets)).toEqual(first);
  expect(await reconcile(tessera, '2026-05-01T12:00:00.000Z', secrets)).toEqual(first);
  tessera.spec = tesseraNode({ keys: [key(generateTesseraKey().publicKey)] }).spec;
  tessera.metadata.annotations = { [FORGET_KEY_ANNOTATION]: PUBLIC_KEY };
  expect(await reconcile(tessera, '2026-06-01T12:00:00.000Z', secrets)).toEqual(['2026-06-01T12:00:00.000Z']);
});

it('a key keeps its age when its Secret is restored, even after holding another key', async () => {
  const pair = () => {
    const { privateKey, publicKey } = generateTesseraKey();
    return { privateKey: privateKey.toString('base64'), publicKey };
  };
  const [own, foreign] = [pair(), pair()];
  const tessera = tesseraNode();
  const at = (time: string, data: Record<string, string>) =>
    reconcile(tessera, '2026-09-01T12:00:00Z', { 'alpha-tessera-key': secret(time, data) });
  const createdAt = ['2025-03-01T12:00:00.000Z'];
  expect(await at('2025-03-01T12:00:00Z', own)).toEqual(createdAt);
  expect(await reconcile(tessera, '2026-08-01T12:00:00Z', {})).toEqual(createdAt);
  expect(await at('2026-08-02T12:00:00Z', foreign)).toEqual(createdAt);
  expect(await at('2026-08-03T12:00:00Z', own)).toEqual(createdAt);
});

it.each(Object.entries(savedAs))("Tessera's key files saved as %s are accepted if they are a pair", async (_, save) => {
  const { privateKey, publicKey } = generateTesseraKey();
  const statusWith = async (pub: string) => {
    const data = {
      privateKey: save(unlockedKeyFile(privateKey)).toString('base64'),
      publicKey: save(pub).toString('base64'),
    };
    const tessera = tesseraNode();
    await reconcile(tessera, '2026-09-01T12:00:00Z', { 'alpha-tessera-key': { metadata: {}, data } });
    return tessera.status;
  };
  expect((await statusWith(publicKey))?.publicKeys).toEqual([publicKey]);
  expect((await statusWith(PUBLIC_KEY))?.conditions).toContainEqual(
    expect.objectContaining({ reason: 'KeyInvalid', message: expect.stringContaining(publicKey) }),
  );
});

const sealing = tesseraNode({ keys: [{ name: 'default', hsmSealed: { signerRef: { name: 'alpha-signer' } } }] });
const zeros = (length: number) => Buffer.alloc(length).toString('base64');
const sealed = (change: object) => ({
  'default.json': JSON.stringify({
    ...{ v: 1, organization: 'alpha', tesseraNode: 'alpha-tessera', name: 'default', publicKey: PUBLIC_KEY },
    ...{ wrappedKey: zeros(256), nonce: zeros(12), ciphertext: zeros(32), tag: zeros(16), ...change },
  }),
});

it.each<[string, Record<string, string>, RegExp | undefined]>([
  ['intact', sealed({}), undefined],
  ['under another name', { 'other.json': '{}' }, /missing default\.json/],
  ['not JSON', { 'default.json': '{' }, /not JSON/],
  ['truncated', sealed({ tag: zeros(8) }), /check tag/],
  ['of another organization', sealed({ organization: 'bravo' }), /bravo\/alpha-tessera\/default/],
  ['of another TesseraNode', sealed({ tesseraNode: 'other' }), /alpha\/other\/default/],
  ['of another generation', sealed({ name: 'default-g2' }), /alpha\/alpha-tessera\/default-g2/],
])('a sealed key is usable only if it is intact and its own: %s', async (_, data, problem) => {
  const informers = { of: () => ({ get: () => secret('2026-01-01T00:00:00Z', data), list: () => [] }) };
  expect(await readKeySecrets({ informers } as never, sealing)).toMatchObject([
    problem ? { kind: 'invalid', problem: expect.stringMatching(problem) } : { kind: 'ok', publicKey: PUBLIC_KEY },
  ]);
});

it("does not offer the sealing key of another organization's signer", () => {
  const signer = { spec: { organization: 'bravo' }, status: { service: { sealingKey: 'PEM' } } };
  expect(readSigners({ informers: { of: () => ({ get: () => signer }) } } as never, sealing, 'demo-alpha')).toEqual({
    'alpha-signer': { kind: 'foreign', organization: 'bravo' },
  });
});
