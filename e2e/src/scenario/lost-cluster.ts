import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { findCluster } from '@quorum-operator/tools/cluster/find.ts';
import { getItems, kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { openCluster } from '@quorum-operator/tools/cluster/provider.ts';
import {
  applyManifests,
  type Images,
  imageOf,
  installOperator,
  namespace,
  REPOSITORY,
} from '@quorum-operator/tools/demo/install.ts';
import { CLIENT_NAMESPACE, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Parts } from '@quorum-operator/tools/demo/parts.ts';

const NAMESPACE = organizationNamespace('alpha');
const OLD_CHAIN = join(REPOSITORY, 'examples', 'old-chain.yaml');
/** `spec.adopt` for the volume that examples/old-chain.yaml creates. */
export const ADOPTED = { claimName: 'old-chain', path: 'data' };

/**
 * Starts a second local cluster with only the chart, replacing any left by an earlier run. Copies passwords and login
 * keys from the first, because users and identity providers outlive a cluster.
 */
export async function openSecondCluster(before: Cluster, name: string, images: Images, parts: Parts): Promise<Cluster> {
  const items = await getItems<{ metadata: { name: string }; data: object }>(before, [
    'secrets',
    '-n',
    CLIENT_NAMESPACE,
  ]);
  const outside = items.filter(({ metadata }) => /^(login|passwords)-/.test(metadata.name));
  const output = consoleOutput();
  await (await findCluster(name))?.down();
  const cluster = await openCluster({ name, prefer: 'local', log: output.line });
  await cluster.loadImages([...images.values()].map(({ image, file }) => ({ name: image, file })));
  await installOperator(cluster, images, parts);
  await applyManifests(cluster, [
    namespace(CLIENT_NAMESPACE),
    ...outside.map(({ metadata, data }) => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: metadata.name, namespace: CLIENT_NAMESPACE },
      data,
    })),
  ]);
  return cluster;
}

/** Follows examples/old-chain.yaml. Alpha's namespace must not be labelled yet. */
export async function importChainData(cluster: Cluster, images: Images, folder: string): Promise<void> {
  await cluster.kubectl(['wait', 'serviceaccount/default', '-n', NAMESPACE, '--for=create', '--timeout=60s']);
  const input = (await readFile(OLD_CHAIN, 'utf8')).replaceAll('QUORUM_IMAGE', imageOf(images, 'fixture-goquorum'));
  await cluster.kubectl(['apply', '-f', '-'], { input });
  const pod = ['pod/old-chain', '-n', NAMESPACE];
  await kubectlWithin(cluster, 120, ['wait', '--for=condition=Ready', ...pod]);
  await cluster.kubectl(['cp', folder, `${NAMESPACE}/old-chain:/chain/data`], { timeoutMs: 120_000 });
  await cluster.kubectl(['delete', ...pod]);
}
