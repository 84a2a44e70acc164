import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { furtherNodes, layout } from '@quorum-operator/tools/cluster/local/layout.ts';
import { REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import type { Watchers } from './watchers.ts';

const EXAMPLE = join(REPOSITORY, 'examples', 'log-collector.yaml');
const OFFICIAL = /otel\/opentelemetry-collector-contrib:\S+/;

export const COLLECTORS: Watchers = {
  namespace: 'quorum-logs',
  daemonSet: 'log-collector',
  selector: 'app.kubernetes.io/name=opentelemetry-collector',
};

/** Does what examples/log-collector.yaml says, with another image; the chart brings the configuration that its pods wait for. */
export async function startCollectors(cluster: Cluster, image: string): Promise<void> {
  const input = (await readFile(EXAMPLE, 'utf8')).replace(OFFICIAL, image);
  await cluster.kubectl(['apply', '-f', '-'], { input });
}

/** The sink files on the machines of a local cluster. */
export function collectedFiles(cluster: string, machines: number): string[] {
  const first = layout(cluster);
  return [first, ...furtherNodes(first, machines - 1)].map(({ node, varLog }) =>
    join(varLog, 'quorum-logs', `${node}.json`),
  );
}
