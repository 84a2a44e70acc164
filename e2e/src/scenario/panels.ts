/** The shipped dashboards' queries, and what they must show for examples/consortium.yaml with a signer Deployment. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import type { Series } from './prometheus.ts';

export interface Panel {
  readonly title: string;
  readonly type: string;
  readonly targets: readonly { readonly expr: string; readonly legendFormat: string }[];
}

export function shippedPanels(): Panel[] {
  const folder = join(REPOSITORY, 'charts/quorum-operator/files/dashboards');
  return readdirSync(folder).flatMap(
    (file) => (JSON.parse(readFileSync(join(folder, file), 'utf8')) as { panels: Panel[] }).panels,
  );
}

/** Substitutes the dashboard variables as Grafana does. `.*` is All. */
export function withVariables(expr: string, consortium = '.*', organization = '.*'): string {
  return expr.replaceAll('$consortium', consortium).replaceAll('$organization', organization);
}

/** The expected result of one query. Every value must be between `min` and `max`. */
interface Expected {
  readonly series: number | 'some' | 'any';
  readonly min: number;
  readonly max: number;
}

const of = (series: Expected['series'], min: number, max = min): Expected => ({ series, min, max });
const EMPTY = of(0, 0);
const MIB = 2 ** 20;
const [NODES, SIGNING_GATEWAYS] = [6, 6];

/** One entry per query of the panel. The upper limits allow for a busy host, and for round changes at the start. */
export const HEALTHY: Readonly<Record<string, readonly Expected[]>> = {
  'Controls by result': [of(6, 0, 60)],
  'Failing controls': [EMPTY],
  'Causes of unknown controls': [EMPTY],
  'Unknown controls (number of objects)': [EMPTY],
  'Controls that are not required (number of objects)': [of('some', 1, 12)],
  'Attested controls': [EMPTY],
  'Resources that are not Ready': [EMPTY],
  'Stalled resources (action required)': [EMPTY],
  'Days until certificate expiry': [of('some', 80, 3_660)],
  'Days until attestation expiry': [EMPTY],
  'Hours since the last successful backup': [EMPTY],
  'No successful backup': [EMPTY],
  'Failing backups': [EMPTY],
  'Unverified backups': [EMPTY],
  'Backup size': [EMPTY],
  'Active ledger observers': [of(2, 1, 2)],
  'Ledger observer lag and backfill (blocks)': [of(2, 0, 10), of(2, 0)],
  'Firing alerts': [EMPTY],

  'Age of the last block': [of(1, 0, 60)],
  'Sealing validators and quorum': [of(1, 4), of(1, 3), of(1, 4)],
  // A block every 2 s is 7.5 per validator and minute. The rate is lower until Prometheus has run for five minutes.
  'Blocks by proposer': [of(4, 0.5, 10)],
  'Missed proposer turns (5 minutes)': [of('any', 0, 10)],
  'Round changes per minute': [of(1, 0, 5)],
  'Block interval (p90)': [of(1, 1, 6)],
  'Transactions per second by kind': [of(3, 0, 1)],
  'Top accounts by transactions per second': [of('some', 0, 1)],
  'Contracts created (1 hour)': [of(3, 0)],
  'Next transition': [EMPTY, EMPTY, EMPTY],
  'Undeclared or missing validators': [EMPTY],
  // The local cluster's volumes report no statistics. volumes.integration.test.ts covers these two queries.
  'Days until volumes are full': [EMPTY],
  'Free space on volumes': [EMPTY],

  'Block height': [of(NODES, 10, 2_000)],
  // The signer Deployment reports whether it reaches a node.
  'geth up': [of(NODES + 1, 1)],
  'Connected and unknown peers': [of(NODES, NODES - 1), of(NODES, 0)],
  'Disconnected peers': [EMPTY],
  'Blocks proposed (last 100 blocks)': [of(NODES, 0, 40)],
  'Transaction pool': [of(NODES, 0), of(NODES, 0)],
  'Gateway requests per second': [of('some', 0, 20)],
  'Gateway request latency (p95)': [of('some', 0, 10)],
  'Round-change messages sent per second': [of('any', 0, 1)],
  'geth memory usage': [of(NODES, 5 * MIB, 2_048 * MIB)],
  'Chain data size': [of(NODES, 1, 100 * MIB)],
  'Seconds since container failure': [EMPTY],
  'Pods that Prometheus cannot scrape': [EMPTY],

  Leader: [of(2, 0, 1)],
  'Reconciles per second': [of('some', 0, 20)],
  'Reconcile errors per second': [of('some', 0, 0.1)],
  'Reconcile duration (p95)': [of('some', 0, 60)],
  'Work queue depth': [of('some', 0, 20)],
  'API server requests per second': [of('some', 0, 50)],
  'Memory usage': [of(2, 30 * MIB, 512 * MIB)],
  'Event loop lag (p99)': [of(2, 0, 10)],

  'HSM and database status': [of(SIGNING_GATEWAYS, 1), of(SIGNING_GATEWAYS, 1), of(SIGNING_GATEWAYS, 0)],
  'Wrong passwords per minute': [of(5, 0)],
  'Signatures per second': [of('some', 0, 1)],
  'Signing latency (p95)': [of('some', 0, 10)],
  'Nonces assigned but not mined': [of(3, 0)],
  'Age of the oldest pending transaction': [of(3, 0)],
  'Resent transactions and filled nonce gaps (1 hour)': [of(3, 0, 10), of(3, 0)],
  'Approval requests': [of(3, 0), of(3, 0)],
  'Policy denials per minute': [EMPTY],
  'Missing-scope denials per minute': [EMPTY],
  'Audit entries per second': [of(2, 0, 1)],
  'Age of the last audit checkpoint': [of('some', 0, 3_600)],
  'Audit log faults': [of(2, 0)],

  'Tessera and database status': [of(2, 1), of(2, 1), of(2, 1)],
  "Tessera's status as seen by its nodes": [of(2, 1)],
  // The Tessera stand-in reports no latency, and a count in place of the rate.
  'Average request latency by resource (reported by Tessera)': [of('any', 0, 10_000)],
  'Requests per second by resource (reported by Tessera)': [of('some', 0, 10_000)],
  'Unreachable peers': [EMPTY],
  'Invalid metric lines dropped': [of(2, 0)],
  'Private transactions per second': [of(1, 0)],
  'Private gateway requests per second by result': [EMPTY],
};

/** Describes how a query's result differs from `HEALTHY`. NaN, the quantile of an idle histogram, is not drawn. */
export function implausible({ title, type, targets }: Panel, index: number, result: readonly Series[]): string[] {
  const { series, min, max } = HEALTHY[title]![index]!;
  const drawn = result.filter(({ value }) => !Number.isNaN(value));
  const names = drawn.map(({ labels }) =>
    type === 'table'
      ? rowOf(labels)
      : targets[index]!.legendFormat.replace(/\{\{(\w+)\}\}/g, (_, key) => labels[key] ?? ''),
  );
  const isCountRight = series === 'any' || (series === 'some' ? drawn.length > 0 : drawn.length === series);
  return [
    ...(isCountRight ? [] : [`expected ${series} series, but found [${names.join(', ')}]`]),
    ...drawn.flatMap(({ value }, at) => (value >= min && value <= max ? [] : [`${names[at]} is ${value}`])),
    ...names.filter((name, at) => names.indexOf(name) < at).map((name) => `${name} is repeated`),
    ...names.filter((name) => name.trim() === '').map(() => 'a series has no name'),
  ].map((problem) => `${title}: ${problem}`);
}

/** Omits the labels that differ between operator replicas. */
function rowOf({ instance: _instance, pod: _pod, ...labels }: Series['labels']): string {
  return Object.values(labels).join(' ');
}
