import { GATEWAY, HSM_DAEMON, TESSERA_SIDECAR } from '@quorum-operator/common/base/names.ts';
import type { PodObservation } from '../observations.ts';
import type { WithPods } from '../transient.ts';

/** The containers that the operator gives each kind of pod. */
const DECLARED: Record<WithPods['kind'], Record<'running' | 'init', readonly string[]>> = {
  QuorumNode: { running: ['geth', GATEWAY], init: ['hsm-module', 'data-copy', 'genesis-init'] },
  TesseraNode: { running: ['tessera', TESSERA_SIDECAR], init: ['driver', 'keys'] },
  HsmSigner: { running: [GATEWAY], init: ['hsm-module'] },
};

/**
 * Describes the containers, code hooks and host access that the operator did not give a pod. The pod template cannot
 * serve as the reference, because a webhook can change that too.
 * @param daemons the HSM daemon's container, if the pod should have one
 */
export function additionsTo(pod: PodObservation, kind: WithPods['kind'], daemons: readonly string[]): string[] {
  const { running, init } = DECLARED[kind];
  const containers = pod.containers.filter(({ name }) => !running.includes(name) && !daemons.includes(name));
  // The user declares the daemon's variables, and vendors need LD_LIBRARY_PATH.
  const hooks = pod.codeHooks.filter(({ container }) => container !== HSM_DAEMON);
  return [
    ...containers.map(({ name }) => `undeclared container ${name}`),
    ...pod.initContainers.filter((name) => !init.includes(name)).map((name) => `undeclared init container ${name}`),
    ...hooks.map(({ container, setting }) => `${setting} in container ${container}`),
    ...pod.hostAccess,
  ];
}
