import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField } from '../cluster/kubectl.ts';
import { applyManifests, type Images, imageOf, namespace } from './install.ts';
import { type ClientJob, jsonLines, runJobs } from './jobs.ts';
import { CLIENT_NAMESPACE, CONSORTIUM, gatewayUrl, organizationCa, organizationNamespace } from './network.ts';
import { createIssuer, createLoginKey, USER_SCOPE } from './users.ts';

export const UNAUTHORIZED_NAMESPACE = 'quorum-strangers';

export interface Refusal {
  readonly attempt: string;
  /** Whether it was refused in the expected way. */
  readonly refused: boolean;
  readonly response: string;
  /** Whether a connection opened although a NetworkPolicy forbids it. */
  readonly bypassedPolicy?: boolean;
}

function probeJob(name: string, job: Partial<ClientJob> & Pick<ClientJob, 'image' | 'env'>): ClientJob {
  return { name, namespace: CLIENT_NAMESPACE, args: ['probe'], ...job };
}

async function gatewayRefusals(
  cluster: Cluster,
  images: Images,
  organization: string,
  node: string,
): Promise<Refusal[]> {
  await applyManifests(cluster, [namespace(UNAUTHORIZED_NAMESPACE)]);
  const image = imageOf(images, 'fixture-client');
  const ca = await organizationCa(cluster, organization);
  const env = { URL: gatewayUrl(organization, node), NODE_EXTRA_CA_CERTS: '/run/client/ca.crt', TIMEOUT_MS: '15000' };
  const untrustedIssuer = await createIssuer(CONSORTIUM, organization, await createLoginKey());
  const foreignToken = await untrustedIssuer.token('mallory', USER_SCOPE);
  const results = await runJobs(cluster, [
    probeJob('probe-no-token', { image, env, files: { 'ca.crt': ca } }),
    probeJob('probe-foreign-token', {
      image,
      env: { ...env, TOKEN_FILE: '/run/client/token' },
      files: { 'ca.crt': ca, token: foreignToken },
    }),
    probeJob('probe-stranger', { image, env, files: { 'ca.crt': ca }, namespace: UNAUTHORIZED_NAMESPACE }),
  ]);
  const [noToken, foreign, unreachable] = results.map(({ log }) => jsonLines(log).at(-1) ?? { log });
  return [
    {
      attempt: `call to ${node} without a token`,
      refused: noToken?.status === 401 && JSON.stringify(noToken).includes('-32001'),
      response: JSON.stringify(noToken),
    },
    {
      attempt: `call to ${node} with a token signed by an unknown key`,
      refused: foreign?.status === 401 && JSON.stringify(foreign).includes('-32001'),
      response: JSON.stringify(foreign),
    },
    {
      attempt: `connection to ${node} from a pod that rpc.clients does not list`,
      refused: unreachable?.connected === false && unreachable.error === 'timeout',
      response: JSON.stringify(unreachable),
      bypassedPolicy: unreachable?.connected === true,
    },
  ];
}

/** Tries remote access that the API server must refuse even to a cluster administrator. */
async function apiRefusals(cluster: Cluster, organization: string, node: string): Promise<Refusal[]> {
  const ns = organizationNamespace(organization);
  const pod = `${node}-0`;
  const host = await getField(cluster, ['pod', pod, '-n', ns], '{.spec.nodeName}');
  const attempts: [string, string[]][] = [
    [`kubectl exec into ${pod}`, ['exec', '-n', ns, pod, '-c', 'geth', '--', 'id']],
    [`kubectl attach to ${pod}`, ['attach', '-n', ns, pod, '-c', 'geth']],
    [`kubectl port-forward to ${pod}`, ['port-forward', '-n', ns, pod, '18443:8443']],
    [
      `kubectl debug (ephemeral container) in ${pod}`,
      ['debug', '-n', ns, pod, '--image=busybox', '--profile=restricted'],
    ],
    [`exec through nodes/proxy`, ['get', '--raw', `/api/v1/nodes/${host}/proxy/pods`]],
  ];
  return Promise.all(
    attempts.map(async ([attempt, args]) => {
      const { code, stderr } = await cluster.kubectl(args, { allowFailure: true, timeoutMs: 20_000 });
      const refused = code !== 0 && /ValidatingAdmissionPolicy|denied request|break-glass/i.test(stderr);
      return { attempt, refused, response: stderr.trim().split('\n').at(-1) ?? '' };
    }),
  );
}

export async function tryUnauthorizedAccess(
  cluster: Cluster,
  images: Images,
  organization: string,
  node: string,
): Promise<Refusal[]> {
  const [api, gateway] = await Promise.all([
    apiRefusals(cluster, organization, node),
    gatewayRefusals(cluster, images, organization, node),
  ]);
  return [...gateway, ...api];
}
