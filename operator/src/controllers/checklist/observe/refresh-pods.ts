import { PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import type { Observations, PodObservation } from '../observations.ts';
import { podObservation } from './pods.ts';

/**
 * Refreshes the pods at the end of a round. A round takes seconds, and a pod that starts terminating meanwhile stops
 * responding. Its earlier state would make that look like a failure.
 */
export function refreshPods({ informers, now }: ReadDeps<'now'>, observed: Observations): Observations {
  const refresh = <T extends { readonly pod?: Reading<PodObservation> }>(namespace: string, of: T): T => {
    if (of.pod === undefined || 'error' in of.pod) return of;
    const { at, value } = of.pod;
    const found = informers.of(PODS).get({ namespace, name: value.name });
    const pod = found && podObservation(found);
    if (pod?.uid === value.uid) return { ...of, pod: { at: now(), value: pod } };
    // The pod is gone, and a successor may have its name. Keep the old observation and its time, marked as terminating.
    return { ...of, pod: { at, value: { ...value, endsAt: value.endsAt ?? at.toISOString() } } };
  };
  return {
    ...observed,
    nodes: observed.nodes.map((node) => refresh(node.namespace, node)),
    tesseras: observed.tesseras.map((one) => ({ ...one, pods: one.pods.map((pod) => refresh(one.namespace, pod)) })),
    signers: observed.signers.map((one) => ({
      ...one,
      gateways: one.gateways.map((gateway) => refresh(one.namespace, gateway)),
    })),
  };
}
