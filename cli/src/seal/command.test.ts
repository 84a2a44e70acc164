/** Tests the command with a stand-in for the API server, and a software RSA key in place of the HSM's. */
import { generateKeyPairSync, privateDecrypt } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OAEP_HASH, openKey, sealedKeySchema } from '@quorum-operator/common/formats/sealed-key.ts';
import { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { savedAs, unlockedKeyFile } from '@quorum-operator/common/test/key-file-fixture.ts';
import { secretText } from '@quorum-operator/operator/domain/pki/secrets.ts';
import { readKeySecrets } from '@quorum-operator/operator/domain/tessera/gather-keys.ts';
import { generateTesseraKey } from '@quorum-operator/operator/domain/tessera/keys.ts';
import { PUBLIC_KEY, tesseraNode } from '@quorum-operator/operator/test/tessera-node/testing.ts';
import { afterAll, beforeEach, expect, test, vi } from 'vitest';
import { seal } from './command.ts';

/** Keyed by `<namespace>/<name>`. */
const objects = new Map<string, object>();
// Test files share their imports, so vi.mock would miss a command that an earlier file has loaded.
const get = vi
  .spyOn(KubeClient.prototype, 'get')
  .mockImplementation(async (_, key) => objects.get(`${key.namespace}/${key.name}`) as KubeObject | undefined);
afterAll(() => get.mockRestore());

const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
const signer = {
  metadata: { name: 'alpha-signer' },
  spec: { organization: 'alpha', consortiumRef: { name: 'demo' } },
  status: { service: { sealingKey: rsa.publicKey.export({ type: 'spki', format: 'pem' }) } },
};
const signerRef = { name: 'alpha-signer' };
const tessera = tesseraNode({ keys: [{ name: 'default', hsmSealed: { signerRef } }] });
const { privateKey, publicKey } = generateTesseraKey();
const folder = mkdtempSync(join(tmpdir(), 'seal-'));
const file = (name: string, text: string): string => {
  writeFileSync(join(folder, name), savedAs['UTF-16LE with BOM']!(text));
  return join(folder, name);
};
const files = ['--private-key', file('tm.key', unlockedKeyFile(privateKey)), '--public-key', file('tm.pub', publicKey)];

beforeEach(() => {
  objects.clear();
  objects.set('demo-alpha/alpha-signer', signer);
});
afterAll(() => rmSync(folder, { recursive: true }));

async function run(...args: string[]): Promise<string> {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {});
  try {
    await seal(['tessera-key', 'alpha-tessera', '-n', 'demo-alpha', '--signer', 'alpha-signer', ...files, ...args]);
    return log.mock.calls.join('\n');
  } finally {
    log.mockRestore();
  }
}

test('prints a Secret that the operator accepts and the sealing key decrypts, before the TesseraNode exists', async () => {
  const output = await run();
  const secret = JSON.parse(output);
  const deps = {
    informers: { of: () => ({ get: () => undefined, list: () => [] }) },
    client: { get: async (_: unknown, { name }: { name: string }) => name === secret.metadata.name && secret },
  };
  expect(await readKeySecrets(deps as never, tessera)).toMatchObject([{ kind: 'ok', publicKey }]);
  const text = secretText(secret, 'default.json')!;
  expect(output + text).not.toContain(privateKey.toString('base64'));
  const sealed = sealedKeySchema.parse(JSON.parse(text));
  const aesKey = privateDecrypt({ key: rsa.privateKey, oaepHash: OAEP_HASH }, Buffer.from(sealed.wrappedKey, 'base64'));
  expect(openKey(sealed, aesKey)).toEqual(privateKey);
});

test('the Secret has the name that the TesseraNode declares, in its own namespace', async () => {
  const keys = [{ name: 'old', hsmSealed: { signerRef, secretRef: { name: 'mine' } } }];
  objects.set('demo-alpha-tessera/alpha-tessera', tesseraNode({ keys }));
  const output = await run('-n', 'demo-alpha-tessera', '--signer-namespace', 'demo-alpha', '--key', 'old');
  expect(JSON.parse(output).metadata).toMatchObject({ name: 'mine', namespace: 'demo-alpha-tessera' });
});

test.each([
  [['--public-key', file('other.pub', PUBLIC_KEY)], /other\.pub does not belong to .*tm\.key/],
  [['--private-key', file('locked.key', '{"type":"argon2sbox"}')], /locked\.key .*argon2sbox.*tessera keyupdate/],
  [['--private-key', join(folder, 'absent')], /^--private-key: .*ENOENT/],
  [['--signer', 'absent'], /HsmSigner demo-alpha\/absent does not exist/],
  [['--key', 'default-g2'], /--key default-g2/],
  [['--key', 'Tm1'], /--key Tm1/],
])('refuses bad arguments (case %#)', async (args, cause) => {
  await expect(run(...args)).rejects.toThrow(cause);
});

test.each([
  ['alpha-signer', { ...signer, status: {} }, /HsmSigner alpha-signer .*sealing key/],
  ['alpha-tessera', tesseraNode({ organization: 'bravo' }), /Use a signer of bravo/],
  [
    'alpha-tessera',
    { ...tessera, status: { keys: [{ name: 'default', publicKey: PUBLIC_KEY }] } },
    /TesseraNode .*public key .*--key/,
  ],
  [
    'alpha-tessera',
    tesseraNode({ keys: [{ name: 'default', hsmSealed: { signerRef: { name: 'b' } } }] }),
    /--signer b/,
  ],
])('refuses to print a Secret that the state of %s makes unusable (case %#)', async (name, object, cause) => {
  objects.set(`demo-alpha/${name}`, object);
  await expect(run()).rejects.toThrow(cause);
});
