import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { containersOf, hasFailed } from '../../../domain/tessera/pod-state.ts';
import { containerStatuses, podIsReady, podProblem } from '../../../domain/workload/pod-status/pod.ts';
import { requestedImages } from '../../../domain/workload/pod-template/requested-images.ts';
import type { TesseraObservation } from '../observation.ts';
import type { Baseline } from './baseline.ts';

/** A Tessera whose pods are evidence for or against their images. */
export interface OtherTessera {
  readonly name: string;
  readonly pods: readonly Pod[];
  /** Whether DatabaseReachable is False. */
  readonly databaseLost: boolean;
  /** Whether KeysAvailable is False. */
  readonly keysLost?: boolean;
  readonly baseline?: Baseline | undefined;
}

/** A Tessera that did not start with an image that is new to it. */
interface Failure {
  readonly name: string;
  /** As requested, so that it can be compared with a pod template. */
  readonly image: string;
  /** Whether a problem with the database, keys or volumes explains the failure. */
  readonly explained: boolean;
}

/** The kubelet's reasons for an image that cannot be pulled. */
const NOT_PULLED = /: \w*(Image|Pull)/;
/** Reasons of a container that waits for a volume, a Secret or an earlier container. */
const NOT_STARTED = /^(PodInitializing|ContainerCreating|CreateContainerConfigError)$/;
/**
 * Prefixes of the `keys` container's termination message when it ran correctly but could not get a key. See `KeysError`
 * in the sidecar.
 */
const KEYS_REFUSED = /^(DoorsAway|KeyRefused|KeyMissing|KeyInvalid|CredentialsMissing): /;

/**
 * Returns the images whose rollout must stop, each with the name of a Tessera that failed with it. One unexplained
 * failure is enough. Explained failures take two previously healthy Tesseras, because a bad release can look like a
 * database or vault outage.
 * @param nodesRunning returns the number of Kubernetes nodes on which a Ready pod runs the image
 */
export function failedImages(
  tesseras: readonly OtherTessera[],
  now: Date,
  nodesRunning: (image: string) => number = () => 0,
): ReadonlyMap<string, string> {
  const serving = tesseras.flatMap(({ pods }) => pods.filter(podIsReady).flatMap(({ spec }) => containersOf(spec)));
  const served = new Set(serving.map(({ image }) => image));
  const failures = tesseras.flatMap((tessera) =>
    tessera.pods
      .filter((pod) => !pod.metadata.deletionTimestamp && !podIsReady(pod) && hasFailed(pod, now))
      .flatMap((pod) => failuresOf(tessera, pod, served, nodesRunning)),
  );
  const confirmed = failures.filter(
    ({ name, image, explained }) =>
      !explained || failures.some((other) => other.image === image && other.name !== name),
  );
  return new Map(confirmed.map(({ image, name }) => [image, name]));
}

function failuresOf(
  tessera: OtherTessera,
  pod: Pod,
  served: ReadonlySet<string>,
  nodesRunning: (image: string) => number,
): Failure[] {
  const { name, baseline } = tessera;
  if (baseline?.healthy === false) return [];
  const changed = containersOf(pod.spec).filter(({ image }) => !baseline?.images.includes(image));
  const requested = requestedImages(pod);
  const problem = podProblem(pod);
  const culprit = changed.find((container) => container.name === problem?.container);
  if (problem && NOT_PULLED.test(problem.message)) {
    // A single Kubernetes node may have had the image in its cache; two show that it can be pulled.
    const pullable = !culprit || (served.has(culprit.image) && nodesRunning(culprit.image) > 1);
    return pullable ? [] : [{ name, image: requested.get(culprit.name)!, explained: false }];
  }
  const explained = isExplained(tessera, pod);
  if (explained && !baseline) return [];
  const unready = containerStatuses(pod).flatMap((status) => (status.ready ? [] : [status.name]));
  const suspects = changed.filter((container) => unready.includes(container.name) && !served.has(container.image));
  // The sidecar is never Ready while Tessera is down, so it is not blamed beside a new Tessera image that crashes.
  const blamed = culprit && suspects.includes(culprit) ? [culprit] : suspects;
  return blamed.map((container) => ({ name, image: requested.get(container.name)!, explained }));
}

function isExplained({ databaseLost, keysLost }: OtherTessera, pod: Pod): boolean {
  const statuses = containerStatuses(pod);
  const keys = statuses.find(({ name, ready }) => name === 'keys' && !ready);
  const exit = keys?.state?.terminated ?? keys?.lastState?.terminated;
  // KeysAvailable is False for any crash of this container, which runs the sidecar image.
  if (exit?.exitCode) return KEYS_REFUSED.test(exit.message ?? '');
  const neverStarted = statuses.every(({ state }) => NOT_STARTED.test(state?.waiting?.reason ?? ''));
  return databaseLost || keysLost === true || neverStarted;
}

export function suspectImage(
  { statefulSet, failedImages: failed }: Pick<TesseraObservation, 'statefulSet' | 'failedImages'>,
  pod: Pod,
): string | undefined {
  const runs = new Set(requestedImages(pod).values());
  const next = [...requestedImages(statefulSet?.spec?.template).values()];
  const image = next.find((one) => !runs.has(one) && failed?.has(one));
  if (!image) return undefined;
  const { name, namespace } = pod.metadata;
  return `TesseraNode ${failed!.get(image)} failed to start with image ${image}. Fix the cause reported in its conditions, or revert the image. To try the image here anyway, run "kubectl delete pod ${name} -n ${namespace}".`;
}
