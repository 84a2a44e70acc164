import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { askGeth } from './consensus.ts';

/** A Consortium with one hosted organization, in namespace `<name>-<organization>`. */
export interface SmallNetwork {
  readonly name: string;
  readonly organization: string;
}

export const namespaceOf = ({ name, organization }: SmallNetwork) => `${name}-${organization}`;

/** A validator without a signer or Tessera. */
export const validator = (of: SmallNetwork, node: string, spec: object = {}) => ({
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'QuorumNode',
  metadata: { name: node, namespace: namespaceOf(of) },
  spec: {
    consortiumRef: { name: of.name },
    organization: of.organization,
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
export async function makeNamespace(cluster: Cluster, of: SmallNetwork): Promise<void> {
  const labels = { 'quorum-operator.io/consortium': of.name, 'quorum-operator.io/organization': of.organization };
  await applyManifests(cluster, [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespaceOf(of), labels } }]);
}

/** Stores a node key in the Secret from which the operator reads it. */
export async function bringKey(cluster: Cluster, of: SmallNetwork, node: string, nodekey: string): Promise<void> {
  const metadata = { name: `${node}-nodekey`, namespace: namespaceOf(of) };
  await applyManifests(cluster, [{ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { nodekey } }]);
}

export async function becomeReady(cluster: Cluster, of: SmallNetwork, nodes: readonly string[]): Promise<void> {
  const names = nodes.map((node) => `quorumnode/${node}`);
  const wait = ['wait', ...names, '-n', namespaceOf(of), '--for=condition=Ready', '--timeout=300s'];
  const { code, stderr } = await cluster.kubectl(wait, { timeoutMs: 330_000, allowFailure: true });
  if (code === 0) return;
  const path = '{range .items[*]}{.metadata.name}: {.status.conditions}{"\\n"}{end}';
  const { stdout } = await cluster.kubectl(['get', 'quorumnodes', '-n', namespaceOf(of), '-o', `jsonpath=${path}`]);
  throw new Error(`${stderr}\n${stdout}`);
}

/** Calls a node's geth directly. */
export const ask = <T>(cluster: Cluster, of: SmallNetwork, node: string, method: string, params: unknown[] = []) =>
  askGeth<T>(cluster, namespaceOf(of), `${node}-0`, method, params);

export async function blockNumber(cluster: Cluster, of: SmallNetwork, node: string): Promise<number> {
  return Number(await ask<string>(cluster, of, node, 'eth_blockNumber'));
}
