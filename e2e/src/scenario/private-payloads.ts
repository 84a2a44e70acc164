import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { enrolUsers } from '@quorum-operator/tools/demo/enrolment.ts';
import { type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { type ClientJob, jsonLines, runJobs } from '@quorum-operator/tools/demo/jobs.ts';
import { CLIENT_NAMESPACE, gatewayUrl, organizationCa } from '@quorum-operator/tools/demo/network.ts';
import { type Issuer, USER_SCOPE } from '@quorum-operator/tools/demo/users.ts';

export interface SentPayload {
  readonly sent: string;
  readonly hash: string;
  /** Tessera's digest, which replaces the payload on the chain. */
  readonly digest: string;
}

export interface RefusedPayload {
  readonly refused: string;
  readonly reason: string;
  readonly message: string;
  readonly retryable: boolean;
}

interface PayloadClient {
  readonly cluster: Cluster;
  readonly images: Images;
  readonly issuer: Issuer;
  readonly user: string;
  /** QuorumNode whose gateway is used. */
  readonly node: string;
}

/** `session` is true if the user signs. */
async function clientJob(client: PayloadClient, env: Record<string, string>, session: boolean): Promise<ClientJob> {
  const { cluster, images, issuer, user, node } = client;
  const password = session ? (await enrolUsers(cluster, images, issuer, node, [user])).get(user) : undefined;
  return {
    name: `private-${user}-${node}`,
    namespace: CLIENT_NAMESPACE,
    image: imageOf(images, 'fixture-client'),
    args: ['private'],
    env: {
      URL: gatewayUrl(issuer.organization, node),
      TOKEN_FILE: '/run/client/token',
      NODE_EXTRA_CA_CERTS: '/run/client/ca.crt',
      TIMEOUT_MS: '90000',
      ...(password === undefined ? {} : { PASSWORD_FILE: '/run/client/password' }),
      ...env,
    },
    files: {
      token: await issuer.token(user, USER_SCOPE),
      'ca.crt': await organizationCa(cluster, issuer.organization),
      ...(password === undefined ? {} : { password }),
    },
  };
}

async function run(
  client: PayloadClient,
  env: Record<string, string>,
  session: boolean,
): Promise<Record<string, unknown>[]> {
  const [result] = await runJobs(client.cluster, [await clientJob(client, env, session)], 180);
  const lines = jsonLines(result?.log ?? '');
  if (result?.succeeded !== true || lines.at(-1)?.done !== true) {
    throw new Error(`${client.user} at ${client.node} could not: ${result?.log}`);
  }
  return lines.slice(0, -1);
}

export async function sendPayloads(
  client: PayloadClient,
  payloads: readonly string[],
  recipients: readonly string[],
): Promise<SentPayload[]> {
  const env = { PAYLOADS: payloads.join(), PRIVATE_FOR: recipients.join() };
  return (await run(client, env, true)) as unknown as SentPayload[];
}

export async function refusedPayload(
  client: PayloadClient,
  payload: string,
  recipients: readonly string[],
): Promise<RefusedPayload> {
  const env = { PAYLOADS: payload, PRIVATE_FOR: recipients.join(), EXPECT_REFUSAL: 'true' };
  return (await run(client, env, true))[0] as unknown as RefusedPayload;
}

/** A payload is an empty string if the node's Tessera is not a party. */
export async function readPayloads(client: PayloadClient, digests: readonly string[]): Promise<string[]> {
  const lines = await run(client, { DIGESTS: digests.join() }, false);
  return lines.map(({ payload, error }) => (typeof payload === 'string' ? payload : `error: ${error}`));
}
