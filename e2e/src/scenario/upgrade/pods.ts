import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getItems } from '@quorum-operator/tools/cluster/kubectl.ts';

/** Lists the names of the running or starting pods that have one of these images. */
export async function podsWith(cluster: Cluster, ...images: string[]): Promise<string[]> {
  const unfinished = '--field-selector=status.phase!=Succeeded,status.phase!=Failed';
  // A relay keeps its image for as long as its command runs.
  const pods = await getItems<Pod>(cluster, ['pods', '-A', unfinished, '-l', 'app.kubernetes.io/name!=quorum-relay']);
  return pods
    .filter(({ spec }) =>
      [...(spec.initContainers ?? []), ...spec.containers].some(({ image }) => images.includes(image!)),
    )
    .map(({ metadata }) => metadata.name!);
}
