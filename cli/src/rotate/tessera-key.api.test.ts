/** Tests the command against a real API server. The test writes the status in place of the operator. */

import { TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { prepareCluster } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { rotate } from './command.ts';

const namespace = `rotate-tm-${Date.now().toString(36)}`;
const name = 'alpha-tessera';
let client: KubeClient;

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, namespace);
  await client.create(
    TESSERANODES,
    partial<TesseraNode>({
      apiVersion: 'quorum-operator.io/v1alpha1',
      kind: 'TesseraNode',
      metadata: { name, namespace },
      spec: {
        consortiumRef: { name: 'demo' },
        organization: 'alpha',
        environment: 'Development',
        keys: [{ name: 'default', hsmSealed: { signerRef: { name: 'alpha-signer' } } }],
        database: { embedded: {} },
      },
    }),
  );
});

afterAll(() => client?.close());

async function run(...args: string[]): Promise<{ code: number; text: string }> {
  let text = '';
  const spy = vi.spyOn(process.stdout, 'write').mockImplementation((chunk) => {
    text += String(chunk);
    return true;
  });
  try {
    const code = await rotate(['tessera-key', ...args, '-n', namespace, '--kubeconfig', apiServer().kubeconfig]);
    return { code, text };
  } finally {
    spy.mockRestore();
  }
}

const setKeys = (...names: string[]) =>
  client.patch(
    TESSERANODES,
    { namespace, name },
    {
      status: {
        conditions: [
          {
            type: 'Ready',
            status: 'True',
            observedGeneration: 1,
            lastTransitionTime: '2026-01-01T00:00:00Z',
            reason: 'Serving',
            message: '',
          },
        ],
        keys: names.map((key, index) => ({
          name: key,
          publicKey: `${key}=`,
          source: 'hsmSealed',
          current: index === 0,
        })),
      },
    },
    { subresource: 'status' },
  );

test('requests a rotation by annotation, leaves the spec unchanged, and waits for the new key', async () => {
  await setKeys('default');
  const before = (await client.get(TESSERANODES, { namespace, name }))!;
  const waiting = run(name, '--wait', '60');
  await vi.waitFor(
    async () => {
      const { annotations } = (await client.get(TESSERANODES, { namespace, name }))!.metadata;
      expect(annotations?.['quorum-operator.io/rotate-key']).toMatch(/^\d{4}-/);
    },
    { timeout: 30_000 },
  );
  await setKeys('default-g2', 'default');
  const { code, text } = await waiting;
  expect(code).toBe(0);
  expect(text).toMatch(/default-g2 +in use[\s\S]*default +decrypt only/);
  const after = (await client.get(TESSERANODES, { namespace, name }))!;
  expect(after.spec).toEqual(before.spec);
  expect(after.metadata.generation).toBe(before.metadata.generation);
});

test('fails with the condition messages when no new key appears in time', async () => {
  await expect(run(name, '--wait', '1')).rejects.toThrow(/\b1 s\b.*Ready: .*KeysAvailable: /);
});

test('names a TesseraNode that does not exist', async () => {
  await expect(run('nobody')).rejects.toThrow(/TesseraNode .*nobody/);
});
