import { GATEWAY, labels } from '@quorum-operator/common/base/names.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import type { ControllerDeps } from '../deps.ts';
import { podIsReady, readySince } from '../workload/pod-status/pod.ts';
import { requestedImages } from '../workload/pod-template/requested-images.ts';

/** Time for which other restarts wait for a superseded pod. It is limited, because that pod may be unable to stop. */
const PRECEDENCE_MS = 120_000;

/**
 * `superseded`: a newer pod of the same signer is Ready with another gateway image, so the database may refuse this pod's
 * gateway. `first`: that happened so recently that other restarts wait for this pod's.
 */
export type Supersession = 'superseded' | 'first';

/** Decides from the pods and not from the HsmSigner's status, which lags: another node would take the lock meanwhile. */
export function supersessionOf(pod: Pod, pods: readonly Pod[], now: Date): Supersession | undefined {
  const signerOf = ({ metadata }: Pod) => metadata.labels?.[labels.signer];
  const imageOf = (one: Pod) => requestedImages(one).get(GATEWAY);
  const createdAt = ({ metadata }: Pod) => Date.parse(metadata.creationTimestamp ?? '');
  if (signerOf(pod) === undefined) return undefined;
  const newer = pods.filter(
    (other) =>
      signerOf(other) === signerOf(pod) &&
      podIsReady(other) &&
      createdAt(other) > createdAt(pod) &&
      imageOf(other) !== imageOf(pod),
  );
  if (newer.length === 0) return undefined;
  const isRecent = (other: Pod) => now.getTime() - (readySince(other)?.getTime() ?? 0) < PRECEDENCE_MS;
  return newer.some(isRecent) ? 'first' : 'superseded';
}

export function readSupersession(
  { informers, now }: Pick<ControllerDeps, 'informers' | 'now'>,
  pod: Pod | undefined,
): Supersession | undefined {
  return pod && supersessionOf(pod, informers.of(PODS).list(pod.metadata.namespace), now());
}
