import { namespaceOf, organizationOf } from '../../domain/workload/membership.ts';
import type { TesseraObservation } from './observation.ts';

/**
 * Namespace of the organization itself: there are its authority, its nodes and its signers. It is the manager's own, unless the manager is in a
 * namespace for transaction managers alone.
 */
export function homeOf({ tessera, consortium }: Pick<TesseraObservation, 'tessera' | 'consortium'>): string {
  const organization = organizationOf(tessera, consortium);
  const own = tessera.metadata.namespace!;
  return consortium && organization && tessera.spec.segment === 'Namespace'
    ? namespaceOf(consortium, organization)
    : own;
}
