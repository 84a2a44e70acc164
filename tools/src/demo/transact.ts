import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { enrolUsers } from './enrolment.ts';
import { type Images, imageOf } from './install.ts';
import { type ClientJob, type JobResult, jsonLines, runJobs } from './jobs.ts';
import { CLIENT_NAMESPACE, gatewayUrl, organizationCa } from './network.ts';
import { type Issuer, USER_SCOPE } from './users.ts';

export interface Receipt {
  readonly user: string;
  readonly node: string;
  readonly from: string;
  readonly hash: string;
  readonly block: number;
  readonly nonce: number;
  /** When the client saw the receipt, as Unix time in milliseconds. */
  readonly minedAt: number;
}

export interface Sender {
  readonly user: string;
  /** Name of the QuorumNode whose gateway is used, or of an HsmSigner with its own pods. */
  readonly node: string;
  /** Name of the HsmSigner. Defaults to the organization's signer in the example. */
  readonly signer?: string;
  readonly count: number;
  /** Pause between transactions. If absent, each is sent once the previous one is mined. */
  readonly everyMs?: number;
  readonly timeoutSeconds?: number;
}

/**
 * Runs one concurrent Job per user, each with its own session, after enrolling new users. All transactions come from
 * the organization's single HSM account.
 */
export async function sendTransactions(
  cluster: Cluster,
  images: Images,
  issuer: Issuer,
  senders: readonly Sender[],
): Promise<Receipt[]> {
  const ca = await organizationCa(cluster, issuer.organization);
  const users = senders.map(({ user }) => user);
  const [{ node, signer }] = senders as [Sender];
  const passwords = await enrolUsers(cluster, images, issuer, node, users, signer);
  const image = imageOf(images, 'fixture-client');
  const jobs = await Promise.all(
    senders.map((sender) => clientJob(sender, issuer, ca, image, passwords.get(sender.user) as string)),
  );
  const timeoutSeconds = Math.max(120, ...senders.map(({ timeoutSeconds }) => timeoutSeconds ?? 0));
  const results = await runJobs(cluster, jobs, timeoutSeconds);
  return results.flatMap((result, index) => receipts(result, senders[index] as Sender));
}

async function clientJob(
  { user, node, count, everyMs }: Sender,
  issuer: Issuer,
  ca: string,
  image: string,
  password: string,
): Promise<ClientJob> {
  return {
    name: `send-${user}`,
    namespace: CLIENT_NAMESPACE,
    image,
    args: ['send'],
    env: {
      URL: gatewayUrl(issuer.organization, node),
      TOKEN_FILE: '/run/client/token',
      PASSWORD_FILE: '/run/client/password',
      NODE_EXTRA_CA_CERTS: '/run/client/ca.crt',
      COUNT: String(count),
      ...(everyMs === undefined ? {} : { EVERY_MS: String(everyMs) }),
    },
    files: { token: await issuer.token(user, USER_SCOPE), password, 'ca.crt': ca },
  };
}

function receipts({ succeeded, log }: JobResult, { user, node }: Sender): Receipt[] {
  const lines = jsonLines(log);
  if (!succeeded) throw new Error(`${user} could not transact through ${node}:\n${log}`);
  return lines
    .filter((line) => typeof line.hash === 'string')
    .map((line) => ({
      user,
      node,
      from: String(line.from),
      hash: String(line.hash),
      block: Number(line.block),
      nonce: Number(line.nonce),
      minedAt: Number(line.minedAt),
    }));
}
