import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import type { Images } from '@quorum-operator/tools/demo/install.ts';
import { CLIENT_NAMESPACE, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { callGeth } from './geth-rpc.ts';
import { getPod, isReplaced, killPod } from './kill-pod.ts';
import { longestGapBetween } from './roll-out.ts';

export interface KillResult {
  readonly sent: number;
  readonly mined: number;
  /** Blocks mined between a kill and the pod's return. */
  readonly blocksWhileDown: number;
  /** Whether the pod returned after every kill. */
  readonly podCameBack: boolean;
  /** Seconds from the last kill until the pod was Ready again. */
  readonly seconds: number;
  /** Longest time between two blocks since the last kill, in seconds. */
  readonly gap: number;
}

/** A pod may return within one round timeout, during which no block is mined. The kill is then repeated. */
const MAX_KILLS = 4;

async function loadRuns(cluster: Cluster): Promise<boolean> {
  const pods = ['get', 'pods', '-n', CLIENT_NAMESPACE, '-l', 'job-name=send-steady', '-o'];
  return (await cluster.kubectl([...pods, 'jsonpath={.items[*].status.phase}'])).stdout.includes('Running');
}

/** Uses SIGKILL while a user sends one transaction per second. Local clusters only. */
export async function killValidatorUnderLoad(
  cluster: Cluster,
  images: Images,
  issuer: Issuer,
  organization: string,
): Promise<KillResult> {
  const namespace = organizationNamespace(organization);
  const name = `${organization}-validator-0`;
  const blockNumber = async () =>
    Number(await callGeth<string>(cluster, 'demo-alpha', 'alpha-validator-0', 'eth_blockNumber'));
  const count = 60;
  const load = sendTransactions(cluster, images, issuer, [
    { user: 'steady', node: 'alpha-member', count, everyMs: 1000, timeoutSeconds: 300 },
  ]);
  // The load's pod starts only after its user is enrolled.
  await poll(() => loadRuns(cluster), { timeoutMs: 120_000, what: 'the load' });
  await sleep(5_000); // No observable event marks the middle of the load.
  let podCameBack = true;
  let blocksWhileDown = 0;
  let last = 0;
  let seconds = 0;
  for (let kills = 0; podCameBack && blocksWhileDown === 0 && kills < MAX_KILLS; kills++) {
    const before = await getPod(cluster, namespace, name);
    await killPod(cluster, namespace, name);
    last = await blockNumber();
    const killed = Date.now();
    podCameBack = false;
    while (!podCameBack && Date.now() - killed < 180_000) {
      await sleep(500);
      // Read the head before the pod, so that blocks mined after its return do not count.
      const now = await blockNumber();
      const pod = await getPod(cluster, namespace, name);
      podCameBack = isReplaced(pod, before);
      if (!podCameBack) blocksWhileDown = now - last;
    }
    seconds = (Date.now() - killed) / 1000;
  }
  const receipts = await load;
  const gap = await longestGapBetween(cluster, 'alpha', last, await blockNumber());
  return { sent: count, mined: receipts.length, blocksWhileDown, podCameBack, seconds, gap };
}
