import { createCa, type IssuedCertificate, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { getField, kubectlWithin, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { CONSORTIUM, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { OUTSIDE } from './outside.ts';

/** Name of the organization outside the cluster. */
const REMOTE = 'echo';
const ORGANIZATION = 'charlie';
const NODE = 'charlie-outside';
const NAMESPACE = organizationNamespace(ORGANIZATION);
/** A separate field manager, so that the example's fields stay untouched. */
const FIELD_MANAGER = 'remote-member';

export interface ExposedNode {
  readonly node: string;
  /** The node's `status.externalEnode`. `host` and `port` are its parts. */
  readonly enode: string;
  readonly host: string;
  readonly port: number;
}

/** Applies separate YAML documents, because kubectl requires complete objects in a List. */
const apply = (cluster: Cluster, ...manifests: object[]) =>
  cluster.kubectl(['apply', '--server-side', `--field-manager=${FIELD_MANAGER}`, '-f', '-'], {
    input: manifests.map((manifest) => JSON.stringify(manifest)).join('\n---\n'),
  });

const node = (exposure: object) => ({
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'QuorumNode',
  metadata: { name: NODE, namespace: NAMESPACE },
  spec: {
    consortiumRef: { name: CONSORTIUM },
    organization: ORGANIZATION,
    environment: 'Development',
    role: 'Member',
    exposure,
    storage: { size: '1Gi' },
    deletionPolicy: 'Delete',
  },
});

const consortium = (organizations: object[]) => ({
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'Consortium',
  metadata: { name: CONSORTIUM },
  spec: { organizations },
});

/** Adds a remote organization to the example, and gives charlie a member with a NodePort. */
export async function join(cluster: Cluster, kubeNodeAddress: string): Promise<ExposedNode> {
  const enode = `enode://${'e'.repeat(128)}@${OUTSIDE.member}:30303?discport=0`;
  const remote = { cidrs: [OUTSIDE.memberRange], enodes: [enode] };
  await apply(cluster, consortium([{ name: REMOTE, hosted: false, remote }]));
  await apply(cluster, node({ type: 'NodePort', address: kubeNodeAddress }));
  const kubectl = async (...args: string[]) =>
    (await cluster.kubectl([...args, '-n', NAMESPACE], { timeoutMs: 270_000 })).stdout;
  await kubectl('wait', `quorumnode/${NODE}`, '--for=condition=Ready', '--timeout=240s');
  const path = (expression: string) => ['-o', `jsonpath=${expression}`];
  return {
    node: NODE,
    enode: await kubectl('get', 'quorumnode', NODE, ...path('{.status.externalEnode}')),
    host: kubeNodeAddress,
    port: Number(await kubectl('get', 'service', `${NODE}-p2p-external`, ...path('{.spec.ports[0].nodePort}'))),
  };
}

/** Documentation address (RFC 5737) for the simulated load balancer. The Kubernetes nodes accept traffic sent to it. */
const BALANCER = '203.0.113.50';

/** Simulates the cloud controller by writing the address into the Service's status. */
export async function exposeByLoadBalancer(cluster: Cluster): Promise<ExposedNode> {
  await apply(cluster, node({ type: 'LoadBalancer' }));
  const service = `${NODE}-p2p-external`;
  await waitForField(cluster, 'service', service, '{.spec.type}', 'LoadBalancer');
  await mergePatch(cluster, ['service', service, '-n', NAMESPACE, '--subresource=status'], {
    status: { loadBalancer: { ingress: [{ ip: BALANCER }] } },
  });
  return serving(cluster, BALANCER, 30303);
}

/** The operator creates no Service for exposure Address, so this creates one as a platform team would. */
export async function exposeByAddress(cluster: Cluster, kubeNodeAddress: string, port: number): Promise<ExposedNode> {
  await apply(cluster, node({ type: 'Address', address: `${kubeNodeAddress}:${port}` }));
  await apply(cluster, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: MANUAL_SERVICE, namespace: NAMESPACE },
    spec: {
      type: 'NodePort',
      externalTrafficPolicy: 'Local',
      selector: { 'app.kubernetes.io/instance': NODE, 'quorum-operator.io/component': 'node' },
      ports: [{ port: 30303, nodePort: port }],
    },
  });
  return serving(cluster, kubeNodeAddress, port);
}

const MANUAL_SERVICE = 'own-way-in';

async function serving(cluster: Cluster, host: string, port: number): Promise<ExposedNode> {
  const enode = await waitForField(
    cluster,
    'quorumnode',
    NODE,
    '{.status.externalEnode}',
    `@${host}:${port}?discport=0`,
  );
  // geth restarts to advertise the new address.
  await waitForField(cluster, 'quorumnode', NODE, '{.status.conditions[?(@.type=="Ready")].status}', 'True');
  return { node: NODE, enode, host, port };
}

async function waitForField(cluster: Cluster, kind: string, name: string, path: string, end: string): Promise<string> {
  let text = '';
  const arrived = async () => {
    text = await getField(cluster, [kind, name, '-n', NAMESPACE], path);
    return text.endsWith(end);
  };
  await poll(arrived, { timeoutMs: 240_000, everyMs: 1_000, what: `${kind} ${name} to have ${end} in ${path}` });
  return text;
}

export async function hide(cluster: Cluster): Promise<void> {
  await apply(cluster, node({ type: 'None' }));
  await kubectlWithin(cluster, 60, ['wait', `service/${NODE}-p2p-external`, '-n', NAMESPACE, '--for=delete']);
}

const TESSERA = { name: 'alpha-tessera', namespace: organizationNamespace('alpha') } as const;
export const TESSERA_HOST = 'tm.alpha.example';
export const REMOTE_TESSERA_PORT = 8443;

/** Applies both changes together, so that the Tesseras restart only once. */
const applyBoth = (cluster: Cluster, organizations: object[], spec: object) => {
  const tessera = { apiVersion: 'quorum-operator.io/v1alpha1', kind: 'TesseraNode', metadata: TESSERA, spec };
  return apply(cluster, consortium(organizations), tessera);
};

/**
 * Adds a remote organization with a Tessera, and exposes alpha's Tessera by NodePort. All Tesseras then restart, one at
 * a time. Returns the node port and the remote Tessera's certificate.
 */
export async function joinWithTessera(cluster: Cluster): Promise<{ port: number; certificate: IssuedCertificate }> {
  const now = new Date();
  const ca = await createCa({ commonName: REMOTE, now, days: 30 });
  const subject = { commonName: `${REMOTE}-tessera`, usages: ['server', 'client'] } as const;
  const certificate = await issueCertificate({ ...subject, ca, now, days: 30 });
  const remote = {
    cidrs: [OUTSIDE.memberRange],
    tesseraUrls: [`https://${OUTSIDE.member}:${REMOTE_TESSERA_PORT}/`],
    caBundle: ca.certificatePem,
  };
  await applyBoth(cluster, [{ name: REMOTE, hosted: false, remote }], {
    exposure: { type: 'NodePort', address: TESSERA_HOST },
  });
  const isKnown = async () => (await tesseraUrl(cluster)).startsWith(`https://${TESSERA_HOST}:`);
  await poll(isKnown, { timeoutMs: 120_000, everyMs: 1_000, what: `${TESSERA.name} to be known as ${TESSERA_HOST}` });
  return { port: Number(new URL(await tesseraUrl(cluster)).port), certificate };
}

/** Undoes `joinWithTessera`. Returns when the Tessera has its in-cluster URL again, while restarts may continue. */
export async function leaveWithTessera(cluster: Cluster): Promise<void> {
  await applyBoth(cluster, [], {});
  const isBack = async () => !(await tesseraUrl(cluster)).includes(TESSERA_HOST);
  await poll(isBack, { timeoutMs: 120_000, everyMs: 1_000, what: `${TESSERA.name} to be hidden again` });
}

async function tesseraUrl(cluster: Cluster): Promise<string> {
  const { name, namespace } = TESSERA;
  return getField(cluster, ['tesseranode', name, '-n', namespace], '{.status.url}');
}

export async function leave(cluster: Cluster): Promise<void> {
  const remove = (...objects: string[]) =>
    kubectlWithin(cluster, 120, ['delete', ...objects, '-n', NAMESPACE, '--ignore-not-found', '--wait=true']);
  await apply(cluster, consortium([]));
  await remove('service', MANUAL_SERVICE);
  await remove('quorumnode', NODE);
  await kubectlWithin(cluster, 240, ['wait', `pod/${NODE}-0`, '-n', NAMESPACE, '--for=delete']);
  await remove(`secret/${NODE}-nodekey`, `service/${NODE}-p2p`, `persistentvolumeclaim/data-${NODE}-0`);
}
