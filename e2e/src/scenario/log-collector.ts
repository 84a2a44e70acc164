import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { additionalNodes, layout } from '@quorum-operator/tools/cluster/local/layout.ts';
import { REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import type { NodeAgents } from './node-agents.ts';

const EXAMPLE = join(REPOSITORY, 'examples', 'log-collector.yaml');
const OFFICIAL = /otel\/opentelemetry-collector-contrib:\S+/;

export const COLLECTORS: NodeAgents = {
  namespace: 'quorum-logs',
  daemonSet: 'log-collector',
  selector: 'app.kubernetes.io/name=opentelemetry-collector',
};

/** The pods wait for a configuration that the chart installs. */
export async function startCollectors(cluster: Cluster, image: string): Promise<void> {
  const input = (await readFile(EXAMPLE, 'utf8')).replace(OFFICIAL, image);
  await cluster.kubectl(['apply', '-f', '-'], { input });
}

export function collectedFiles(cluster: string, kubeNodeCount: number): string[] {
  const first = layout(cluster);
  return [first, ...additionalNodes(first, kubeNodeCount - 1)].map(({ node, varLog }) =>
    join(varLog, 'quorum-logs', `${node}.json`),
  );
}
