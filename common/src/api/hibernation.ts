/** Reads the state of a hibernation from stored status, for the operator and the plugin. See docs/adr/0095. */
import type { Condition } from '../kube/types.ts';
import type { Consortium } from './consortium.ts';

/** Reason of condition Ready. The condition is True, so that GitOps tools treat the state as intended. */
export const HIBERNATED = 'Hibernated';

/** Reason of condition Ready while pods are still stopping, or a deleted validator waits for its vote. */
export const HIBERNATING = 'Hibernating';

/** Whether the Consortium's pods are stopped or being stopped. One that is created with `hibernate` starts none. */
export function isHibernating(consortium: Pick<Consortium, 'spec' | 'status'> | undefined): boolean {
  const { spec, status } = consortium ?? {};
  return status?.hibernation !== undefined || (spec?.hibernate === true && (status?.observedGeneration ?? -1) < 0);
}

type Resource = { readonly status?: { readonly conditions?: readonly Condition[] | undefined } | undefined };

/** Returns the message of condition Ready if it says that the pods are stopped or stopping. */
export function hibernationMessage(resource: Resource | undefined): string | undefined {
  const ready = resource?.status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.reason === HIBERNATED || ready?.reason === HIBERNATING ? ready.message : undefined;
}

/** Whether the resource is Ready because it works, and not because it is stopped as requested. */
export function reportsServing(resource: Resource | undefined): boolean {
  const ready = resource?.status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'True' && ready.reason !== HIBERNATED;
}
