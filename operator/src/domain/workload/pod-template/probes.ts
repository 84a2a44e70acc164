import type { Container, Probe } from '@quorum-operator/common/kube/manifests.ts';

type TimedProbe = Probe & { readonly periodSeconds: number; readonly failureThreshold: number };

/**
 * Delays the liveness probe so that it kills a starting container no earlier than the startup probe would. Kubelets
 * from 1.35 can skip the startup probe after a container's restart (kubernetes/kubernetes#141155).
 */
export function slowStartProbes(
  startupProbe: TimedProbe,
  livenessProbe: TimedProbe,
): Pick<Container, 'startupProbe' | 'livenessProbe'> {
  const startSeconds = startupProbe.periodSeconds * startupProbe.failureThreshold;
  const failingSeconds = livenessProbe.periodSeconds * (livenessProbe.failureThreshold - 1);
  return { startupProbe, livenessProbe: { ...livenessProbe, initialDelaySeconds: startSeconds - failingSeconds } };
}
