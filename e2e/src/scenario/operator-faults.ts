import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { identify, isAlive, run, until } from '@quorum-operator/common/test/programs/process.ts';
import { OPERATOR_NAMESPACE } from '@quorum-operator/tools/demo/install.ts';
import { processesIn } from './evidence.ts';
import { killPod, signal } from './kill-pod.ts';

/** Kills all processes of the operator. */
export async function killOperator(cluster: Cluster): Promise<void> {
  await Promise.all((await operatorPods(cluster)).map((name) => killPod(cluster, OPERATOR_NAMESPACE, name)));
}

/** Kills all processes of the operator. @returns after how many seconds another one leads */
export async function killOperatorUntilLed(cluster: Cluster): Promise<number> {
  const before = await leader(cluster);
  const killed = performance.now();
  await killOperator(cluster);
  return anotherLeads(cluster, before, killed);
}

/**
 * Takes the way to the API server from the operator, and from nobody else, for some time. Local clusters only.
 * @returns how many seconds after its return another process leads: the one that did has given up
 */
export async function cutOffOperator(cluster: Cluster, seconds: number): Promise<number> {
  const before = await leader(cluster);
  const path = 'jsonpath={.spec.clusterIP}';
  const { stdout: address } = await cluster.kubectl(['get', 'service', 'kubernetes', '-n', 'default', '-o', path]);
  // One command, since the container may have ended by the time of the second half.
  const commands = 'ip route add unreachable "$0"; sleep "$1"; ip route del unreachable "$0"';
  const pids = await Promise.all((await operatorPods(cluster)).map((pod) => processOf(cluster, pod)));
  await Promise.all(
    pids.map((pid) =>
      run('nsenter', ['--net', '--target', `${pid}`, '--', 'sh', '-ec', commands, address, `${seconds}`]),
    ),
  );
  return anotherLeads(cluster, before, performance.now());
}

/**
 * Freezes the process that leads until another one has taken over, and lets it go on: both believe then to be the one. Local clusters only.
 * @returns after how many seconds one of them is left
 */
export async function wakeFormerLeader(cluster: Cluster): Promise<number> {
  const before = await leader(cluster);
  // Its identity begins with the name of its pod.
  const pid = await processOf(cluster, before.split('_')[0]!);
  const frozen = identify(pid);
  signal(pid, 'SIGSTOP');
  try {
    await anotherLeads(cluster, before, performance.now());
  } finally {
    signal(pid, 'SIGCONT');
  }
  const woken = performance.now();
  const ended = () => frozen === undefined || !isAlive(frozen);
  await until(ended, { timeoutMs: 60_000, what: 'the former leader to end' });
  return (performance.now() - woken) / 1000;
}

/** Takes all processes of the operator away. @returns brings them back, and waits until one leads */
export async function stopOperator(cluster: Cluster): Promise<() => Promise<void>> {
  const deployment = ['deployment/quorum-operator', '-n', OPERATOR_NAMESPACE];
  const { stdout: replicas } = await cluster.kubectl(['get', ...deployment, '-o', 'jsonpath={.spec.replicas}']);
  const before = await leader(cluster);
  await cluster.kubectl(['scale', ...deployment, '--replicas=0']);
  const ended = async () => (await operatorPods(cluster)).length === 0;
  await until(ended, { timeoutMs: 120_000, everyMs: 500, what: 'the operator to end' });
  return async () => {
    await cluster.kubectl(['scale', ...deployment, `--replicas=${replicas}`]);
    await anotherLeads(cluster, before, performance.now());
  };
}

async function operatorPods(cluster: Cluster): Promise<string[]> {
  const path = 'jsonpath={.items[*].metadata.name}';
  // its Jobs are there as well
  const own = ['-n', OPERATOR_NAMESPACE, '-l', 'app.kubernetes.io/component=operator'];
  const { stdout } = await cluster.kubectl(['get', 'pods', ...own, '-o', path]);
  return stdout.split(' ').filter((name) => name !== '');
}

async function processOf(cluster: Cluster, pod: string): Promise<number> {
  const [pid] = await processesIn(cluster, OPERATOR_NAMESPACE, pod, 'operator');
  if (pid === undefined) throw new Error(`the operator does not run in pod ${pod}`);
  return Number(pid);
}

/** Identity of the process that leads; empty while none does. */
async function leader(cluster: Cluster): Promise<string> {
  const path = 'jsonpath={.spec.holderIdentity}';
  return (await cluster.kubectl(['get', 'lease', 'quorum-operator', '-n', OPERATOR_NAMESPACE, '-o', path])).stdout;
}

/** @returns seconds from a moment until another process leads */
async function anotherLeads(cluster: Cluster, before: string, since: number): Promise<number> {
  await until(async () => !['', before].includes(await leader(cluster)), {
    timeoutMs: 180_000,
    everyMs: 500,
    what: 'another process of the operator to lead',
  });
  return (performance.now() - since) / 1000;
}
