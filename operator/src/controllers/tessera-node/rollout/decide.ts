import type { Pod, PodTemplateSpec, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { CERTIFICATE_ANNOTATION, TRUSTS_ANNOTATION } from '../../../domain/pki/annotations.ts';
import { hasFailed, isStranded, POD_WAIT_MS } from '../../../domain/tessera/pod-state.ts';
import { podIsReady, podName, podProblem, podRevision, readySince } from '../../../domain/workload/pod-status/pod.ts';
import { requestedImages } from '../../../domain/workload/pod-template/requested-images.ts';
import { PASSWORD_ANNOTATION, surgeSince } from '../build/stateful-set.ts';
import type { TesseraObservation } from '../observation.ts';
import { mayServeBeside } from '../payloads.ts';
import { isStillDown } from './baseline.ts';
import { suspectImage } from './failed-images.ts';

export type Rollout =
  | { readonly kind: 'none' }
  | { readonly kind: 'underway' }
  /** Add a temporary second pod to serve during the restart. */
  | { readonly kind: 'surge'; readonly message: string }
  /** Remove the second pod. */
  | { readonly kind: 'settle'; readonly message: string }
  | Restart
  /** `forNodes`: the restart goes ahead as soon as the nodes that use this Tessera have stopped. */
  | { readonly kind: 'wait'; readonly message: string; readonly forNodes?: true };

export interface Restart {
  readonly kind: 'restart';
  readonly pod: Pod;
  readonly why: string;
  /** Whether the second pod could not be scheduled and must be removed first. */
  readonly alone?: boolean;
  /** The other replica, if it must stop at the same time because neither may serve beside new pods. */
  readonly twin?: Pod | undefined;
  /** Whether to restart without waiting for a turn, because an incompatible new pod has already started. */
  readonly atOnce?: boolean;
}

/**
 * Decides the next rollout step.
 *
 * An outdated pod that is not Ready restarts at any time. A serving pod restarts only while its other replica serves
 * and no other Tessera is restarting, and a single pod gets a temporary second pod for that. No pod restarts into an
 * image that failed on another Tessera. If old and new pods cannot read the same payloads, all old pods stop first.
 * @param outagePlanned whether its nodes are being stopped. If so, it keeps its turn and does not try a second pod
 * again.
 */
export function rollout(
  observation: Pick<TesseraObservation, 'pods' | 'statefulSet' | 'restartingElsewhere' | 'failedImages' | 'now'>,
  lockedBy: string | undefined,
  outagePlanned = false,
): Rollout {
  const { pods, statefulSet, restartingElsewhere } = observation;
  if (pods.length === 0 || !statefulSet) return { kind: 'none' };
  if (pods.some(({ metadata }) => metadata.deletionTimestamp)) return { kind: 'underway' };
  const revisions = pods.map((pod) => ({ pod, revision: podRevision(statefulSet, pod), ready: podIsReady(pod) }));
  if (revisions.some(({ revision }) => revision === 'unknown')) return { kind: 'underway' };
  const since = surgeSince(statefulSet);
  if (since) return surging(statefulSet, revisions, observation.now.getTime() - since.getTime(), lockedBy);
  const incompatible = pods.filter((pod) => mayServeBeside(pod, statefulSet.spec?.template) === false);
  if (incompatible.length > 0 && incompatible.length < pods.length)
    return { ...stopAll(incompatible, statefulSet), atOnce: true };
  const outdated = revisions.filter(({ revision }) => revision === 'outdated');
  const suspect = outdated.flatMap(({ pod }) => suspectImage(observation, pod) ?? [])[0];
  if (suspect) return { kind: 'wait', message: suspect };
  const busy = outagePlanned ? lockedBy : (restartingElsewhere ?? lockedBy);
  if (incompatible.length > 1)
    return busy && pods.some(podIsReady) ? waitFor(busy) : stopAll(incompatible, statefulSet);
  const idle = outdated.find(({ ready }) => !ready);
  if (idle) return restart(idle.pod, statefulSet, 'The pod is not Ready, so the restart interrupts nothing');
  if (revisions.some(({ ready }) => !ready) || pods.length < (statefulSet.spec?.replicas ?? 1))
    return { kind: 'underway' };
  if (outdated.length === 0) return { kind: 'none' };
  if (busy) return waitFor(busy);
  const { pod } = outdated[0]!;
  if (pods.length > 1) return restart(pod, statefulSet, 'The other replica keeps serving');
  if (incompatible.length > 0) return stopAll(incompatible, statefulSet);
  if (!outagePlanned && mayServeBeside(pod, statefulSet.spec?.template)) return surge(pod, statefulSet);
  return restart(pod, statefulSet, 'No other Tessera is restarting');
}

const INCOMPATIBLE = 'Old and new pods cannot read the same payloads, so they must not serve at the same time';

function stopAll([pod, twin]: readonly Pod[], statefulSet: StatefulSet): Restart {
  return { ...restart(pod!, statefulSet, INCOMPATIBLE), twin };
}

function surge(pod: Pod, statefulSet: StatefulSet): Rollout {
  const { name } = statefulSet.metadata;
  const changes = changed(pod, statefulSet).join(', ');
  return {
    kind: 'surge',
    message: `Starting pod ${name}-1 to serve while pod ${name}-0 restarts to apply ${changes}.`,
  };
}

/**
 * Whether the restart leaves no serving pod, so that it must wait for a node that is itself restarting. False if the
 * second pod could not be scheduled: during a wait, that pod would take the Kubernetes node that the restarting node
 * needs.
 */
export function endsService({ pod, twin, alone, atOnce }: Restart, pods: readonly Pod[]): boolean {
  const serving = pods.filter(podIsReady);
  return !alone && !atOnce && serving.length > 0 && serving.every((one) => one === pod || one === twin);
}

export function rolloutEventMessage(decision: Rollout): string | undefined {
  if (decision.kind === 'restart') {
    const { pod, twin, why } = decision;
    return `Restarting pod ${pod.metadata.name}${twin ? ` and pod ${twin.metadata.name} at the same time` : ''} to apply ${why}.`;
  }
  return decision.kind === 'surge' || decision.kind === 'settle' ? decision.message : undefined;
}

const waitFor = (tessera: string): Rollout => ({
  kind: 'wait',
  message: `TesseraNode ${tessera} is restarting, and only one Tessera restarts at a time.`,
});

interface Revision {
  readonly pod: Pod;
  readonly revision: ReturnType<typeof podRevision>;
  readonly ready: boolean;
}

/**
 * Time for a second pod to be scheduled. It is short because, with one consortium pod per Kubernetes node, a pending
 * pod would take the place of the next pod that restarts.
 */
const SCHEDULE_TIMEOUT_MS = 20_000;
/** A second pod unscheduled for this long has lost its place, or the operator was down. It is tried again. */
const RESCHEDULE_AFTER_MS = 60_000;

/**
 * Decides the next step of a restart with a second pod. It depends only on cluster state, so a new operator process can
 * continue. Other Tesseras wait meanwhile (see `isSurging`), so only the lock is checked.
 * @param age milliseconds since the second pod was requested
 */
function surging(
  statefulSet: StatefulSet,
  revisions: readonly Revision[],
  age: number,
  lockedBy: string | undefined,
): Rollout {
  const isFirst = ({ pod }: Revision) => pod.metadata.name === podName(statefulSet.metadata.name);
  const first = revisions.find(isFirst);
  const second = revisions.find((one) => !isFirst(one));
  const settle = (why: string): Rollout => ({ kind: 'settle', message: `Removing the second pod. ${why}.` });
  const isIncompatible = (one: Revision) => mayServeBeside(one.pod, statefulSet.spec?.template) === false;
  // This applies even while the first pod is missing, because it returns with the new template.
  if (second && isIncompatible(second)) return settle(INCOMPATIBLE);
  if (!first) return { kind: 'underway' };
  const { pod, revision, ready } = first;
  if (ready && isIncompatible(first)) return settle(INCOMPATIBLE);
  if (ready && revision === 'current') return settle(`Pod ${pod.metadata.name} is updated and serving`);
  // Removing the outdated second pod also lets another Tessera take its turn.
  if (ready && second?.revision === 'outdated') return settle('Its pod template is outdated');
  if (revision === 'current') return { kind: 'underway' };
  if (!ready) return restart(pod, statefulSet, 'The pod is not Ready, so the restart interrupts nothing');
  const unscheduled = !second || podProblem(second.pod)?.kind === 'unschedulable';
  if (!second?.ready && !(unscheduled && age > SCHEDULE_TIMEOUT_MS)) return { kind: 'underway' };
  if (unscheduled && age > RESCHEDULE_AFTER_MS) return surge(pod, statefulSet);
  if (lockedBy) return waitFor(lockedBy);
  if (second?.ready) return restart(pod, statefulSet, `Pod ${second.pod.metadata.name} serves during the restart`);
  return {
    ...restart(pod, statefulSet, 'A second pod could not be scheduled to serve during the restart'),
    alone: true,
  };
}

/**
 * Whether a Tessera is between two steps of a restart with a second pod. Other Tesseras then wait although all its pods
 * serve, unless the next step is overdue.
 */
export function isSurging(statefulSet: StatefulSet | undefined, pods: readonly Pod[], now: Date): boolean {
  const since = surgeSince(statefulSet);
  if (!since || !pods.every(podIsReady)) return false;
  const last = Math.max(...[since, ...pods.flatMap((pod) => readySince(pod) ?? [])].map((time) => time.getTime()));
  return now.getTime() - last <= POD_WAIT_MS;
}

/** Like `restartIsOver`, but a failing second pod also ends the turn, because the first pod keeps serving. */
export function turnIsOver(
  { tessera, statefulSet, pods, now }: Pick<TesseraObservation, 'tessera' | 'statefulSet' | 'pods' | 'now'>,
  deleted: string | undefined,
): boolean {
  if (isStillDown(tessera.status?.baseline, pods)) return true;
  if (surgeSince(statefulSet)) return pods.some((pod) => !podIsReady(pod) && isGivenUp(pod, now));
  return restartIsOver(pods, tessera.spec.replicas, deleted, now);
}

/**
 * Whether other Tesseras may restart: the deleted pod has been replaced, and each pod is Ready or has failed in a way
 * that waiting does not fix. An unschedulable pod is awaited for up to five minutes, because a new Kubernetes node may
 * be starting.
 * @param deleted UID of the deleted pod
 */
export function restartIsOver(pods: readonly Pod[], replicas: number, deleted: string | undefined, now: Date): boolean {
  const replaced = pods.length >= replicas && pods.every(({ metadata }) => metadata.uid !== deleted);
  return replaced && pods.every((pod) => podIsReady(pod) || isGivenUp(pod, now));
}

function isGivenUp(pod: Pod, now: Date): boolean {
  return hasFailed(pod, now) || isStranded(pod, now);
}

const restart = (pod: Pod, statefulSet: StatefulSet, why: string): Restart => ({
  kind: 'restart',
  pod,
  why: `${changed(pod, statefulSet).join(', ')}. ${why}`,
});

/** Tessera reads all of these only at startup. */
function changed(pod: Pod, statefulSet: StatefulSet): string[] {
  const template = statefulSet.spec?.template;
  const differs = (get: (of: PodTemplateSpec | undefined) => unknown) =>
    JSON.stringify(get(pod)) !== JSON.stringify(get(template));
  const annotation = (name: string) => (of: PodTemplateSpec | undefined) => of?.metadata?.annotations?.[name];
  const image = (of: PodTemplateSpec | undefined) => requestedImages(of).get('tessera');
  const changes = [
    ...(differs(annotation(CERTIFICATE_ANNOTATION)) ? ['a new certificate'] : []),
    ...(differs(annotation(TRUSTS_ANNOTATION)) ? ['updated member CAs'] : []),
    ...(differs(annotation(PASSWORD_ANNOTATION)) ? ['a new database password'] : []),
    ...(differs(configSecretNameOf) ? ['a new configuration (members, keys, database or node CA)'] : []),
    ...(differs(image) ? ['a new image'] : []),
  ];
  return changes.length > 0 ? changes : ['a new pod template'];
}

export function configSecretNameOf(of: PodTemplateSpec | undefined): string | undefined {
  const volumes = of?.spec?.volumes ?? [];
  return volumes.find(({ name }) => name === 'config')?.secret?.secretName;
}
