import { setTimeout as sleep } from 'node:timers/promises';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { AuditEntry } from '@quorum-operator/common/test/api-server/audit.ts';
import { CLUSTER_WIDE, PER_NAMESPACE } from '@quorum-operator/operator/domain/informers.ts';
import type { Bench } from '../bench.ts';
import type { Figure } from '../figures.ts';
import { connectionsTo, cpuSeconds, residentMib } from '../processes.ts';
import { scaled } from '../scale.ts';
import { percentile } from '../statistics.ts';
import {
  type BenchCluster,
  createConsortiums,
  createNodes,
  OPERATOR_NAMESPACE,
  startBenchCluster,
} from './bench-cluster.ts';
import { missingForOperator } from './prerequisites.ts';
import { type BundledOperator, bundleOperator, startBundledOperator } from './programs.ts';
import { Progress } from './progress.ts';

const NODES = scaled(1000);
const CHILDREN = 9;
const QUIET_MS = 5_000;
const UP_TIMEOUT_MS = 900_000;
/** A node without a pod is requeued every 30 s, so this covers two reconciles of each. */
const IDLE_MS = 65_000;
const CHANGES = 200;
const CHANGES_PER_S = 10;
/** Connections that the operator may keep open besides its watches. */
const REQUEST_CONNECTIONS = 16;

const NAMES = {
  idleWrites: 'operator.idle_writes',
  idleCpu: 'operator.idle_cpu_percent',
  changeP99: 'operator.change_p99_ms',
  changeP50: 'operator.change_p50_ms',
  coldStart: 'operator.cold_start_s',
  restartWrites: 'operator.cold_start_writes',
  memory: 'operator.memory_mib',
  connections: 'operator.connections',
} as const;

/** Measures the operator with many nodes: idle cost, reaction time and cold start. */
export const steadyBench: Bench = {
  figures: Object.values(NAMES),
  missing: missingForOperator,
  async run(log) {
    const bundle = await bundleOperator();
    let operator: BundledOperator | undefined;
    const cluster = await startBenchCluster(NODES);
    try {
      operator = await startBundledOperator(cluster, bundle);
      await createConsortiums(cluster);
      const progress = new Progress(NODES, CHILDREN);
      await createNodes(cluster);
      await cluster.audit.untilQuiet(QUIET_MS, UP_TIMEOUT_MS, (entries) => {
        operator!.assertRunning();
        return progress.add(entries);
      });
      log(`operator: ${NODES} nodes are up after ${progress.settledSeconds.toFixed(0)} s`);
      const idle = await idleFigures(cluster, operator);
      log('operator: idle measured, changing nodes');
      const changes = await changeFigures(cluster, operator);
      await operator.stop();
      operator = undefined;
      log('operator: stopped, starting again');
      const started = performance.now();
      operator = await startBundledOperator(cluster, bundle);
      const cold = await coldStartFigures(cluster, operator, started);
      return [...idle, ...changes, ...cold];
    } finally {
      await operator?.stop();
      await cluster.stop();
      await bundle.remove();
    }
  },
};

async function idleFigures(cluster: BenchCluster, { pid }: BundledOperator): Promise<Figure[]> {
  await cluster.audit.untilQuiet(QUIET_MS, 120_000, () => true);
  const cpu = cpuSeconds(pid);
  await sleep(IDLE_MS);
  const cpuPercent = ((cpuSeconds(pid) - cpu) / (IDLE_MS / 1000)) * 100;
  const written = (await cluster.audit.read()).filter(isByOperator);
  const namespaces = new Set(cluster.nodes.map(({ namespace }) => namespace)).size;
  const watches = CLUSTER_WIDE.length + PER_NAMESPACE.length * namespaces;
  const connections = connectionsTo(pid, Number(new URL(cluster.server.url).port));
  return [
    { name: NAMES.idleWrites, value: written.length, goal: { comparison: '==', value: 0 } },
    { name: NAMES.idleCpu, value: cpuPercent },
    { name: NAMES.memory, value: residentMib(pid), goal: { comparison: '<', value: 256 } },
    { name: NAMES.connections, value: connections, goal: { comparison: '<=', value: REQUEST_CONNECTIONS + watches } },
  ];
}

const isByOperator = ({ user }: AuditEntry) => user.startsWith(`system:serviceaccount:${OPERATOR_NAMESPACE}:`);

/** Measures the time from a node's spec update to its StatefulSet update, by the API server's audit timestamps. */
async function changeFigures({ client, nodes, audit }: BenchCluster, operator: BundledOperator): Promise<Figure[]> {
  const changed = Array.from({ length: CHANGES }, (_, index) => nodes[Math.floor((index * nodes.length) / CHANGES)]!);
  for (const { namespace, name } of changed) {
    await client.patch(QUORUMNODES, { namespace, name }, { spec: { logging: { verbosity: 4 } } });
    await sleep(1000 / CHANGES_PER_S);
  }
  const changedAt = new Map<string, number>();
  const latencies = new Map<string, number>();
  await audit.untilQuiet(QUIET_MS, 120_000, (entries) => {
    operator.assertRunning();
    for (const { resource, namespace, name, time, code } of entries) {
      const key = `${namespace}/${name}`;
      if (code >= 300) continue;
      if (resource === 'quorumnodes') changedAt.set(key, Date.parse(time));
      const since = changedAt.get(key);
      if (resource === 'statefulsets' && since !== undefined && !latencies.has(key)) {
        latencies.set(key, Date.parse(time) - since);
      }
    }
    return latencies.size >= new Set(changed).size;
  });
  const values = [...latencies.values()];
  return [
    { name: NAMES.changeP99, value: percentile(values, 99) },
    { name: NAMES.changeP50, value: percentile(values, 50) },
  ];
}

async function coldStartFigures(cluster: BenchCluster, operator: BundledOperator, started: number): Promise<Figure[]> {
  const reconciled = async () => {
    const sum = await operator.metrics();
    const runs = sum('controller_runtime_reconcile_total', 'controller="quorumnode"');
    return runs >= NODES && sum('workqueue_depth') === 0 && sum('controller_runtime_active_workers') === 0;
  };
  while (!(await reconciled())) {
    operator.assertRunning();
    if (performance.now() - started > 300_000)
      throw new Error('not all nodes were reconciled within 300 s of the start');
    await sleep(250);
  }
  const seconds = (performance.now() - started) / 1000;
  let writes = 0;
  await cluster.audit.untilQuiet(QUIET_MS, 120_000, (entries) => {
    writes += entries.filter(isByOperator).length;
    return true;
  });
  return [
    { name: NAMES.coldStart, value: seconds },
    { name: NAMES.restartWrites, value: writes },
  ];
}
