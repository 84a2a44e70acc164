import type {
  NodeObservation,
  Observations,
  ReplicaObservation,
  SignerObservation,
  Subject,
  TesseraObservation,
} from './observations.ts';

export type WithPods = NodeObservation | TesseraObservation | SignerObservation;

/**
 * Time that a pod may take to become Ready, or to disappear after its deletion timestamp. Tessera starts within a
 * minute, and its image may be large.
 */
const TIMEOUT_SECONDS = 300;
/** A sidecar's evidence may be a few seconds old, and so predate the pod's readiness. */
const SETTLING_SECONDS = 10;

/**
 * Whether a pod was starting or stopping when it was observed, so that missing evidence is expected. A pod that takes
 * too long is treated like any other.
 */
export function isTransient({ pod, evidence }: Pick<ReplicaObservation, 'pod' | 'evidence'>): boolean {
  if (pod === undefined || 'error' in pod) return false;
  const { createdAt, readyAt, endsAt } = pod.value;
  const secondsSince = (time: string, at = pod.at) => (at.getTime() - Date.parse(time)) / 1000;
  if (endsAt !== undefined) return secondsSince(endsAt) < TIMEOUT_SECONDS;
  if (createdAt === undefined || secondsSince(createdAt) >= TIMEOUT_SECONDS) return false;
  // Use the time of the evidence. The pod is read last, and the evidence is older, especially if the sidecar has
  // stopped responding.
  return readyAt === undefined || secondsSince(readyAt, evidence?.at) < SETTLING_SECONDS;
}

/** For a signer these are its gateways' pods, which may belong to nodes. */
export function podsOf(subject: WithPods): readonly ReplicaObservation[] {
  if (subject.kind === 'QuorumNode') return [subject];
  return subject.kind === 'TesseraNode' ? subject.pods : subject.gateways;
}

/** Whether all of a subject's pods are starting or stopping, which alone may explain a failure. */
export function isRestarting(subject: Subject): boolean {
  if (subject.kind === 'Consortium' || subject.kind === 'Organization' || subject.kind === 'Document') return false;
  const pods = podsOf(subject);
  return pods.length > 0 && pods.every(isTransient);
}

/** Undefined if no node is restarting. */
export function withoutRestarting(observed: Observations): Observations | undefined {
  const nodes = observed.nodes.filter((node) => !isTransient(node));
  return nodes.length === observed.nodes.length ? undefined : { ...observed, nodes };
}

/** Removes a resource's starting and stopping pods, as long as it has another pod. */
export function withoutTransient(observed: Observations): Observations {
  return {
    ...observed,
    tesseras: observed.tesseras.map((tessera) => ({ ...tessera, pods: stablePods(tessera.pods) })),
    signers: observed.signers.map((signer) => {
      const gateways = stablePods(signer.gateways);
      return { ...signer, gateways, restarting: signer.gateways.length - gateways.length };
    }),
  };
}

function stablePods<T extends ReplicaObservation>(pods: readonly T[]): readonly T[] {
  const others = pods.filter((pod) => !isTransient(pod));
  return others.length > 0 ? others : pods;
}
