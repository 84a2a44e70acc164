import { isServing, isStranded } from '../../../domain/tessera/pod-state.ts';
import { surgeSince } from '../build/stateful-set.ts';
import type { TesseraObservation } from '../observation.ts';
import { suspectImage } from './failed-images.ts';

/** Eviction state of a serving pod on a cordoned Kubernetes node. Budgets never protect a pod that is not Ready. */
export type Drain =
  /** No serving pod is on a cordoned node, or the normal budget for two replicas allows its eviction. */
  | { readonly kind: 'none' }
  /** Eviction would cause an outage that the replacement pod would not end. */
  | { readonly kind: 'held'; readonly message: string }
  /** The pod needs an eviction turn, but another Tessera is temporarily down. */
  | { readonly kind: 'waiting'; readonly message: string }
  /** The pod needs an eviction turn and may take one. */
  | { readonly kind: 'due'; readonly message: string };

export function drain(observation: TesseraObservation): Drain {
  const { tessera, statefulSet, pods, cordoned, restartingElsewhere, pendingElsewhere, now } = observation;
  const pod = pods.find((one) => isServing(one) && cordoned?.includes(one.spec?.nodeName ?? ''));
  if (!pod) return { kind: 'none' };
  const subject = `Kubernetes node ${pod.spec.nodeName} is cordoned or being removed, and pod ${pod.metadata.name}`;
  const held = (why: string): Drain => ({ kind: 'held', message: `${subject} cannot be evicted ${why}` });
  const waiting = (condition: string): Drain => ({
    kind: 'waiting',
    message: `${subject} cannot be evicted until ${condition}.`,
  });

  if (observation.retained?.risks.VolumeTerminating) return held('while its claim is Terminating.');
  if (tessera.spec.replicas > 1) {
    const redundant = pods.filter(isServing).length > 1;
    return redundant ? { kind: 'none' } : held('until the other replica is Ready. Repair it or make room for it.');
  }
  const otherPod = pods.find((other) => other !== pod);
  if (surgeSince(statefulSet) && !(otherPod && isStranded(otherPod, now)))
    return held('until the restart with a second pod has finished. If a pod fails, correct or revert the change.');
  if (suspectImage(observation, pod)) return held('while its replacement would get an image that has failed.');
  if (restartingElsewhere) return waiting(`TesseraNode ${restartingElsewhere} has restarted`);
  if (pendingElsewhere)
    return waiting(`the pod of TesseraNode ${pendingElsewhere} is scheduled, for at most five minutes`);
  return { kind: 'due', message: `${subject} can be evicted in turn with the other Tessera pods.` };
}
