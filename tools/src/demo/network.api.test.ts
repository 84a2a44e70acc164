import { readFile } from 'node:fs/promises';
import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { expect, onTestFinished, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { mergePatch } from '../cluster/kubectl.ts';
import { openCluster } from '../cluster/provider.ts';
import { applyManifests, EXAMPLE } from './install.ts';
import { waitReady } from './network.ts';
import { consoleOutput } from './output.ts';

test('waitReady skips kinds without resources, and names the resources that are not Ready', async () => {
  const { kubeconfig } = apiServer();
  const api = new ApiClient(kubeconfig);
  onTestFinished(() => api.close());
  await installCrds(api);
  const whole = await openCluster({ name: 'given', kubeconfig, log: () => undefined });
  // Other test files leave their resources on this API server.
  const cluster: Cluster = {
    ...whole,
    kubectl: (args, options) => whole.kubectl([...args, '-l', 'wait-ready'], options),
  };
  let printed = '';
  const output = consoleOutput({ write: (text) => (printed += text) });
  await expect(waitReady(cluster, output)).rejects.toThrow('the cluster has no consortiums');

  const example = parseAllDocuments(await readFile(EXAMPLE, 'utf8')).map((document) => document.toJS());
  const metadata = { name: 'wait-ready', namespace: 'default', labels: { 'wait-ready': 'true' } };
  await applyManifests(whole, [{ ...example.find((one) => one?.kind === 'QuorumNode'), metadata }]);
  const node = ['quorumnode/wait-ready', '-n', 'default'];
  onTestFinished(async () => void (await whole.kubectl(['delete', ...node, '--wait=false'], { allowFailure: true })));
  await expect(waitReady(cluster, output, 1)).rejects.toThrow('QuorumNode default/wait-ready: no status yet');

  const ready = {
    type: 'Ready',
    status: 'True',
    reason: 'Ready',
    message: '',
    lastTransitionTime: '2026-01-01T00:00:00Z',
  };
  await mergePatch(whole, [...node, '--subresource=status'], {
    status: { observedGeneration: 1, conditions: [ready] },
  });
  await waitReady(cluster, output);
  expect(printed).toMatch(/Ready: 1\/1\n$/);
});
