import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import { PERSISTENTVOLUMECLAIMS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { quote, rejectionOf } from '../../runtime/rejection.ts';
import type { ControllerDeps } from '../deps.ts';

/** A spec's size cannot be lowered again, so a volume that can never be expanded must not block condition Ready. */
const CANNOT_GROW = /must support resize/;

/**
 * Expands a volume by patching its PVC, because a StatefulSet's claim template is immutable. If the storage class or a
 * quota refuses, condition Applied and an event report it, and reconciliation continues.
 */
export async function growVolume(
  { client, informers, events, rejections }: Pick<ControllerDeps, 'client' | 'informers' | 'events' | 'rejections'>,
  owner: KubeObject,
  claimName: string,
  size: string | number,
): Promise<void> {
  const key = { namespace: owner.metadata.namespace!, name: claimName };
  // The PVC of a signer's database lacks the label that the cache selects.
  const claim = informers.of(PERSISTENTVOLUMECLAIMS).get(key) ?? (await client.get(PERSISTENTVOLUMECLAIMS, key));
  const present = claim?.spec?.resources?.requests?.storage;
  const [current, desired] = [parseQuantity(present), parseQuantity(size)];
  if (current === undefined || desired === undefined || current >= desired) return;
  try {
    await client.patch(PERSISTENTVOLUMECLAIMS, key, { spec: { resources: { requests: { storage: String(size) } } } });
  } catch (error) {
    if (!(error instanceof KubeApiError && rejectionOf(error))) throw error;
    const message = `PersistentVolumeClaim ${claimName} cannot be expanded from ${present} to ${size}: ${quote(error.serverMessage)}`;
    const reason = 'VolumeNotGrown';
    if (rejections) rejections.add({ reason, message }, CANNOT_GROW.test(message));
    else events.event(owner, { type: 'Warning', reason, message, action: 'Grow' });
  }
}
