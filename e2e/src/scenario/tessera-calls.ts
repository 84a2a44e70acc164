import { setTimeout as sleep } from 'node:timers/promises';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { getField, getJson } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { type ClientJob, jobManifests, jsonLines, removeJobs } from '@quorum-operator/tools/demo/jobs.ts';
import { CONSORTIUM, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import type { HandshakeCase } from '../../fixtures/client/handshakes.ts';
import { BREAK_GLASS, declareEmergency, endEmergency } from './break-glass.ts';

/** kube-proxy writes its rules once a second. */
const KUBE_PROXY_MS = 2_000;

/** The pod whose labels a test pod imitates, so that NetworkPolicies admit it and only its certificate is tested. */
export interface Caller {
  readonly instance: string;
  readonly component: 'node' | 'tessera';
  readonly organization: string;
}

export function handshakeJob(
  images: Images,
  { instance, component, organization }: Caller,
  cases: readonly HandshakeCase[],
  files: Readonly<Record<string, string>>,
): ClientJob {
  return {
    name: `handshakes-${component}`,
    namespace: organizationNamespace(organization),
    image: imageOf(images, 'fixture-client'),
    args: ['handshakes'],
    env: { CASES: JSON.stringify(cases), DELAY_MS: '3000' },
    files: { ...files },
    labels: {
      [labels.instance]: instance,
      [labels.component]: component,
      [labels.organization]: organization,
      [labels.consortium]: CONSORTIUM,
    },
    ready: false,
  };
}

export async function tesseraClientSecret(cluster: Cluster, node: string, namespace: string): Promise<string> {
  const path = '{.spec.volumes[?(@.name=="ptm-tls")].secret.secretName}';
  return getField(cluster, ['pod', `${node}-0`, '-n', namespace], path);
}

export async function secretTexts(cluster: Cluster, name: string, namespace: string): Promise<(key: string) => string> {
  const { data } = await getJson<{ data: Record<string, string> }>(cluster, ['secret', name, '-n', namespace]);
  return (key) => Buffer.from(data[key] ?? '', 'base64').toString('utf8');
}

/** Calls Q2T `/upcheck` as a node twice per second, each on a new connection. Returns each status or error. */
export async function upchecksDuring(
  cluster: Cluster,
  images: Images,
  { node, organization, url }: { readonly node: string; readonly organization: string; readonly url: string },
  action: () => Promise<void>,
): Promise<(number | string)[]> {
  const namespace = organizationNamespace(organization);
  const own = await secretTexts(cluster, await tesseraClientSecret(cluster, node, namespace), namespace);
  const files = { 'own.crt': own('tls.crt'), 'own.key': own('tls.key'), 'authorities.crt': own('ca.crt') };
  const caller: Caller = { instance: node, component: 'node', organization };
  const calls = handshakeJob(images, caller, [{ name: 'upcheck', url, certificate: 'own' }], files);
  const job: ClientJob = { ...calls, name: 'upchecks', env: { ...calls.env, EVERY_MS: '500' } };
  const results = async () => {
    const args = ['logs', `job/${job.name}`, '-n', job.namespace];
    const { stdout } = await cluster.kubectl(args, { allowFailure: true });
    return jsonLines(stdout).map(({ status, error }) => (status ?? error) as number | string);
  };
  await removeJobs(cluster, [job]);
  const emergency = await declareEmergency(cluster, 'calls from a pod with borrowed labels');
  try {
    await applyManifests(cluster, jobManifests(job), BREAK_GLASS);
    for (const until = Date.now() + 60_000; !(await results()).includes(200); await sleep(1_000))
      if (Date.now() > until) throw new Error(`${url} does not answer: ${(await results()).join(', ')}`);
    await action();
    return await results();
  } finally {
    await removeJobs(cluster, [job]);
    await endEmergency(cluster, emergency);
    await onlyOwnPods(cluster, node, job.namespace);
  }
}

/** Waits until the Service routes only to the node's pod. A pod that imitates its labels is also an endpoint. */
async function onlyOwnPods(cluster: Cluster, node: string, namespace: string): Promise<void> {
  const slices = ['get', 'endpointslices', '-n', namespace, '-l', `kubernetes.io/service-name=${node}`, '-o'];
  const names = async () =>
    (await cluster.kubectl([...slices, 'jsonpath={.items[*].endpoints[*].targetRef.name}'])).stdout;
  await poll(async () => (await names()) === `${node}-0`, {
    timeoutMs: 60_000,
    everyMs: 500,
    what: `Service ${node} without the pod that had its labels`,
  });
  await sleep(KUBE_PROXY_MS);
}
