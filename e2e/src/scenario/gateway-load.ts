import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { applyManifests, type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { type ClientJob, jobManifests, jsonLines, removeJobs } from '@quorum-operator/tools/demo/jobs.ts';
import { CLIENT_NAMESPACE, gatewayUrl, organizationCa } from '@quorum-operator/tools/demo/network.ts';
import { type Issuer, USER_SCOPE } from '@quorum-operator/tools/demo/users.ts';
import type { LoadReport } from '../../fixtures/client/load.ts';

export interface GatewayLoad {
  /** The client's counters so far, or undefined before its first report. */
  report(): Promise<LoadReport | undefined>;
  /** Updates the client's trust bundle to the organization's current CAs, as a platform's trust distribution would. */
  refreshTrust(): Promise<void>;
  stop(): Promise<void>;
}

export async function startGatewayLoad(
  cluster: Cluster,
  images: Images,
  issuer: Issuer,
  node: string,
): Promise<GatewayLoad> {
  const token = await issuer.token('steady', USER_SCOPE);
  let trusted = await organizationCa(cluster, issuer.organization);
  const job = (): ClientJob => ({
    name: `load-${node}`,
    namespace: CLIENT_NAMESPACE,
    image: imageOf(images, 'fixture-client'),
    args: ['load'],
    env: {
      URL: gatewayUrl(issuer.organization, node),
      TOKEN_FILE: '/run/client/token',
      CA_FILE: '/run/client/ca.crt',
    },
    files: { token, 'ca.crt': trusted },
  });
  const { name, namespace } = job();
  await removeJobs(cluster, [job()]);
  await applyManifests(cluster, jobManifests(job()));
  return {
    async report() {
      const args = ['logs', `job/${name}`, '-n', namespace, '--tail=1'];
      const { stdout } = await cluster.kubectl(args, { allowFailure: true });
      const [line] = jsonLines(stdout);
      return line !== undefined && 'kept' in line ? (line as unknown as LoadReport) : undefined;
    },
    async refreshTrust() {
      const now = await organizationCa(cluster, issuer.organization);
      if (now === trusted) return;
      trusted = now;
      await applyManifests(cluster, jobManifests(job()).slice(0, 1));
    },
    stop: () => removeJobs(cluster, [job()]),
  };
}
