import { PODS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { Reading } from '../../../domain/backup/looks.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import type { PodSeen, Seen } from '../observations.ts';
import { podSeen } from './pods.ts';

/**
 * Everything as it was seen, with the pods as they are by now. Looks take seconds, in which a pod may begin to end: then its door and geth fall
 * silent for that, and the pod as it was before them would not tell.
 */
export function podsAgain({ informers, now }: Pick<ControllerDeps, 'informers' | 'now'>, seen: Seen): Seen {
  const again = <T extends { readonly pod?: Reading<PodSeen> }>(namespace: string, of: T): T => {
    if (of.pod === undefined || 'error' in of.pod) return of;
    const { at, value } = of.pod;
    const found = informers.of<KubeObject>(PODS).get({ namespace, name: value.name });
    const pod = found && podSeen(found);
    if (pod?.uid === value.uid) return { ...of, pod: { at: now(), value: pod } };
    // It is gone, and another one may have its name: what was seen is of one that has ended, and is as old as it was.
    return { ...of, pod: { at, value: { ...value, endsAt: value.endsAt ?? at.toISOString() } } };
  };
  return {
    ...seen,
    nodes: seen.nodes.map((node) => again(node.namespace, node)),
    tesseras: seen.tesseras.map((one) => ({ ...one, pods: one.pods.map((pod) => again(one.namespace, pod)) })),
    signers: seen.signers.map((one) => ({ ...one, doors: one.doors.map((door) => again(one.namespace, door)) })),
  };
}
