/** A local cluster with the restrictions of a managed platform, none of which the other scenarios' cluster has. */
import { spawn } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster, ClusterDns, ImageFile } from '@quorum-operator/common/test/programs/cluster.ts';
import type { TestRegistry } from '@quorum-operator/common/test/programs/registry.ts';
import type { Log } from '@quorum-operator/common/test/programs/tools.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { localStatus } from '@quorum-operator/tools/cluster/local/cluster.ts';
import { additionalNodes, registryHosts } from '@quorum-operator/tools/cluster/local/layout.ts';
import { ENVIRONMENT, inside, nodeInitPid } from '@quorum-operator/tools/cluster/local/namespaces.ts';
import { openCluster } from '@quorum-operator/tools/cluster/provider.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { CLIENT_NAMESPACE } from '@quorum-operator/tools/demo/network.ts';

export const DNS: ClusterDns = {
  domain: 'prod.corp.example',
  namespace: 'platform-dns',
  labels: { app: 'resolver' },
  port: 5353,
};
/** Label and NoSchedule taint of the two Kubernetes nodes that can reach the registry. Each is in its own zone. */
export const POOL = { key: 'example.com/pool', value: 'ledger' } as const;
export const REQUIRED_LABEL = 'example.com/cost-center';
export const PULL_SECRET = 'registry';
/** Namespaces of the platform and of applications. Their pods run on the first Kubernetes node and need no label. */
export const EXEMPT_NAMESPACES = ['kube-system', DNS.namespace, CLIENT_NAMESPACE];

/** `client` is the application's image, the only one that is preloaded. */
export async function openRestrictiveCluster(
  name: string,
  registry: TestRegistry,
  client: ImageFile,
  log: Log,
): Promise<Cluster> {
  const cluster = await openCluster({ name, prefer: 'local', nodes: 3, dns: DNS, images: [client], log });
  const status = await localStatus(name);
  if (status.kind !== 'running') throw new Error(`cluster ${name} is not running`);
  for (const node of additionalNodes(status.paths, 2)) {
    await cluster.kubectl(['label', 'node', node.node, `${POOL.key}=${POOL.value}`]);
    await cluster.kubectl(['taint', 'node', node.node, `${POOL.key}=${POOL.value}:NoSchedule`]);
    await trustRegistry(registryHosts(node), registry);
    // The cluster has no route to the host, so each Kubernetes node serves the registry's storage on its own loopback.
    // The process ends with the cluster's PID namespace.
    const [command, ...args] = [...inside(status.state.anchor, await nodeInitPid(node)), ...registry.command];
    spawn(command!, args, { stdio: 'ignore', env: ENVIRONMENT, detached: true }).unref();
  }
  await applyManifests(cluster, labelPolicy());
  // The API server takes up to a second to load a new policy.
  const dryRun = ['run', 'unlabelled', '-n', 'default', '--image', client.name, '--dry-run=server'];
  const isRefused = async (): Promise<boolean> =>
    (await cluster.kubectl(dryRun, { allowFailure: true })).stderr.includes(REQUIRED_LABEL);
  await until(isRefused, 'the label policy to be enforced');
  return cluster;
}

async function trustRegistry(hosts: string, { host, caFile }: TestRegistry): Promise<void> {
  await mkdir(join(hosts, host), { recursive: true });
  await writeFile(join(hosts, host, 'hosts.toml'), `[host."https://${host}"]\nca = ${JSON.stringify(caFile)}\n`);
}

export async function pullSecrets({ authFile }: TestRegistry, namespaces: readonly string[]): Promise<object[]> {
  const stringData = { '.dockerconfigjson': await readFile(authFile, 'utf8') };
  return namespaces.map((namespace) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: PULL_SECRET, namespace },
    type: 'kubernetes.io/dockerconfigjson',
    stringData,
  }));
}

/** The NetworkPolicy that Kyverno's stock policy add-networkpolicy generates in each new namespace. */
export function generatedDenyAll(namespace: string): object {
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'default-deny', namespace, labels: { 'app.kubernetes.io/managed-by': 'kyverno' } },
    spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'] },
  };
}

function labelPolicy(): object[] {
  const head = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: 'require-cost-center' } };
  const exempt = { key: 'kubernetes.io/metadata.name', operator: 'NotIn', values: EXEMPT_NAMESPACES };
  return [
    {
      ...head,
      kind: 'ValidatingAdmissionPolicy',
      spec: {
        matchConstraints: {
          namespaceSelector: { matchExpressions: [exempt] },
          resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
        },
        validations: [
          {
            expression: `has(object.metadata.labels) && "${REQUIRED_LABEL}" in object.metadata.labels`,
            message: `every pod needs the label ${REQUIRED_LABEL}`,
          },
        ],
      },
    },
    {
      ...head,
      kind: 'ValidatingAdmissionPolicyBinding',
      spec: { policyName: head.metadata.name, validationActions: ['Deny'] },
    },
  ];
}
