import { GATEWAY, HSM_DAEMON, labels, TESSERA_SIDECAR } from '@quorum-operator/common/base/names.ts';
import type { ContainerStatus, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { errorIn } from './log-error.ts';

export interface Exit {
  readonly exitCode?: number;
  readonly reason?: string;
  readonly message?: string;
}

export interface Crash {
  readonly container: string;
  readonly exitCode: number | undefined;
  /** False after the first exit, when the kubelet restarts the container immediately. */
  readonly repeats: boolean;
  /** Container and exit, without the error. Like `message`, it is the same in every phase of a crash loop. */
  readonly summary: string;
  /** A sentence with the container's error, or with the command that shows it. */
  readonly message: string;
}

/** Exit codes above this are 128 plus a signal number. The log of a killed process does not say why it was killed. */
const SIGNALS = 128;

/**
 * Finds a container in a crash loop, or else one that is restarting after its first exit. A crash loop has three
 * phases: the container waits in CrashLoopBackOff, runs briefly, and has just terminated.
 * @param responding whether each container responds, overriding the kubelet's `ready`: geth has no readiness probe, and a
 * sidecar is not ready while the main container is down
 */
export function crashOf(pod: Pod, responding: Readonly<Record<string, boolean>> = {}): Crash | undefined {
  const init = pod.status?.initContainerStatuses ?? [];
  const statuses: ContainerStatus[] = [
    ...init.filter(({ state }) => state?.terminated?.exitCode !== 0),
    ...(pod.status?.containerStatuses ?? []),
  ];
  const crashes = statuses.flatMap((status): Crash[] => {
    const { name, ready, restartCount = 0, state, lastState } = status;
    const backsOff = state?.waiting?.reason === 'CrashLoopBackOff';
    const restarts = state?.running && lastState?.terminated && !(responding[name] ?? ready);
    if (!backsOff && !state?.terminated && !(restarts && !hasServed(pod, status))) return [];
    const repeats = backsOff || restartCount >= (state?.terminated ? 1 : 2);
    return [describe(pod, name, state?.terminated ?? lastState?.terminated ?? {}, repeats)];
  });
  return crashes.find(({ repeats }) => repeats) ?? crashes[0];
}

export function crashMessage(pod: Pod, { name, lastState }: ContainerStatus): string {
  return describe(pod, name, lastState?.terminated ?? {}, true).message;
}

/** A pod stays Ready for a few probe periods after a restart. */
const PROBE_LAG_MS = 30_000;

/** If the pod's readiness changed well after this run began, an earlier exit did not cause the current problem. */
function hasServed(pod: Pod, { state }: ContainerStatus): boolean {
  const conditions = pod.status?.conditions ?? [];
  const changed = conditions.find(({ type }) => type === 'Ready')?.lastTransitionTime ?? '';
  return Date.parse(changed) > Date.parse(state?.running?.startedAt ?? '') + PROBE_LAG_MS;
}

function describe({ metadata }: Pod, container: string, exit: Exit, repeats: boolean): Crash {
  const { exitCode, reason, message = '' } = exit;
  const isOutOfMemory = reason === 'OOMKilled';
  const code = exitCode === undefined ? '' : `, ${repeats ? 'last ' : ''}exit code ${exitCode}`;
  const phase = repeats ? 'CrashLoopBackOff' : 'restarting';
  const summary = `container ${container}: ${phase}${code}${isOutOfMemory ? ' (OOMKilled)' : ''}`;
  // The runtime's own failure to start a process has exit code 128 and a message.
  const isKilled = exitCode !== undefined && exitCode > SIGNALS;
  const error = isKilled && !/FATAL ERROR|Fatal:/.test(message) ? undefined : errorIn(message);
  const logs = `kubectl logs ${metadata.name} -n ${metadata.namespace} -c ${container} --previous`;
  const cause = isOutOfMemory
    ? `it ran out of memory. ${memoryAdvice(container, metadata.labels?.[labels.component])}`
    : (error ?? `${isKilled ? 'it was killed, for example after a failed probe. See' : 'see'} ${logs}`);
  return { container, exitCode, repeats, summary, message: `${summary}: ${cause}` };
}

function memoryAdvice(container: string, component: string | undefined): string {
  const settings: Readonly<Record<string, string>> = {
    geth: 'spec.resources.limits.memory of the QuorumNode',
    tessera: 'spec.resources.limits.memory of the TesseraNode',
    [GATEWAY]: `spec.gateway.resources.limits.memory of the ${component === 'signer' ? 'HsmSigner' : 'QuorumNode'}`,
    [TESSERA_SIDECAR]: 'spec.sidecar.resources.limits.memory of the TesseraNode',
    [HSM_DAEMON]: 'spec.module.daemon.resources.limits.memory of the HsmSigner',
  };
  const setting = settings[container];
  return setting
    ? `Raise ${setting}.`
    : 'No field sets its limit. If its Kubernetes node has free memory, report a bug.';
}
