import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import { PERSISTENTVOLUMECLAIMS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { quote, rejectionOf } from '../../runtime/rejection.ts';
import type { ControllerDeps } from '../deps.ts';

/** The size in a spec cannot be lowered again, so a volume that can never grow must not keep its resource from being Ready. */
const CANNOT_GROW = /must support resize/;

/**
 * Asks for a larger volume at its claim, since nobody can change the claim template of a StatefulSet. A storage class that cannot grow volumes, or a quota, refuses
 * that until a person changes something: condition Applied and an event report it, and the other steps go on.
 */
export async function growVolume(
  { client, informers, events, rejections }: Pick<ControllerDeps, 'client' | 'informers' | 'events' | 'rejections'>,
  owner: KubeObject,
  claimName: string,
  size: string | number,
): Promise<void> {
  const key = { namespace: owner.metadata.namespace!, name: claimName };
  // that of a signer's database has no label by which it would be in the cache
  const claim = informers.of(PERSISTENTVOLUMECLAIMS).get(key) ?? (await client.get(PERSISTENTVOLUMECLAIMS, key));
  const present: unknown = claim?.spec?.resources?.requests?.storage;
  const [has, wanted] = [parseQuantity(present), parseQuantity(size)];
  if (has === undefined || wanted === undefined || has >= wanted) return;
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
