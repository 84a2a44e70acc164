import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { expect, test } from 'vitest';
import { openCluster } from './provider.ts';

const log = (line: string) => process.stderr.write(`${line}\n`);

test('uses an existing cluster as it is, and leaves it running on down', async () => {
  const cluster = await openCluster({ name: 'given', kubeconfig: apiServer().kubeconfig, context: 'vitest', log });
  expect(cluster.kind).toBe('given');
  expect((await cluster.kubectl(['get', 'namespaces', '-o', 'name'])).stdout).toContain('namespace/kube-system');
  await cluster.loadImages([]);
  await expect(cluster.loadImages([{ name: 'a/b:1', file: '/nowhere' }])).rejects.toThrow(
    /a\/b:1.*Set --registry to a registry/,
  );
  await cluster.down();
  expect((await cluster.kubectl(['get', '--raw', '/readyz'])).stdout).toBe('ok');
});

test('names a missing context or kubeconfig in the error', async () => {
  const wrong = { name: 'given', kubeconfig: apiServer().kubeconfig, context: 'no-such-context', log };
  await expect(openCluster(wrong)).rejects.toThrow(/no-such-context/);
  await expect(openCluster({ name: 'given', kubeconfig: '/no/such/file', log })).rejects.toThrow(
    'cannot read kubeconfig /no/such/file',
  );
});
