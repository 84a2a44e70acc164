import type { Key, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import type { TestOperator } from '../workload/operator-testing.ts';

/** Waits until the operator's cache has an object's live version. Changes to different kinds reach it in any order. */
export async function untilCached({ deps }: TestOperator, type: ResourceType, key: Key): Promise<void> {
  await until(async () => {
    const live = await deps.client.get(type, key);
    return deps.informers.of(type).get(key)?.metadata.resourceVersion === live?.metadata.resourceVersion;
  }, `${type.kind} ${key.name} is cached`);
}
