/** Explains why the demo cannot work on a cluster. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { parse } from 'yaml';
import { CHART } from '../chart/helm.ts';

type Target = Pick<Cluster, 'kind' | 'kubectl'>;

const minorOf = (version: string): number => Number(/1\.(\d+)/.exec(version)?.[1]);

/** Throws if the chart would refuse the cluster. Helm finds that only after all images are built. */
export async function requireKubernetesVersion(cluster: Target): Promise<void> {
  const { kubeVersion } = parse(await readFile(join(CHART, 'Chart.yaml'), 'utf8')) as { kubeVersion: string };
  const { stdout } = await cluster.kubectl(['get', '--raw', '/version']);
  const { gitVersion } = JSON.parse(stdout) as { gitVersion: string };
  if (minorOf(gitVersion) >= minorOf(kubeVersion)) return;
  const remedy =
    cluster.kind === 'given'
      ? 'Upgrade it, or use another cluster.'
      : 'Remove it and its chain with --down, unset QUORUM_KIND_NODE_IMAGE, and run the demo again.';
  throw new Error(
    `the cluster runs Kubernetes ${gitVersion}, but 1.${minorOf(kubeVersion)} or newer is required. ${remedy}`,
  );
}

/** nft rejects kindnet's rule for the packet queue if the kernel lacks the feature. kindnet stays Ready. */
const QUEUE_REJECTED = /Could not process rule[\s\S]{0,300}? queue /;

/** Names the cause of a connection that a NetworkPolicy should have blocked. */
export async function whyPoliciesAreNotEnforced(cluster: Target): Promise<string> {
  const logs = ['logs', '--namespace=kube-system', '--selector=app=kindnet', '--tail=2000'];
  const { stdout } = await cluster.kubectl(logs, { allowFailure: true });
  const cause = QUEUE_REJECTED.test(stdout)
    ? 'kindnet cannot load its rules, because the kernel lacks CONFIG_NFT_QUEUE. Update the kernel (on WSL 2: wsl --update), and recreate the cluster, which deletes its chain and keys.'
    : 'Check that its network plugin supports them, and read the log of the plugin. See docs/platforms.md and docs/kind.md.';
  return `This cluster does not enforce NetworkPolicies, so the network runs but is not isolated. ${cause}`;
}
