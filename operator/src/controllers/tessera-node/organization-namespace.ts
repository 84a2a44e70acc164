import { namespaceOf, organizationOf } from '../../domain/workload/membership.ts';
import type { TesseraObservation } from './observation.ts';

/**
 * Returns the organization's namespace, which holds its CA, nodes and signers. It is the TesseraNode's own namespace
 * unless Tessera has a dedicated one.
 */
export function organizationNamespaceOf({
  tessera,
  consortium,
}: Pick<TesseraObservation, 'tessera' | 'consortium'>): string {
  const organization = organizationOf(tessera, consortium);
  const own = tessera.metadata.namespace!;
  return consortium && organization && tessera.spec.segment === 'Namespace'
    ? namespaceOf(consortium, organization)
    : own;
}
