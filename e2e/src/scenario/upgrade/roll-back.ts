/** A rollback of the sidecar image behind the database's fence, and its remedy. */
import { delimiter, dirname, join } from 'node:path';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { getItems, getJson, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { installChart, REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import { commandsWith } from '../../docs/page.ts';
import { shell, userEnvironment } from '../../docs/quick-start.ts';
import { signerTarget } from './network.ts';

/** Pauses or resumes the rollouts of all nodes but one. */
export async function pauseOtherNodes(cluster: Cluster, node: string, paused: boolean): Promise<void> {
  for (const { metadata } of await getItems<QuorumNode>(cluster, ['quorumnodes', '-A'])) {
    const target = ['quorumnode', metadata.name, '-n', metadata.namespace!];
    if (metadata.name !== node) await mergePatch(cluster, target, { spec: { rollout: { paused } } });
  }
}

export function setSidecarImage(cluster: Cluster, image: string): Promise<void> {
  return installChart(cluster, ['--reuse-values', '--set-string', `images.sidecar=${image}`]);
}

/** The messages of the HsmSigner's conditions with the reason GatewayOutdated, one per line. */
export async function outdatedReport(cluster: Cluster, organization: string): Promise<string> {
  const { status } = await getJson<HsmSigner>(cluster, signerTarget(organization));
  const outdated = (status?.conditions ?? []).filter(({ reason }) => reason === 'GatewayOutdated');
  return outdated.map(({ message }) => message).join('\n');
}

/** Runs the command of the runbook in a new shell. `home` is a folder for the user's programs. */
export async function runRemedy(cluster: Cluster, image: string, home: string): Promise<void> {
  const chart = join(REPOSITORY, 'charts', 'quorum-operator');
  const script = commandsWith('runbooks/GatewayOutdated.md', 'helm upgrade', { chart, image });
  const env = await userEnvironment(cluster, home);
  const { helm } = await ensurePrograms(['helm'], () => undefined);
  await shell(script, { ...env, PATH: [dirname(helm), env.PATH].join(delimiter) });
}
