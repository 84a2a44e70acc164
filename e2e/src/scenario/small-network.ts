import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { callGeth } from './geth-rpc.ts';

/** A Consortium with one hosted organization, in namespace `<name>-<organization>`. */
export interface SmallNetwork {
  readonly name: string;
  readonly organization: string;
}

export const namespaceOf = ({ name, organization }: SmallNetwork) => `${name}-${organization}`;

export const validator = (network: SmallNetwork, node: string, spec: object = {}) => ({
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'QuorumNode',
  metadata: { name: node, namespace: namespaceOf(network) },
  spec: {
    consortiumRef: { name: network.name },
    organization: network.organization,
    environment: 'Development',
    role: 'Validator',
    storage: { size: '1Gi' },
    ...spec,
  },
});

export const consortium = ({ name }: SmallNetwork, spec: object) => ({
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'Consortium',
  metadata: { name },
  spec: { environment: 'Development', ...spec },
});

/** Creates the organization's namespace ahead of the operator, as a user does who must put Secrets into it first. */
export async function createNamespace(cluster: Cluster, network: SmallNetwork): Promise<void> {
  const labels = {
    'quorum-operator.io/consortium': network.name,
    'quorum-operator.io/organization': network.organization,
  };
  await applyManifests(cluster, [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespaceOf(network), labels } },
  ]);
}

export async function importNodeKey(
  cluster: Cluster,
  network: SmallNetwork,
  node: string,
  nodekey: string,
): Promise<void> {
  const metadata = { name: `${node}-nodekey`, namespace: namespaceOf(network) };
  await applyManifests(cluster, [{ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { nodekey } }]);
}

export async function waitForNodesReady(
  cluster: Cluster,
  network: SmallNetwork,
  nodes: readonly string[],
): Promise<void> {
  const names = nodes.map((node) => `quorumnode/${node}`);
  const wait = ['wait', ...names, '-n', namespaceOf(network), '--for=condition=Ready', '--timeout=300s'];
  const { code, stderr } = await cluster.kubectl(wait, { timeoutMs: 330_000, allowFailure: true });
  if (code === 0) return;
  const path = '{range .items[*]}{.metadata.name}: {.status.conditions}{"\\n"}{end}';
  const stdout = await getField(cluster, ['quorumnodes', '-n', namespaceOf(network)], path);
  throw new Error(`${stderr}\n${stdout}`);
}

export const callNode = <T>(
  cluster: Cluster,
  network: SmallNetwork,
  node: string,
  method: string,
  params: unknown[] = [],
) => callGeth<T>(cluster, namespaceOf(network), `${node}-0`, method, params);

export async function blockNumber(cluster: Cluster, network: SmallNetwork, node: string): Promise<number> {
  return Number(await callNode<string>(cluster, network, node, 'eth_blockNumber'));
}
