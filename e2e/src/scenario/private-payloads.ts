import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { enrolUsers } from '@quorum-operator/tools/demo/enrolment.ts';
import { type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { type ClientJob, jsonLines, runJobs } from '@quorum-operator/tools/demo/jobs.ts';
import { CLIENT_NAMESPACE, doorUrl, organizationCa } from '@quorum-operator/tools/demo/network.ts';
import { type Issuer, USER_SCOPE } from '@quorum-operator/tools/demo/users.ts';

export interface SentPayload {
  readonly sent: string;
  readonly hash: string;
  /** What stands for the payload on the chain. */
  readonly digest: string;
}

export interface RefusedPayload {
  readonly refused: string;
  readonly reason: string;
  readonly message: string;
  readonly retryable: boolean;
}

interface Who {
  readonly cluster: Cluster;
  readonly images: Images;
  readonly issuer: Issuer;
  readonly user: string;
  /** QuorumNode whose door is used. */
  readonly node: string;
}

/** A user's Job with ethers. @param session the user signs, so a session is opened first */
async function clientJob(who: Who, env: Record<string, string>, session: boolean): Promise<ClientJob> {
  const { cluster, images, issuer, user, node } = who;
  const password = session ? (await enrolUsers(cluster, images, issuer, node, [user])).get(user) : undefined;
  return {
    name: `private-${user}-${node}`,
    namespace: CLIENT_NAMESPACE,
    image: imageOf(images, 'fixture-client'),
    args: ['private'],
    env: {
      URL: doorUrl(issuer.organization, node),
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

async function run(who: Who, env: Record<string, string>, session: boolean): Promise<Record<string, unknown>[]> {
  const [result] = await runJobs(who.cluster, [await clientJob(who, env, session)], 180);
  const lines = jsonLines(result?.log ?? '');
  if (result?.succeeded !== true || lines.at(-1)?.done !== true) {
    throw new Error(`${who.user} at ${who.node} could not: ${result?.log}`);
  }
  return lines.slice(0, -1);
}

/** Private transactions from the organization's account, signed in its HSM, and what is on the chain for them. */
export async function sendPayloads(
  who: Who,
  payloads: readonly string[],
  recipients: readonly string[],
): Promise<SentPayload[]> {
  const env = { PAYLOADS: payloads.join(), PRIVATE_FOR: recipients.join() };
  return (await run(who, env, true)) as unknown as SentPayload[];
}

/** What the door answers to a payload that cannot be given out. */
export async function refusedPayload(
  who: Who,
  payload: string,
  recipients: readonly string[],
): Promise<RefusedPayload> {
  const env = { PAYLOADS: payload, PRIVATE_FOR: recipients.join(), EXPECT_REFUSAL: 'true' };
  return (await run(who, env, true))[0] as unknown as RefusedPayload;
}

/** Payloads as the node's transaction manager gives them; an empty text where it is no party. */
export async function readPayloads(who: Who, digests: readonly string[]): Promise<string[]> {
  const lines = await run(who, { DIGESTS: digests.join() }, false);
  return lines.map(({ payload, error }) => (typeof payload === 'string' ? payload : `error: ${error}`));
}
