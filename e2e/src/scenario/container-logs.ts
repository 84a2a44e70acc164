import { labels } from '@quorum-operator/common/base/names.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { Namespaced } from '@quorum-operator/common/kube/types.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getItems } from '@quorum-operator/tools/cluster/kubectl.ts';
import { OPERATOR_NAMESPACE } from '@quorum-operator/tools/demo/install.ts';

export interface ContainerLog {
  readonly pod: string;
  readonly container: string;
  readonly lines: readonly string[];
}

/** Error levels of pino, of geth's JSON, and of the text that geth, Postgres and Tessera write. */
const ERROR = /^\{"level":[56]0,|"lvl":"(eror|crit)"|^(?!\{).*\b(ERROR|CRIT|FATAL|PANIC|SEVERE)\b/;

/** Lines that other programs log as errors although nothing is wrong. docs/logging.md lists them. */
const HARMLESS = [
  // GoQuorum logs early, late and round-change messages as errors while validators start at different times.
  /"msg":"QBFT: /,
  // The startup probe can arrive before Postgres accepts connections.
  /FATAL: +the database system is starting up/,
];

export function errorsIn({ pod, container, lines }: ContainerLog): string[] {
  return lines
    .filter((line) => ERROR.test(line) && !HARMLESS.some((harmless) => harmless.test(line)))
    .map((line) => `${pod}/${container}: ${line.slice(0, 600)}`);
}

/** Reads the logs of a consortium's running pods, and the operator's lines that name the consortium. */
export async function containerLogs(cluster: Cluster, consortium: string): Promise<ContainerLog[]> {
  const own = await logsOf(cluster, ['--all-namespaces', '-l', `${labels.consortium}=${consortium},!job-name`]);
  const operator = await logsOf(cluster, ['-n', OPERATOR_NAMESPACE, '-l', 'app.kubernetes.io/component=operator']);
  const named = operator.map((log) => ({ ...log, lines: log.lines.filter((line) => line.includes(consortium)) }));
  return [...own, ...named];
}

async function logsOf(cluster: Cluster, selection: readonly string[]): Promise<ContainerLog[]> {
  const running = (await getItems<Namespaced<Pod>>(cluster, ['pods', ...selection])).filter(
    ({ metadata, status }) => status?.phase === 'Running' && !metadata.deletionTimestamp,
  );
  const logs: ContainerLog[] = [];
  for (const { metadata, spec } of running) {
    for (const { name } of [...(spec.initContainers ?? []), ...spec.containers]) {
      const log = await cluster.kubectl(['logs', metadata.name, '-n', metadata.namespace, '-c', name]);
      logs.push({ pod: metadata.name, container: name, lines: log.stdout.split('\n') });
    }
  }
  return logs;
}
