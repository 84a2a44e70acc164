import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { applyManifests, type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { type ClientJob, jobManifests, jsonLines } from '@quorum-operator/tools/demo/jobs.ts';
import { CLIENT_NAMESPACE } from '@quorum-operator/tools/demo/network.ts';

/** Starts a test client that runs until the cluster is removed. Returns a function that reads its lines so far. */
export async function startClient<Line>(
  cluster: Cluster,
  images: Images,
  job: Omit<ClientJob, 'namespace' | 'image'>,
): Promise<() => Promise<Line[]>> {
  const image = imageOf(images, 'fixture-client');
  await applyManifests(cluster, jobManifests({ ...job, namespace: CLIENT_NAMESPACE, image }));
  return async () => {
    const logs = ['logs', `job/${job.name}`, '-n', CLIENT_NAMESPACE];
    // The command fails until the container has started.
    return jsonLines((await cluster.kubectl(logs, { allowFailure: true })).stdout) as Line[];
  };
}
