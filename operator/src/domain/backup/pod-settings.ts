import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { PodSettings } from '@quorum-operator/common/api/pod.ts';
import { QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { ControllerDeps } from '../deps.ts';
import { listAccepted } from '../directory/accepted.ts';
import { mergePodSettings } from '../workload/pod-template/pod-settings.ts';

/**
 * Returns the pod settings for all of a backup's Jobs. The Jobs must run where the volume of `chainData.nodeRef` can be
 * mounted, and a restore test pulls the images of that node and of Tessera.
 */
export function backupPodSettings(
  { informers, config }: Pick<ControllerDeps, 'informers' | 'config'>,
  { metadata, spec }: QuorumBackup,
): PodSettings {
  const { namespace } = metadata;
  const node = spec.chainData && informers.of(QUORUMNODES).get({ namespace, ...spec.chainData.nodeRef });
  const { nodeSelector, tolerations, imagePullSecrets }: PodSettings = node?.spec.pod ?? {};
  const tesseras = listAccepted(informers, TESSERANODES, namespace)
    .filter((tessera) => spec.restoreTest && tessera.spec.pod)
    .toSorted((a, b) => a.metadata.name.localeCompare(b.metadata.name))
    .map((tessera): PodSettings => ({ imagePullSecrets: tessera.spec.pod?.imagePullSecrets }));
  return mergePodSettings(config.podDefaults, { nodeSelector, tolerations, imagePullSecrets }, ...tesseras, spec.pod);
}
