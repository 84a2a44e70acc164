import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { identify, isAlive, run } from '@quorum-operator/common/test/programs/process.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { OPERATOR_NAMESPACE } from '@quorum-operator/tools/demo/install.ts';
import { processesIn } from './evidence.ts';
import { killPod, signal } from './kill-pod.ts';

const LEASE = ['lease', 'quorum-operator', '-n', OPERATOR_NAMESPACE];

export async function killOperator(cluster: Cluster): Promise<void> {
  await Promise.all((await operatorPods(cluster)).map((name) => killPod(cluster, OPERATOR_NAMESPACE, name)));
}

/** Returns the seconds until a new process holds the leader Lease. */
export async function killOperatorUntilNewLeader(cluster: Cluster): Promise<number> {
  const before = await leader(cluster);
  const killed = performance.now();
  await killOperator(cluster);
  return waitForNewLeader(cluster, before, killed);
}

/**
 * Blocks the operator's route to the API server, so that the leader's Lease expires. Local clusters only. Returns the
 * seconds from the route's return until a process renews or takes the Lease.
 */
export async function cutOffOperator(cluster: Cluster, seconds: number): Promise<number> {
  const address = await getField(cluster, ['service', 'kubernetes', '-n', 'default'], '{.spec.clusterIP}');
  // Use a single command, because the container may exit before the route is restored.
  const commands = 'ip route add unreachable "$0"; sleep "$1"; ip route del unreachable "$0"';
  const pids = await Promise.all((await operatorPods(cluster)).map((pod) => processOf(cluster, pod)));
  await Promise.all(
    pids.map((pid) =>
      run('nsenter', ['--net', '--target', `${pid}`, '--', 'sh', '-ec', commands, address, `${seconds}`]),
    ),
  );
  const [restored, restoredAt] = [performance.now(), Date.now()];
  const isRenewed = async () => Date.parse(await getField(cluster, LEASE, '{.spec.renewTime}')) > restoredAt;
  await poll(isRenewed, { timeoutMs: 180_000, everyMs: 500, what: 'the operator to lead again' });
  return (performance.now() - restored) / 1000;
}

/**
 * Freezes the leader until another process takes over, then resumes it, so that both believe they lead. Local clusters
 * only. Returns the seconds until the former leader exits.
 */
export async function wakeFormerLeader(cluster: Cluster): Promise<number> {
  const before = await leader(cluster);
  // The Lease's holder identity begins with the pod name.
  const pid = await processOf(cluster, before.split('_')[0]!);
  const frozen = identify(pid);
  signal(pid, 'SIGSTOP');
  try {
    await waitForNewLeader(cluster, before, performance.now());
  } finally {
    signal(pid, 'SIGCONT');
  }
  const woken = performance.now();
  const ended = () => frozen === undefined || !isAlive(frozen);
  await poll(ended, { timeoutMs: 60_000, what: 'the former leader to end' });
  return (performance.now() - woken) / 1000;
}

/** The returned function scales the operator back up and waits for a leader. */
export async function stopOperator(cluster: Cluster): Promise<() => Promise<void>> {
  const deployment = ['deployment/quorum-operator', '-n', OPERATOR_NAMESPACE];
  const replicas = await getField(cluster, deployment, '{.spec.replicas}');
  const before = await leader(cluster);
  await cluster.kubectl(['scale', ...deployment, '--replicas=0']);
  const ended = async () => (await operatorPods(cluster)).length === 0;
  await poll(ended, { timeoutMs: 120_000, everyMs: 500, what: 'the operator to end' });
  return async () => {
    await cluster.kubectl(['scale', ...deployment, `--replicas=${replicas}`]);
    await waitForNewLeader(cluster, before, performance.now());
  };
}

async function operatorPods(cluster: Cluster): Promise<string[]> {
  const path = 'jsonpath={.items[*].metadata.name}';
  // The label excludes the pods of the operator's Jobs.
  const own = ['-n', OPERATOR_NAMESPACE, '-l', 'app.kubernetes.io/component=operator'];
  const { stdout } = await cluster.kubectl(['get', 'pods', ...own, '-o', path]);
  return stdout.split(' ').filter((name) => name !== '');
}

async function processOf(cluster: Cluster, pod: string): Promise<number> {
  const [pid] = await processesIn(cluster, OPERATOR_NAMESPACE, pod, 'operator');
  if (pid === undefined) throw new Error(`the operator does not run in pod ${pod}`);
  return Number(pid);
}

/** Empty while there is no leader. */
async function leader(cluster: Cluster): Promise<string> {
  return getField(cluster, LEASE, '{.spec.holderIdentity}');
}

async function waitForNewLeader(cluster: Cluster, before: string, since: number): Promise<number> {
  await poll(async () => !['', before].includes(await leader(cluster)), {
    timeoutMs: 180_000,
    everyMs: 500,
    what: 'another process of the operator to lead',
  });
  return (performance.now() - since) / 1000;
}
