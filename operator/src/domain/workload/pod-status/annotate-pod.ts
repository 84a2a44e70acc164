import { isDeepStrictEqual } from 'node:util';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../deps.ts';

function imagesOf({ spec }: Pod): (string | undefined)[] {
  return [...(spec.initContainers ?? []), ...spec.containers].map(({ image }) => image);
}

/**
 * Changes a running pod's metadata, unless admission would change its images with that write. A registry rewrite that
 * is newer than the pod does, and the kubelet would then restart its containers outside any rollout.
 * @returns whether the pod was changed
 */
export async function patchPod(
  client: Pick<KubeClient, 'patch'>,
  pod: Pod,
  metadata: Partial<Record<'labels' | 'annotations', Readonly<Record<string, string>>>>,
): Promise<boolean> {
  const admitted = await client.patch(PODS, keyOf(pod), { metadata }, { dryRun: true });
  if (!isDeepStrictEqual(imagesOf(admitted), imagesOf(pod))) return false;
  await client.patch(PODS, keyOf(pod), { metadata });
  return true;
}

export async function annotatePod(
  client: Pick<KubeClient, 'patch'>,
  pod: Pod,
  annotations: Readonly<Record<string, string>>,
): Promise<void> {
  await patchPod(client, pod, { annotations });
}

/** The kubelet refreshes mounted ConfigMaps once a minute, but immediately when the pod changes. */
export async function refreshConfigMap(
  deps: Pick<ControllerDeps, 'client' | 'log'>,
  pod: Pod,
  mount: 'peers' | 'policies' | 'database-record',
  hash: string,
): Promise<void> {
  try {
    await annotatePod(deps.client, pod, { [`quorum-operator.io/${mount}`]: hash });
  } catch (error) {
    deps.log.debug({ err: error, mount }, 'Failed to annotate the pod. The kubelet syncs its mount within a minute');
  }
}
