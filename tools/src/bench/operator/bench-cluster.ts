import type { consortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import type { quorumNodeSpec } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { GROUP, labels, objectNames } from '@quorum-operator/common/base/names.ts';
import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import { connect, type KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, NAMESPACES } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { type ApiServer, startApiServer } from '@quorum-operator/common/test/api-server/api-server.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import type { z } from 'zod';
import { AuditTail } from './audit-tail.ts';

/**
 * Large fleets are split into many consortiums. An organization has dozens of nodes, not hundreds, and each node's peer
 * list holds its whole consortium.
 */
const ORGANIZATIONS = ['alpha', 'bravo'] as const;
const NODES_PER_ORGANIZATION = 25;
export const NODES_PER_CONSORTIUM = ORGANIZATIONS.length * NODES_PER_ORGANIZATION;

export const OPERATOR_NAMESPACE = 'quorum-operator';

export interface NodeName {
  readonly consortium: string;
  readonly organization: string;
  readonly namespace: string;
  readonly name: string;
}

/** A bare API server with the CRDs installed, and the names of the nodes that a benchmark creates there. */
export interface BenchCluster {
  readonly server: ApiServer;
  readonly client: KubeClient;
  readonly audit: AuditTail;
  readonly nodes: readonly NodeName[];
  stop(): Promise<void>;
}

export async function startBenchCluster(nodes: number): Promise<BenchCluster> {
  const server = await startApiServer({ name: 'bench', auditReads: false });
  try {
    const api = new ApiClient(server.kubeconfig);
    await installCrds(api);
    api.close();
    const client = connect({ kubeconfig: server.kubeconfig });
    await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: OPERATOR_NAMESPACE } });
    const names = nodeNames(nodes);
    const stop = async () => {
      await client.close();
      await server.stop();
    };
    return { server, client, audit: new AuditTail(server.auditLog), nodes: names, stop };
  } catch (error) {
    await server.stop();
    throw error;
  }
}

function nodeNames(count: number): NodeName[] {
  return Array.from({ length: count }, (_, index) => {
    const consortium = `bench${Math.floor(index / NODES_PER_CONSORTIUM)}`;
    const organization = ORGANIZATIONS[index % ORGANIZATIONS.length]!;
    return {
      consortium,
      organization,
      namespace: `${consortium}-${organization}`,
      name: `node-${String(index).padStart(4, '0')}`,
    };
  });
}

/** Creates only the namespaces, for the baseline, which does not reconcile Consortiums. */
export async function createNamespaces({ client, nodes }: BenchCluster): Promise<void> {
  for (const { namespace: name, consortium, organization } of oneOfEachNamespace(nodes)) {
    const namespaceLabels = { [labels.consortium]: consortium, [labels.organization]: organization };
    await client.create(NAMESPACES, {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name, labels: namespaceLabels },
    });
  }
}

/** Creates the Consortiums, and waits for the operator to prepare their namespaces, CAs and genesis. */
export async function createConsortiums({ client, nodes }: BenchCluster): Promise<void> {
  const names = [...new Set(nodes.map(({ consortium }) => consortium))];
  for (const name of names) await client.create(CONSORTIUMS, consortium(name));
  const isPrepared = async ({ namespace, consortium }: NodeName) =>
    (await client.get(CONFIGMAPS, { namespace, name: objectNames.members(consortium) })) !== undefined;
  for (const node of oneOfEachNamespace(nodes)) {
    await poll(() => isPrepared(node), {
      timeoutMs: 120_000,
      everyMs: 250,
      what: `namespace ${node.namespace} to be prepared`,
    });
  }
}

function oneOfEachNamespace(nodes: readonly NodeName[]): NodeName[] {
  return [...new Map(nodes.map((node) => [node.namespace, node])).values()];
}

function consortium(name: string): KubeObject & { spec: z.input<typeof consortiumSpec> } {
  return {
    apiVersion: `${GROUP}/v1alpha1`,
    kind: 'Consortium',
    metadata: { name },
    spec: {
      environment: 'Development',
      chainId: 83210,
      genesis: { create: {} },
      validators: ORGANIZATIONS.map((organization) => ({ organization, node: `${organization}-validator` })),
      organizations: ORGANIZATIONS.map((organization) => ({ name: organization })),
    },
  };
}

export async function createNodes({ client, nodes }: BenchCluster): Promise<void> {
  await inParallel(nodes.length, 16, (index) => client.create(QUORUMNODES, quorumNode(nodes[index]!)));
}

export function quorumNode({
  name,
  namespace,
  consortium: reference,
  organization,
}: NodeName): KubeObject & { spec: z.input<typeof quorumNodeSpec> } {
  return {
    apiVersion: `${GROUP}/v1alpha1`,
    kind: 'QuorumNode',
    metadata: { name, namespace },
    spec: { consortiumRef: { name: reference }, organization, environment: 'Development', role: 'Member' },
  };
}
