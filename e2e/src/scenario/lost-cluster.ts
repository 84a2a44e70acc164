import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { findCluster } from '@quorum-operator/tools/cluster/find.ts';
import { getItems } from '@quorum-operator/tools/cluster/kubectl.ts';
import { openCluster } from '@quorum-operator/tools/cluster/provider.ts';
import { applyManifests, type Images, installOperator, namespace } from '@quorum-operator/tools/demo/install.ts';
import { CLIENT_NAMESPACE } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Parts } from '@quorum-operator/tools/demo/parts.ts';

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

/** The named nodes that do not have the last block of the copy that a node has adopted. */
export async function nodesBehindCopy(cluster: Cluster, names: readonly string[]): Promise<string[]> {
  const nodes = await getItems<QuorumNode>(cluster, ['quorumnodes', '-A']);
  const blocks = new Map(nodes.map(({ metadata, status }) => [metadata.name, status?.lastBlock?.number ?? -1]));
  const [copy] = nodes.flatMap(({ status }) => status?.adoption?.block ?? []);
  return names.filter((name) => copy === undefined || !(blocks.get(name)! >= copy));
}
