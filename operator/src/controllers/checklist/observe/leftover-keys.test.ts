import type { ConfigMap, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { savedAs, unlockedKeyFile } from '@quorum-operator/common/test/key-file-fixture.ts';
import { expect, it } from 'vitest';
import { NOW } from '../../../../test/checklist/testing.ts';
import { tesseraNode } from '../../../../test/tessera-node/testing.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import { KEY_LABEL } from '../../../domain/tessera/key-names.ts';
import { generateTesseraKey } from '../../../domain/tessera/keys.ts';
import type { KeyObservation } from '../observations.ts';
import { holdsLeftoverKey, observeLeftoverKeys } from './leftover-keys.ts';
import { Readings } from './readings.ts';

const key = generateTesseraKey();
const privateKey = key.privateKey.toString('base64');
const sealed = { name: 'first', hsmSealed: { signerRef: { name: 'alpha-signer' } } };
const plain = { name: 'first', secretRef: { name: 'alpha-tessera-key' } };
const holds = (object: Secret | ConfigMap, declared: object, publicKey = key.publicKey) =>
  holdsLeftoverKey(object, tesseraNode({ keys: [declared] }), keysOf(publicKey));
const keysOf = (publicKey: string): KeyObservation[] => [{ name: 'first', publicKey }];

const encoded = (data: Record<string, string>) =>
  Object.fromEntries(Object.entries(data).map(([name, text]) => [name, Buffer.from(text).toString('base64')]));
const secret = (data: Record<string, string>, labels: Record<string, string> = {}): Secret => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'held', labels },
  data: encoded(data),
});

it('finds a now-sealed key in a Secret or ConfigMap, raw or inside a key file', () => {
  const file = JSON.stringify({ type: 'unlocked', data: { bytes: privateKey } });
  expect(holds(secret({ privateKey }), sealed)).toBe(true);
  expect(holds(secret({ 'tessera.key': file }), sealed)).toBe(true);
  const map: ConfigMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'held' }, data: { file } };
  expect(holds(map, sealed)).toBe(true);
});

it.each(Object.entries(savedAs))('finds a key file saved as %s', (_, save) => {
  const files = { 'tm.key': save(unlockedKeyFile(key.privateKey)).toString('base64') };
  expect(holds({ ...secret({}), data: files }, sealed)).toBe(true);
  expect(holds({ ...secret({}), kind: 'ConfigMap', binaryData: files }, sealed)).toBe(true);
});

it('ignores a key that is declared as plain, a public key and an unrelated key', () => {
  expect(holds(secret({ privateKey }), plain)).toBe(false);
  expect(holds(secret({ publicKey: key.publicKey }), sealed)).toBe(false);
  expect(holds(secret({ privateKey }), sealed, 'OTHER')).toBe(false);
});

it("finds a removed key in the operator's own Secret by the public key stored with it", () => {
  const labels = { 'app.kubernetes.io/instance': 'alpha-tessera', [KEY_LABEL]: 'gone' };
  const pair = { privateKey, publicKey: key.publicKey };
  expect(holds(secret(pair, labels), sealed, 'OTHER')).toBe(true);
  expect(holds(secret(pair), sealed, 'OTHER')).toBe(false);
});

it('reports a leftover key by object name only', async () => {
  const listAll = async ({ kind }: { kind: string }) => ({ items: kind === 'Secret' ? [secret({ privateKey })] : [] });
  const observe = (keys: Reading<readonly KeyObservation[]>) =>
    observeLeftoverKeys(
      { client: { listAll } as never },
      new Readings(() => NOW),
      tesseraNode({ keys: [sealed] }),
      keys,
    );
  expect(await observe({ at: NOW, value: keysOf(key.publicKey) })).toEqual({ at: NOW, value: ['Secret held'] });
  expect(await observe({ at: NOW, error: 'refused' })).toEqual({ at: NOW, error: 'refused' });
});
