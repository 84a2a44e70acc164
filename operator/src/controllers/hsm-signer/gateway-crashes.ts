import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { reasons } from '../../domain/reasons/hsm-signer.ts';
import { crashOf } from '../../domain/workload/pod-status/crash.ts';
import { containerStatuses } from '../../domain/workload/pod-status/pod.ts';
import { getCondition, type Verdict } from '../../runtime/conditions.ts';
import type { SignerObservation } from './observation.ts';

const GATEWAY = 'door';

/** How long a gateway must run after a crash before the signer is Ready again. */
const RECOVERY_MS = 60_000;

/**
 * Reports a signer whose gateways all crash repeatedly. A signer without nodes, and one whose
 * gateway starts or has exited once, passes. Nodes wait for the token and never for Ready, so a repair rolls out.
 */
export function crashVerdict({ signer, gatewayPods, gateways = [] }: SignerObservation): Verdict | undefined {
  if (!gatewayPods?.pods.length) return undefined;
  const before = getCondition(signer.status?.conditions, 'Ready');
  const wasFailing = before?.reason === reasons.SignersFailing;
  const crashes = gatewayPods.pods.map((pod) => {
    const responds = gateways.some(({ dns, error }) => dns?.pod === pod.metadata.name && !error);
    const crash = crashOf(withoutGeth(pod), responds ? { [GATEWAY]: true } : {});
    if (crash?.repeats) return `Every signing gateway keeps crashing. Pod ${pod.metadata.name}: ${crash.message}`;
    return wasFailing && restartedRecently(pod, gatewayPods.now) ? before.message : undefined;
  });
  if (crashes.includes(undefined)) return undefined;
  return { kind: 'failing', reason: reasons.SignersFailing, message: crashes.sort()[0]! };
}

/** Drops the containers that start after a node's gateway. Their crashes are the QuorumNode's problem. */
function withoutGeth(pod: Pod): Pod {
  const init = pod.status?.initContainerStatuses ?? [];
  const gateway = init.findIndex(({ name }) => name === GATEWAY);
  if (gateway < 0) return pod;
  return {
    ...pod,
    status: { ...pod.status, initContainerStatuses: init.slice(0, gateway + 1), containerStatuses: [] },
  };
}

/** A gateway that runs out of memory serves for some seconds between its crashes. */
function restartedRecently(pod: Pod, now: Date): boolean {
  const { state, lastState } = containerStatuses(pod).find(({ name }) => name === GATEWAY) ?? {};
  return !!lastState?.terminated && now.getTime() - Date.parse(state?.running?.startedAt ?? '') < RECOVERY_MS;
}
