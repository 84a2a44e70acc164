import { randomBytes } from 'node:crypto';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { organizationCa, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { DATABASE_NAMESPACE, serverFiles, serverPod } from './payload-database.ts';

const NAME = 'payloads';
/** The label that CloudNativePG puts on each pod of a Cluster. */
const CLUSTER_LABELS = { 'cnpg.io/cluster': NAME };
/** CloudNativePG's default database name and owner. */
const OWNER = 'app';

/** `spec.database.clusterRef` for a TesseraNode that uses this database. */
export const CLUSTER_REF = { name: NAME } as const;

/**
 * Starts a Postgres in an organization's namespace, on the given Kubernetes node, that imitates a CloudNativePG
 * Cluster: the pod label, the read-write Service, and the CA and password Secrets. CloudNativePG is not needed.
 */
export async function startClusterStandIn(cluster: Cluster, organization: string, kubeNode: string): Promise<void> {
  const namespace = organizationNamespace(organization);
  const password = randomBytes(16).toString('hex');
  const clients = await organizationCa(cluster, organization);
  const { ca, files } = await serverFiles(`${NAME}-rw.${namespace}.svc`, { clients, password });
  const object = (apiVersion: string, kind: string, name: string, content: object) => ({
    apiVersion,
    kind,
    metadata: { name, namespace },
    ...content,
  });
  // Admission requires the client label on pods that the operator does not create.
  const labels = { ...CLUSTER_LABELS, 'quorum-operator.io/client': 'true' };
  const tesseraPods = [{ podSelector: { matchLabels: { 'quorum-operator.io/component': 'tessera' } } }];
  await applyManifests(cluster, [
    object('v1', 'Secret', NAME, { stringData: files }),
    object('v1', 'Secret', `${NAME}-ca`, { stringData: { 'ca.crt': ca } }),
    object('v1', 'Secret', `${NAME}-app`, { stringData: { username: OWNER, password } }),
    object('v1', 'Service', `${NAME}-rw`, { spec: { selector: CLUSTER_LABELS, ports: [{ port: 5432 }] } }),
    object('networking.k8s.io/v1', 'NetworkPolicy', NAME, {
      spec: {
        podSelector: { matchLabels: CLUSTER_LABELS },
        policyTypes: ['Ingress', 'Egress'],
        ingress: [{ from: tesseraPods, ports: [{ port: 5432 }] }],
      },
    }),
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: `${NAME}-1`, namespace, labels },
      spec: {
        ...serverPod(await imageOfServer(cluster), OWNER),
        nodeSelector: { 'kubernetes.io/hostname': kubeNode },
      },
    },
  ]);
  await cluster.kubectl(['wait', `pod/${NAME}-1`, '-n', namespace, '--for=condition=Ready', '--timeout=120s']);
}

async function imageOfServer(cluster: Cluster): Promise<string> {
  const path = '{.items[0].spec.template.spec.containers[0].image}';
  return getField(cluster, ['deployments', '-n', DATABASE_NAMESPACE], path);
}

export async function removeClusterStandIn(cluster: Cluster, organization: string): Promise<void> {
  const objects = [
    `pod/${NAME}-1`,
    `service/${NAME}-rw`,
    `networkpolicy/${NAME}`,
    ...[NAME, `${NAME}-ca`, `${NAME}-app`].map((name) => `secret/${name}`),
  ];
  const flags = ['-n', organizationNamespace(organization), '--ignore-not-found', '--timeout=120s'];
  await cluster.kubectl(['delete', ...objects, ...flags]);
}
