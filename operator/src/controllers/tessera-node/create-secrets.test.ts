import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { expect, it } from 'vitest';
import { keyReading, observe, tesseraNode } from '../../../test/tessera-node/testing.ts';
import { createSecrets } from './create-secrets.ts';

it.each([
  ['is generated if it is plain', { secretRef: { name: 'key', generate: true } }, ['key']],
  ['is not stored in plaintext if it is sealed', { hsmSealed: { signerRef: { name: 'hsm' } } }, []],
])('while no signer can seal, a missing key %s', async (_, source, expected) => {
  const created: string[] = [];
  const createOnly = async (_type: unknown, { metadata }: Secret) => ({ created: created.push(metadata.name) > 0 });
  const observation = observe({
    tessera: tesseraNode({ keys: [{ name: 'default', ...source }] }),
    keys: [{ ...keyReading, kind: 'missing', secretName: 'key', generate: true }],
    signers: { hsm: { kind: 'missing' } },
  });
  await createSecrets({ applier: { createOnly }, now: () => observation.now } as never, observation);
  expect(created).toEqual(expected);
});
