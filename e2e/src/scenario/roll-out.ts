import { setTimeout as sleep } from 'node:timers/promises';
import { consensusDefaults } from '@quorum-operator/common/api/consortium.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getItems } from '@quorum-operator/tools/cluster/kubectl.ts';
import { enrolUsers } from '@quorum-operator/tools/demo/enrolment.ts';
import type { Images } from '@quorum-operator/tools/demo/install.ts';
import { CONSORTIUM, ORGANIZATIONS, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { type Receipt, sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { Wallet } from 'ethers';
import { callGeth, callGethBatch } from './geth-rpc.ts';

interface PodState {
  readonly uid: string;
  readonly ready: boolean;
}

export interface Node {
  metadata: { name: string; namespace: string };
  spec: { role: string };
  status?: {
    rollout?: { phase: string; message: string };
    lastStop?: { graceful: boolean; message: string; headVerified?: boolean };
    conditions?: { type: string; status: string; reason: string; message: string }[];
  };
}

export async function quorumNodes(cluster: Cluster): Promise<Node[]> {
  const items = await getItems<Node>(cluster, ['quorumnodes', '-A']);
  return items.filter(({ metadata }) => metadata.namespace.startsWith(`${CONSORTIUM}-`));
}

/** Keyed by organization. */
export async function validatorPods(cluster: Cluster): Promise<Map<string, PodState>> {
  const selector = 'quorum-operator.io/role=validator';
  const items = await getItems<{
    metadata: { uid: string; namespace: string; deletionTimestamp?: string };
    status: { conditions?: { type: string; status: string }[] };
  }>(cluster, ['pods', '-A', '-l', selector]);
  return new Map(
    items.map(({ metadata, status }) => [
      metadata.namespace.slice(CONSORTIUM.length + 1),
      {
        uid: metadata.uid,
        ready:
          metadata.deletionTimestamp === undefined &&
          status.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') === true,
      },
    ]),
  );
}

export interface Watched {
  /** Largest number of validators that were not Ready at the same time. */
  readonly mostDown: number;
  /** Organizations in the order in which their validator's pod was replaced. */
  readonly order: string[];
}

/** Throws unless all validators' pods are replaced and Ready in time. `onReplaced` gets the count so far. */
export async function watchReplacement(
  cluster: Cluster,
  seconds: number,
  onReplaced: (replaced: number) => Promise<void> = async () => {},
): Promise<Watched> {
  const before = await validatorPods(cluster);
  const order: string[] = [];
  let mostDown = 0;
  const deadline = performance.now() + seconds * 1000;
  while (performance.now() < deadline) {
    const now = await validatorPods(cluster);
    mostDown = Math.max(mostDown, ORGANIZATIONS.filter((one) => !now.get(one)?.ready).length);
    for (const [organization, { uid }] of now) {
      if (uid === before.get(organization)?.uid || order.includes(organization)) continue;
      order.push(organization);
      await onReplaced(order.length);
    }
    if (order.length === before.size && [...now.values()].every(({ ready }) => ready)) return { mostDown, order };
    await sleep(500); // Pod states last for seconds, so this interval misses none.
  }
  throw new Error(`within ${seconds} s only ${order.join(', ')} were replaced`);
}

/**
 * Sends at least one transaction per second from one account, from before `action` starts until after it ends. Two
 * users send overlapping batches, because each client Job sends a fixed number.
 */
export async function sendWhile<T>(
  cluster: Cluster,
  images: Images,
  issuer: Issuer,
  action: () => Promise<T>,
): Promise<{ result: T; sent: number; receipts: Receipt[] }> {
  const node = `${issuer.organization}-member`;
  // Enrolments at one signer share a Job name, so the second sender's would delete the first's on a slow host.
  await enrolUsers(cluster, images, issuer, node, ['rolling-a', 'rolling-b']);
  const receipts: Receipt[] = [];
  let [sent, over] = [0, false];
  const keepSending = async (user: string) => {
    while (!over) {
      sent += BATCH;
      const sender = { user, node, count: BATCH, everyMs: 1_000, timeoutSeconds: 420 };
      receipts.push(...(await sendTransactions(cluster, images, issuer, [sender])));
    }
  };
  const first = keepSending('rolling-a');
  // Avoids an unhandled rejection if `action` fails. Both are awaited below.
  first.catch(() => {});
  await sleep((BATCH / 2) * 1_000);
  const second = keepSending('rolling-b');
  second.catch(() => {});
  await sleep(5_000); // Let the load start. No observable event marks that.
  try {
    const result = await action();
    over = true;
    await Promise.all([first, second]);
    return { result, sent, receipts };
  } finally {
    over = true;
    await Promise.allSettled([first, second]);
  }
}

/** Transactions per client Job. */
const BATCH = 30;

/** A harmless change that restarts all validators. */
export async function setVerbosity(cluster: Cluster, verbosity: number): Promise<void> {
  const patch = JSON.stringify({ spec: { logging: { verbosity } } });
  for (const organization of ORGANIZATIONS) {
    const namespace = organizationNamespace(organization);
    await cluster.kubectl([
      'patch',
      'quorumnode',
      `${organization}-validator`,
      '-n',
      namespace,
      '--type=merge',
      '-p',
      patch,
    ]);
  }
}

export async function head(cluster: Cluster, organization: string): Promise<number> {
  const pod = `${organization}-member-0`;
  return Number(await callGeth<string>(cluster, organizationNamespace(organization), pod, 'eth_blockNumber'));
}

/**
 * Sends transactions that each use a block's gas to the organization's validator. Later ones wait behind them, except at
 * another validator that received them over RPC: geth mines its local transactions first.
 */
export async function fillBlocks(cluster: Cluster, organization: string, blocks: number): Promise<void> {
  const node = [cluster, organizationNamespace(organization), `${organization}-validator-0`] as const;
  const chainId = await callGeth<string>(...node, 'eth_chainId');
  const { gasLimit } = await callGeth<{ gasLimit: string }>(...node, 'eth_getBlockByNumber', ['latest', false]);
  const wallet = Wallet.createRandom();
  const send = async (_: unknown, nonce: number) => ({
    method: 'eth_sendRawTransaction',
    params: [await wallet.signTransaction({ type: 0, chainId, nonce, gasLimit, gasPrice: 0, data: '0xfe' })],
  });
  await callGethBatch(...node, await Promise.all(Array.from({ length: blocks }, send)));
}

/**
 * The longest time between blocks that a rollout may cause, in seconds: three block periods plus one request timeout,
 * which equals two consecutive timeouts (3 s and 6 s). One second is added because block timestamps are whole seconds.
 */
export const LONGEST_GAP = 3 * consensusDefaults.blockPeriodSeconds + consensusDefaults.requestTimeoutSeconds + 1;

/** In seconds. */
export async function longestGapBetween(
  cluster: Cluster,
  organization: string,
  from: number,
  to: number,
): Promise<number> {
  const node = [cluster, organizationNamespace(organization), `${organization}-member-0`] as const;
  const times: number[] = [];
  for (let first = from; first <= to; first += 100) {
    const calls = Array.from({ length: Math.min(100, to - first + 1) }, (_, offset) => ({
      method: 'eth_getBlockByNumber',
      params: [hex(first + offset), false],
    }));
    const blocks = await callGethBatch<{ timestamp: string }>(...node, calls);
    times.push(...blocks.map(({ timestamp }) => Number(timestamp)));
  }
  return Math.max(...times.slice(1).map((time, index) => time - times[index]!));
}

/** Requests an eviction, as a drain does. Returns false if the PodDisruptionBudget refuses. */
export async function evict(cluster: Cluster, namespace: string, pod: string): Promise<boolean> {
  const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: pod, namespace } };
  try {
    await cluster.kubectl(['create', '--raw', `/api/v1/namespaces/${namespace}/pods/${pod}/eviction`, '-f', '-'], {
      input: JSON.stringify(body),
    });
    return true;
  } catch (error) {
    if (/disruption budget|TooManyRequests|429/.test(String(error))) return false;
    throw error;
  }
}
