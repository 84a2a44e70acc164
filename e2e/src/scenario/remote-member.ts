import { createAuthority, type IssuedCertificate, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { until } from '@quorum-operator/common/test/programs/process.ts';
import { CONSORTIUM, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { OUTSIDE } from './outside.ts';

/** The member that runs elsewhere. */
const REMOTE = 'echo';
const ORGANIZATION = 'charlie';
const NODE = 'charlie-outside';
const NAMESPACE = organizationNamespace(ORGANIZATION);
/** Fields of this scenario alone: the example's are left as they are. */
const FIELD_MANAGER = 'remote-member';

/** A node that peers outside the cluster reach. */
export interface ExposedNode {
  readonly node: string;
  /** Its `status.externalEnode`, and what stands in it. */
  readonly enode: string;
  readonly host: string;
  readonly port: number;
}

/** Each in a document of its own: of a List kubectl expects whole objects. */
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

/**
 * An organization that runs elsewhere joins the example's network, and charlie gets a member exposed by a node port of the
 * machine with this address. Returns when that member serves.
 */
export async function join(cluster: Cluster, machine: string): Promise<ExposedNode> {
  const enode = `enode://${'e'.repeat(128)}@${OUTSIDE.member}:30303?discport=0`;
  const remote = { cidrs: [OUTSIDE.memberRange], enodes: [enode] };
  await apply(cluster, consortium([{ name: REMOTE, hosted: false, remote }]));
  await apply(cluster, node({ type: 'NodePort', address: machine }));
  const kubectl = async (...args: string[]) =>
    (await cluster.kubectl([...args, '-n', NAMESPACE], { timeoutMs: 270_000 })).stdout;
  await kubectl('wait', `quorumnode/${NODE}`, '--for=condition=Ready', '--timeout=240s');
  const path = (expression: string) => ['-o', `jsonpath=${expression}`];
  return {
    node: NODE,
    enode: await kubectl('get', 'quorumnode', NODE, ...path('{.status.externalEnode}')),
    host: machine,
    port: Number(await kubectl('get', 'service', `${NODE}-p2p-external`, ...path('{.spec.ports[0].nodePort}'))),
  };
}

/** Address of documentation (RFC 5737) that a load balancer gives; the machines of the cluster take what is sent to it. */
const BALANCER = '203.0.113.50';

/**
 * The node is exposed by a load balancer instead. The part of the cloud is played here: it writes the address that it gave into the Service's status,
 * and traffic for that address arrives at the machine. Returns when the node serves at it.
 */
export async function balance(cluster: Cluster): Promise<ExposedNode> {
  await apply(cluster, node({ type: 'LoadBalancer' }));
  const service = `${NODE}-p2p-external`;
  await become(cluster, 'service', service, '{.spec.type}', 'LoadBalancer');
  const status = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip: BALANCER }] } } });
  await cluster.kubectl([
    'patch',
    'service',
    service,
    '-n',
    NAMESPACE,
    '--subresource=status',
    '--type=merge',
    '-p',
    status,
  ]);
  return serving(cluster, BALANCER, 30303);
}

/** A port of the machine that a platform team leads to the node itself; the operator is told the address and makes nothing. */
export async function lead(cluster: Cluster, machine: string, port: number): Promise<ExposedNode> {
  await apply(cluster, node({ type: 'Address', address: `${machine}:${port}` }));
  await apply(cluster, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: OWN_WAY, namespace: NAMESPACE },
    spec: {
      type: 'NodePort',
      externalTrafficPolicy: 'Local',
      selector: { 'app.kubernetes.io/instance': NODE, 'quorum-operator.io/component': 'node' },
      ports: [{ port: 30303, nodePort: port }],
    },
  });
  return serving(cluster, machine, port);
}

const OWN_WAY = 'own-way-in';

async function serving(cluster: Cluster, host: string, port: number): Promise<ExposedNode> {
  const enode = await become(cluster, 'quorumnode', NODE, '{.status.externalEnode}', `@${host}:${port}?discport=0`);
  // The address is told to geth, which starts again with it.
  await become(cluster, 'quorumnode', NODE, '{.status.conditions[?(@.type=="Ready")].status}', 'True');
  return { node: NODE, enode, host, port };
}

async function become(cluster: Cluster, kind: string, name: string, path: string, end: string): Promise<string> {
  let text = '';
  const arrived = async () => {
    const answer = await cluster.kubectl(['get', kind, name, '-n', NAMESPACE, '-o', `jsonpath=${path}`]);
    text = answer.stdout;
    return text.endsWith(end);
  };
  await until(arrived, { timeoutMs: 240_000, everyMs: 1_000, what: `${kind} ${name} to have ${end} in ${path}` });
  return text;
}

/** The node is no longer to be reached from outside. Returns when the way in is closed. */
export async function hide(cluster: Cluster): Promise<void> {
  await apply(cluster, node({ type: 'None' }));
  await cluster.kubectl(['wait', `service/${NODE}-p2p-external`, '-n', NAMESPACE, '--for=delete', '--timeout=60s'], {
    timeoutMs: 90_000,
  });
}

/** A transaction manager of the example, and its name for everybody. */
const MANAGER = { name: 'alpha-tessera', namespace: organizationNamespace('alpha') } as const;
export const MANAGER_HOST = 'tm.alpha.example';
/** Port of the remote member's own one. */
export const REMOTE_MANAGER_PORT = 8443;

/** At once, so that the managers restart once for both. */
const applyBoth = (cluster: Cluster, organizations: object[], spec: object) => {
  const manager = { apiVersion: 'quorum-operator.io/v1alpha1', kind: 'TesseraNode', metadata: MANAGER, spec };
  return apply(cluster, consortium(organizations), manager);
};

/**
 * An organization that runs elsewhere joins with a transaction manager, and alpha's is exposed by a node port. All managers restart for that, one after the
 * other.
 * @returns the node port, and the certificate of the remote manager
 */
export async function joinWithManager(cluster: Cluster): Promise<{ port: number; certificate: IssuedCertificate }> {
  const now = new Date();
  const authority = await createAuthority({ commonName: REMOTE, now, days: 30 });
  const subject = { commonName: `${REMOTE}-tessera`, usages: ['server', 'client'] } as const;
  const certificate = await issueCertificate({ ...subject, authority, now, days: 30 });
  const remote = {
    cidrs: [OUTSIDE.memberRange],
    tesseraUrls: [`https://${OUTSIDE.member}:${REMOTE_MANAGER_PORT}/`],
    caBundle: authority.certificatePem,
  };
  await applyBoth(cluster, [{ name: REMOTE, hosted: false, remote }], {
    exposure: { type: 'NodePort', address: MANAGER_HOST },
  });
  const isKnown = async () => (await urlOfManager(cluster)).startsWith(`https://${MANAGER_HOST}:`);
  await until(isKnown, { timeoutMs: 120_000, everyMs: 1_000, what: `${MANAGER.name} to be known as ${MANAGER_HOST}` });
  return { port: Number(new URL(await urlOfManager(cluster)).port), certificate };
}

/** It is as it was before. Returns when the manager goes by its name within the cluster again; the restarts go on. */
export async function leaveWithManager(cluster: Cluster): Promise<void> {
  await applyBoth(cluster, [], {});
  const isBack = async () => !(await urlOfManager(cluster)).includes(MANAGER_HOST);
  await until(isBack, { timeoutMs: 120_000, everyMs: 1_000, what: `${MANAGER.name} to be hidden again` });
}

async function urlOfManager(cluster: Cluster): Promise<string> {
  const { name, namespace } = MANAGER;
  return (await cluster.kubectl(['get', 'tesseranode', name, '-n', namespace, '-o', 'jsonpath={.status.url}'])).stdout;
}

/** Takes both away again, with all that a node leaves behind for its return. */
export async function leave(cluster: Cluster): Promise<void> {
  const remove = (...what: string[]) =>
    cluster.kubectl(['delete', ...what, '-n', NAMESPACE, '--ignore-not-found', '--wait=true', '--timeout=120s'], {
      timeoutMs: 150_000,
    });
  await apply(cluster, consortium([]));
  await remove('service', OWN_WAY);
  await remove('quorumnode', NODE);
  await cluster.kubectl(['wait', `pod/${NODE}-0`, '-n', NAMESPACE, '--for=delete', '--timeout=240s'], {
    timeoutMs: 270_000,
  });
  await remove(`secret/${NODE}-nodekey`, `service/${NODE}-p2p`, `persistentvolumeclaim/data-${NODE}-0`);
}
