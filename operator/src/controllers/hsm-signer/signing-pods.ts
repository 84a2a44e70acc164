import { labels } from '@quorum-operator/common/base/names.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { patchPod } from '../../domain/workload/pod-status/annotate-pod.ts';
import { decideFence, selectsWriters } from './database/fence.ts';
import type { SignerObservation } from './observation.ts';

/**
 * Labels the pods that can sign while others of another version cannot. Those stay Ready, for reads and as nodes.
 * @returns the labels that the Services of clients must also select. Empty if all pods can sign, so that a new pod
 * normally serves without the operator.
 */
export async function labelWriters(
  deps: Pick<ControllerDeps, 'client' | 'log'>,
  observation: SignerObservation,
): Promise<Record<string, string>> {
  const fence = decideFence(observation);
  if (!selectsWriters(fence)) return {};
  const version = String(fence.minWriter ?? 0);
  const label = { [labels.minWriter]: version };
  const labelled = fence.writers.map(async (pod) => {
    if (pod.metadata.labels?.[labels.minWriter] === version) return true;
    return patchPod(deps.client, pod, { labels: label }).catch((error: unknown) => {
      deps.log.warn({ err: error, pod: pod.metadata.name }, 'Failed to label a pod that can sign');
      return false;
    });
  });
  return (await Promise.all(labelled)).includes(true) ? label : {};
}
