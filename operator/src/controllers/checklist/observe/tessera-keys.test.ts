import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { expect, it } from 'vitest';
import { NOW } from '../../../../test/checklist/testing.ts';
import { PUBLIC_KEY, tesseraNode } from '../../../../test/tessera-node/testing.ts';
import { secretData } from '../../../domain/pki/secrets.ts';
import { KEY_LABEL } from '../../../domain/tessera/key-names.ts';
import { generateTesseraKey } from '../../../domain/tessera/keys.ts';
import { Readings } from './readings.ts';
import { observeTesseraKeys } from './tessera-keys.ts';

const plain = { name: 'plain', secretRef: { name: 'plain-key', generate: true } };
const vault = {
  name: 'vault',
  vault: {
    publicKey: PUBLIC_KEY,
    hashicorp: {
      url: 'https://vault.example',
      secretEngine: 'kv',
      secretName: 'alpha',
      credentialsSecretRef: { name: 'login' },
    },
  },
};

const secret = (name: string, time: string, data: Record<string, string>): Secret => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: {
    name,
    namespace: 'demo-alpha',
    creationTimestamp: time,
    labels: { 'app.kubernetes.io/instance': 'alpha-tessera', [KEY_LABEL]: 'plain' },
  },
  data: secretData(data),
});

function pair() {
  const { privateKey, publicKey } = generateTesseraKey();
  return { privateKey: privateKey.toString('base64'), publicKey };
}

it('takes key ages from their Secrets and not from the status, newest first, with none for a vault key', async () => {
  const [first, third] = [pair(), pair()];
  const secrets = [
    secret('plain-key', '2025-01-01T00:00:00Z', first),
    secret('plain-key-g3', '2026-01-01T00:00:00Z', third),
    secret('login', '2020-01-01T00:00:00Z', { roleId: 'role', secretId: 'secret' }),
  ];
  const get = ({ name }: { name: string }) => secrets.find(({ metadata }) => metadata.name === name);
  const deps = { client: { get: async () => undefined }, informers: { of: () => ({ get, list: () => secrets }) } };
  const remembered = [
    { name: 'plain', publicKey: first.publicKey, createdAt: '2026-05-01T00:00:00Z', current: true },
    { name: 'vault', publicKey: PUBLIC_KEY, createdAt: '2026-05-01T00:00:00Z', current: true },
  ];
  const tessera = Object.assign(tesseraNode({ keys: [plain, vault] }), { status: { keys: remembered } });
  expect(await observeTesseraKeys(deps as never, new Readings(() => NOW), tessera as never)).toEqual({
    at: NOW,
    value: [
      { name: 'plain-g3', publicKey: third.publicKey, createdAt: '2026-01-01T00:00:00Z' },
      { name: 'plain-g2' },
      { name: 'plain', publicKey: first.publicKey, createdAt: '2025-01-01T00:00:00Z' },
      { name: 'vault', publicKey: PUBLIC_KEY },
    ],
  });
});
