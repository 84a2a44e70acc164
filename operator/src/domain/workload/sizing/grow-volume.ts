import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { PersistentVolumeClaim } from '@quorum-operator/common/kube/manifests.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import { PERSISTENTVOLUMECLAIMS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { quote, rejectionOf } from '../../../runtime/rejection.ts';
import type { ControllerDeps } from '../../deps.ts';

/** A volume that can never be expanded still works, so it does not block condition Ready. */
const CANNOT_GROW = /must support resize/;

/**
 * Expands a volume by patching its PVC, because a StatefulSet's claim template is immutable. If the storage class or a
 * quota refuses, condition Applied and an event report it, and reconciliation continues. `status.volumeSize` then lets
 * admission accept the earlier size again.
 */
export async function growVolume(
  { client, informers, events, rejections }: Pick<ControllerDeps, 'client' | 'informers' | 'events' | 'rejections'>,
  owner: KubeObject,
  claimName: string,
  size: string | number,
): Promise<void> {
  const key = { namespace: owner.metadata.namespace, name: claimName };
  // The PVC of a signer's database lacks the label that the cache selects.
  const claim = informers.of(PERSISTENTVOLUMECLAIMS).get(key) ?? (await client.get(PERSISTENTVOLUMECLAIMS, key));
  const present = claim?.spec?.resources?.requests?.storage;
  const [current, desired] = [parseQuantity(present), parseQuantity(size)];
  if (current === undefined || desired === undefined) return;
  const report = (volumeSize: unknown, cause: string, leavesReady: boolean): void => {
    const message = `PersistentVolumeClaim ${claimName} cannot be expanded from ${volumeSize} to ${size}: ${cause} To withdraw the expansion, set the size back to ${volumeSize}.`;
    const reason = 'VolumeNotGrown';
    if (rejections) rejections.add({ reason, message }, leavesReady);
    else events.event(owner, { type: 'Warning', reason, message, action: 'Grow' });
    rejections?.addStatus({ volumeSize: String(volumeSize) });
  };
  const refusal = driverRefusal(claim!);
  // Kubernetes lowers a claim's request only to a size above its capacity.
  if (refusal ? desired <= parseQuantity(refusal.capacity)! : current >= desired) return;
  if (refusal && current === desired) return report(refusal.capacity, refusal.cause, true);
  try {
    await client.patch(PERSISTENTVOLUMECLAIMS, key, { spec: { resources: { requests: { storage: String(size) } } } });
  } catch (error) {
    if (!(error instanceof KubeApiError && rejectionOf(error))) throw error;
    report(refusal?.capacity ?? present, quote(error.serverMessage), CANNOT_GROW.test(error.serverMessage));
  }
}

/** Finds an expansion that the API server accepted and the storage driver then gave up. */
function driverRefusal({ status }: PersistentVolumeClaim): { capacity: string | number; cause: string } | undefined {
  const [state, capacity] = [status?.allocatedResourceStatuses?.storage, status?.capacity?.storage];
  if (!state?.endsWith('Infeasible') || capacity === undefined) return undefined;
  const error = status?.conditions?.find(({ type }) => type.endsWith('ResizeError'))?.message;
  return { capacity, cause: quote(error ?? state) };
}
