import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { testClient, testNamespace } from '@quorum-operator/common/test/api-testing.ts';
import { expect, it } from 'vitest';
import { mutatePods, withMirror } from '../../../../test/kube/mutating-webhook.ts';
import { applyDefaultAccount } from '../../../../test/workload/namespace-setup.ts';
import { annotatePod } from './annotate-pod.ts';

it('annotates a pod only if a registry rewrite leaves its images as they are', async () => {
  const client = testClient(apiServer().kubeconfig);
  const namespace = await testNamespace(client);
  await applyDefaultAccount(client, namespace);
  const spec = { containers: [{ name: 'geth', image: 'quorum:1' }] };
  const create = (name: string): Promise<Pod> =>
    client.create(PODS, { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, name }, spec });
  const older = await create('older');
  await mutatePods(client, namespace, withMirror);
  const newer = await create('newer');
  for (const pod of [older, newer]) await annotatePod(client, pod, { peers: '2' });
  expect((await client.get(PODS, keyOf(older)))?.spec).toMatchObject(spec);
  expect((await client.get(PODS, keyOf(newer)))?.metadata.annotations).toEqual({ peers: '2' });
});
