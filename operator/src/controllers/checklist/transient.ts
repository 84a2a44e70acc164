import type { NodeSeen, ReplicaSeen, Seen, SignerSeen, Subject, TesseraSeen } from './observations.ts';

/** What has pods. */
export type WithPods = NodeSeen | TesseraSeen | SignerSeen;

/** Seconds that a pod has to become Ready, and to be gone when its time is over: Tessera starts within a minute, and its image may be large. */
const PATIENCE_SECONDS = 300;
/** What a sidecar tells may be some seconds old, and so be from before its pod was Ready. */
const SETTLING_SECONDS = 10;

/**
 * Whether a pod starts or ends now, as of the moment at which it was seen: it has nothing to show yet, or no more. One that takes too long is
 * a pod like any other, whose answers are missing.
 */
export function isTransient({ pod, evidence }: Pick<ReplicaSeen, 'pod' | 'evidence'>): boolean {
  if (pod === undefined || 'error' in pod) return false;
  const { createdAt, readyAt, endsAt } = pod.value;
  const secondsSince = (time: string, at = pod.at) => (at.getTime() - Date.parse(time)) / 1000;
  if (endsAt !== undefined) return secondsSince(endsAt) < PATIENCE_SECONDS;
  if (createdAt === undefined || secondsSince(createdAt) >= PATIENCE_SECONDS) return false;
  // The pod is looked at last: what its sidecar told is older, the more so when that did not answer since.
  return readyAt === undefined || secondsSince(readyAt, evidence?.at) < SETTLING_SECONDS;
}

/** Pods of an object; of a signer those of its doors, whosever they are. */
export function podsOf(subject: WithPods): readonly ReplicaSeen[] {
  if (subject.kind === 'QuorumNode') return [subject];
  return subject.kind === 'TesseraNode' ? subject.pods : subject.doors;
}

/** No pod of the object can show anything now, so that what fails there may fail for that alone. */
export function isRestarting(subject: Subject): boolean {
  if (subject.kind === 'Consortium' || subject.kind === 'Organization' || subject.kind === 'Document') return false;
  const pods = podsOf(subject);
  return pods.length > 0 && pods.every(isTransient);
}

/** The same without the nodes that restart; undefined when none does. */
export function withoutRestarting(seen: Seen): Seen | undefined {
  const nodes = seen.nodes.filter((node) => !isTransient(node));
  return nodes.length === seen.nodes.length ? undefined : { ...seen, nodes };
}

/** Where an object has several pods, those that start or end are left out as long as there are others to go by. */
export function withoutTransient(seen: Seen): Seen {
  return {
    ...seen,
    tesseras: seen.tesseras.map((tessera) => ({ ...tessera, pods: lasting(tessera.pods) })),
    signers: seen.signers.map((signer) => {
      const doors = lasting(signer.doors);
      return { ...signer, doors, restarting: signer.doors.length - doors.length };
    }),
  };
}

function lasting<T extends ReplicaSeen>(pods: readonly T[]): readonly T[] {
  const others = pods.filter((pod) => !isTransient(pod));
  return others.length > 0 ? others : pods;
}
