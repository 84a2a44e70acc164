import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { CERTIFICATE_ANNOTATION, TRUSTS_ANNOTATION } from '../../domain/pki/annotations.ts';
import { hasFailed, isStranded, PATIENCE_MS } from '../../domain/tessera/pod-state.ts';
import { podIsReady, podName, podRevision, podTrouble, readySince } from '../../domain/workload/pod.ts';
import { isStillDown } from './baseline.ts';
import { PASSWORD_ANNOTATION, surgeSince } from './build/stateful-set.ts';
import { suspectImage } from './failed-images.ts';
import type { TesseraObservation } from './observation.ts';
import { mayServeBeside } from './payloads.ts';

export { failedImages } from './failed-images.ts';

export type Rollout =
  | { readonly kind: 'none' }
  | { readonly kind: 'underway' }
  /** A second pod is to come, and to serve while this one restarts. */
  | { readonly kind: 'surge'; readonly message: string }
  /** The second pod is to go. */
  | { readonly kind: 'settle'; readonly message: string }
  | Restart
  /** `forNodes`: the restart goes ahead as soon as the nodes that use this Tessera have stopped. */
  | { readonly kind: 'wait'; readonly message: string; readonly forNodes?: true };

export interface Restart {
  readonly kind: 'restart';
  readonly pod: KubeObject;
  readonly why: string;
  /** The second pod found no place and is to go before. */
  readonly alone?: boolean;
  /** Stops at the same time, since neither may serve beside what is new. */
  readonly twin?: KubeObject | undefined;
  /** Nobody's turn is waited for: what is new has started beside it. */
  readonly atOnce?: boolean;
}

/**
 * Whether an outdated pod may be restarted now: at any time when it does not serve, else while its twin serves and no other manager
 * of the consortium restarts; but not into an image with which another manager did not come up. A single pod gets a twin for that time. Where old and new
 * ones cannot read the same payloads, all old ones stop first.
 * @param outagePlanned its nodes are being stopped, so it neither yields its turn nor tries a second pod again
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
  const apart = pods.filter((pod) => mayServeBeside(pod, statefulSet.spec?.template) === false);
  if (apart.length > 0 && apart.length < pods.length) return { ...stopAll(apart, statefulSet), atOnce: true };
  const outdated = revisions.filter(({ revision }) => revision === 'outdated');
  const suspect = outdated.flatMap(({ pod }) => suspectImage(observation, pod) ?? [])[0];
  if (suspect) return { kind: 'wait', message: suspect };
  const busy = outagePlanned ? lockedBy : (restartingElsewhere ?? lockedBy);
  if (apart.length > 1) return busy && pods.some(podIsReady) ? waitFor(busy) : stopAll(apart, statefulSet);
  const idle = outdated.find(({ ready }) => !ready);
  if (idle) return restart(idle.pod, statefulSet, 'The pod is not Ready, so the restart interrupts nothing');
  if (revisions.some(({ ready }) => !ready) || pods.length < (statefulSet.spec?.replicas ?? 1))
    return { kind: 'underway' };
  if (outdated.length === 0) return { kind: 'none' };
  if (busy) return waitFor(busy);
  const { pod } = outdated[0]!;
  if (pods.length > 1) return restart(pod, statefulSet, 'The other replica keeps serving');
  if (apart.length > 0) return stopAll(apart, statefulSet);
  if (!outagePlanned && mayServeBeside(pod, statefulSet.spec?.template)) return surge(pod, statefulSet);
  return restart(pod, statefulSet, 'No other Tessera is restarting');
}

const APART = 'Old and new pods cannot read the same payloads, so they must not serve at the same time';

function stopAll([pod, twin]: readonly KubeObject[], statefulSet: KubeObject): Restart {
  return { ...restart(pod!, statefulSet, APART), twin };
}

function surge(pod: KubeObject, statefulSet: KubeObject): Rollout {
  const { name } = statefulSet.metadata;
  const news = changed(pod, statefulSet).join(', ');
  return { kind: 'surge', message: `Starting pod ${name}-1 to serve while pod ${name}-0 restarts to apply ${news}.` };
}

/**
 * Whether nobody serves the manager's nodes until its pod is back, so that it waits for one that is away itself. It does not where a second pod found no place: that one
 * would go on to look for one, and take the node's.
 */
export function endsService({ pod, twin, alone, atOnce }: Restart, pods: readonly KubeObject[]): boolean {
  const serving = pods.filter(podIsReady);
  return !alone && !atOnce && serving.length > 0 && serving.every((one) => one === pod || one === twin);
}

/** What the event says of a step; undefined for none. */
export function stepTaken(decision: Rollout): string | undefined {
  if (decision.kind === 'restart') {
    const { pod, twin, why } = decision;
    return `Restarting pod ${pod.metadata.name}${twin ? ` and pod ${twin.metadata.name} at the same time` : ''} to apply ${why}.`;
  }
  return decision.kind === 'surge' || decision.kind === 'settle' ? decision.message : undefined;
}

const waitFor = (manager: string): Rollout => ({
  kind: 'wait',
  message: `TesseraNode ${manager} is restarting, and only one Tessera restarts at a time.`,
});

interface Revision {
  readonly pod: KubeObject;
  readonly revision: ReturnType<typeof podRevision>;
  readonly ready: boolean;
}

/**
 * How long a second pod may look for a machine. Not long: where each machine has one pod of the consortium, it would take the place of the next
 * one that restarts.
 */
const PLACE_MS = 20_000;
/** After that it had a place and lost it, or no operator ran: it may look anew. */
const PLACE_LOST_MS = 60_000;

/**
 * The next step of a restart with a second pod. All of it follows from what is there, so that another process of the operator goes on with it; others
 * wait meanwhile (isSurging), so of them only the lock is asked.
 * @param age of the second pod, ms
 */
function surging(
  statefulSet: KubeObject,
  revisions: readonly Revision[],
  age: number,
  lockedBy: string | undefined,
): Rollout {
  const isFirst = ({ pod }: Revision) => pod.metadata.name === podName(statefulSet.metadata.name);
  const first = revisions.find(isFirst);
  const second = revisions.find((one) => !isFirst(one));
  const settle = (why: string): Rollout => ({ kind: 'settle', message: `Removing the second pod. ${why}.` });
  const isApart = (one: Revision) => mayServeBeside(one.pod, statefulSet.spec?.template) === false;
  // Also while the first one is away: it comes back with what is new.
  if (second && isApart(second)) return settle(APART);
  if (!first) return { kind: 'underway' };
  const { pod, revision, ready } = first;
  if (ready && isApart(first)) return settle(APART);
  if (ready && revision === 'current') return settle(`Pod ${pod.metadata.name} is updated and serving`);
  // Another manager may have its turn.
  if (ready && second?.revision === 'outdated') return settle('Its pod template is outdated');
  if (revision === 'current') return { kind: 'underway' };
  if (!ready) return restart(pod, statefulSet, 'The pod is not Ready, so the restart interrupts nothing');
  const noPlace = !second || podTrouble(second.pod)?.kind === 'unschedulable';
  if (!second?.ready && !(noPlace && age > PLACE_MS)) return { kind: 'underway' };
  if (noPlace && age > PLACE_LOST_MS) return surge(pod, statefulSet);
  if (lockedBy) return waitFor(lockedBy);
  if (second?.ready) return restart(pod, statefulSet, `Pod ${second.pod.metadata.name} serves during the restart`);
  return {
    ...restart(pod, statefulSet, 'A second pod could not be scheduled to serve during the restart'),
    alone: true,
  };
}

/**
 * Whether another manager is between two steps of a restart with a second pod, so that ours waits although all of its pods serve. The next step takes
 * it a moment; who does not take it is not waited for.
 */
export function isSurging(statefulSet: KubeObject | undefined, pods: readonly KubeObject[], now: Date): boolean {
  const since = surgeSince(statefulSet);
  if (!since || !pods.every(podIsReady)) return false;
  const last = Math.max(...[since, ...pods.flatMap((pod) => readySince(pod) ?? [])].map((time) => time.getTime()));
  return now.getTime() - last <= PATIENCE_MS;
}

/** Whether a manager's turn is over, see restartIsOver; with a second pod that fails it is, too: the first one serves on. */
export function turnIsOver(
  { tessera, statefulSet, pods, now }: Pick<TesseraObservation, 'tessera' | 'statefulSet' | 'pods' | 'now'>,
  deleted: string | undefined,
): boolean {
  if (isStillDown(tessera.status?.baseline, pods)) return true;
  if (surgeSince(statefulSet)) return pods.some((pod) => !podIsReady(pod) && isGivenUp(pod, now));
  return restartIsOver(pods, tessera.spec.replicas, deleted, now);
}

/**
 * Whether others may restart after a manager: its pods are there again without the one that was deleted, and each serves, or fails for a reason that
 * no waiting mends. An unschedulable pod is waited for, up to five minutes: a new Kubernetes node may be on its way.
 * @param deleted uid of that pod
 */
export function restartIsOver(
  pods: readonly KubeObject[],
  replicas: number,
  deleted: string | undefined,
  now: Date,
): boolean {
  const replaced = pods.length >= replicas && pods.every(({ metadata }) => metadata.uid !== deleted);
  return replaced && pods.every((pod) => podIsReady(pod) || isGivenUp(pod, now));
}

function isGivenUp(pod: KubeObject, now: Date): boolean {
  return hasFailed(pod, now) || isStranded(pod, now);
}

const restart = (pod: KubeObject, statefulSet: KubeObject, why: string): Restart => ({
  kind: 'restart',
  pod,
  why: `${changed(pod, statefulSet).join(', ')}. ${why}`,
});

/** What is new for a pod, for the event that tells of its restart. Tessera reads all of it at its start only. */
function changed(pod: KubeObject, statefulSet: KubeObject): string[] {
  const template = statefulSet.spec?.template;
  const differs = (get: (of: KubeObject | undefined) => unknown) =>
    JSON.stringify(get(pod)) !== JSON.stringify(get(template));
  const annotation = (name: string) => (of: KubeObject | undefined) => of?.metadata?.annotations?.[name];
  const image = (of: KubeObject | undefined) => of?.spec?.containers?.map((one: { image: string }) => one.image);
  const news = [
    ...(differs(annotation(CERTIFICATE_ANNOTATION)) ? ['a new certificate'] : []),
    ...(differs(annotation(TRUSTS_ANNOTATION)) ? ['updated member CAs'] : []),
    ...(differs(annotation(PASSWORD_ANNOTATION)) ? ['a new database password'] : []),
    ...(differs(configurationOf) ? ['a new configuration (members, keys, database or node CA)'] : []),
    ...(differs(image) ? ['a new image'] : []),
  ];
  return news.length > 0 ? news : ['a new pod template'];
}

/** Secret with what a pod, or a template, reads at its start. */
export function configurationOf(of: KubeObject | undefined): string | undefined {
  const volumes = (of?.spec?.volumes ?? []) as { name: string; secret?: { secretName?: string } }[];
  return volumes.find(({ name }) => name === 'config')?.secret?.secretName;
}
