import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField, kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyExample, CONSORTIUM, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { confirmDeletion } from './confirm-deletion.ts';
import { deleteNamespaces } from './lifecycle.ts';

export async function onlyExample(cluster: Cluster): Promise<Map<string, Issuer>> {
  await removeNetworks(cluster, CONSORTIUM);
  const issuers = await applyExample(cluster);
  await waitReady(cluster, consoleOutput(), 420);
  return issuers;
}

/** Also deletes keys and data. Each Consortium goes before its namespaces, so that no validator is voted out. */
export async function removeNetworks(cluster: Cluster, except?: string): Promise<void> {
  const consortiums = await names(cluster, 'consortiums', '{.items[*].metadata.name}');
  const held = await names(cluster, 'namespaces', '{.items[*].metadata.labels.quorum-operator\\.io/consortium}');
  for (const name of new Set([...consortiums, ...held].filter((other) => other !== except))) {
    await kubectlWithin(cluster, 120, ['delete', 'consortium', name, '--ignore-not-found', '--wait=true']);
    // The nodes still exist, and are deleted with their namespaces.
    const selector = `quorum-operator.io/consortium=${name}`;
    const { stdout } = await cluster.kubectl(['get', 'namespaces', '-l', selector, '-o', 'name']);
    for (const namespace of stdout.split('\n').filter(Boolean)) await confirmDeletion(cluster, namespace);
    await deleteNamespaces(cluster, name);
    // The scenarios name a release of the network chart like its Consortium.
    await cluster.kubectl(['delete', 'secrets', '-n', 'default', '-l', `owner=helm,name=${name}`]);
  }
}

async function names(cluster: Cluster, kind: string, path: string): Promise<string[]> {
  const stdout = await getField(cluster, [kind], path);
  return stdout.split(' ').filter((name) => name !== '');
}
