import { CONFIRM_DELETION } from '@quorum-operator/common/api/marks.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';

/** `object` is `<kind>/<name>`. */
export async function confirmDeletion(cluster: Cluster, object: string, namespace?: string): Promise<void> {
  const consent = `${CONFIRM_DELETION}=${object.split('/')[1]}`;
  await cluster.kubectl(['annotate', '--overwrite', object, ...(namespace ? ['-n', namespace] : []), consent]);
}
