import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { OPERATOR_NAMESPACE } from '@quorum-operator/tools/demo/install.ts';

/** Restarts the operator with another wait between the steps of a CA rotation. */
export async function setTrustSpread(cluster: Cluster, seconds: number): Promise<void> {
  const deployment = ['deployment/quorum-operator', '-n', OPERATOR_NAMESPACE];
  await cluster.kubectl(['set', 'env', ...deployment, `TRUST_SPREAD_SECONDS=${seconds}`]);
  await kubectlWithin(cluster, 180, ['rollout', 'status', ...deployment]);
}
