import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { JOBS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { until } from '@quorum-operator/common/test/until.ts';

/** Stands in for the Job controller and the kubelet: gives the adoption Job a pod that exits with this report. */
export async function reportAdoption(
  client: KubeClient,
  namespace: string,
  node: string,
  lines: readonly string[],
): Promise<void> {
  const list = async <T extends KubeObject>(type: ResourceType<T>) => (await client.list(type, { namespace })).items;
  const job = await until(async () => {
    const pods = (await list(PODS)).map(({ metadata }) => metadata.name);
    return (await list(JOBS)).find(
      ({ metadata: { name } }) => name.startsWith(`${node}-adopt-`) && !pods.includes(`${name}-1`),
    );
  }, 'the Job is created');
  const { template } = job.spec;
  const pod = `${job.metadata.name}-1`;
  const owner = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    name: job.metadata.name,
    uid: job.metadata.uid!,
    controller: true,
  };
  await client.create(PODS, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: pod, namespace, labels: template.metadata!.labels!, ownerReferences: [owner] },
    spec: template.spec,
  });
  const state = { terminated: { exitCode: 0, message: `${lines.join('\n')}\n` } };
  await client.patch(
    PODS,
    { namespace, name: pod },
    {
      status: {
        phase: 'Succeeded',
        containerStatuses: [{ name: 'adopt', ready: false, restartCount: 0, image: '', imageID: '', state }],
      },
    },
    { subresource: 'status' },
  );
}
