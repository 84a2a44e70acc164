import { namespaceOf, organizationOf } from '@quorum-operator/common/api/membership.ts';
import type { TesseraObservation } from './observation.ts';

/** The organization's namespace holds its CA, nodes and signers. Tessera may run in a dedicated one instead. */
export function organizationNamespaceOf({
  tessera,
  consortium,
}: Pick<TesseraObservation, 'tessera' | 'consortium'>): string {
  const organization = organizationOf(tessera, consortium);
  const own = tessera.metadata.namespace;
  return consortium && organization && tessera.spec.segment === 'Namespace'
    ? namespaceOf(consortium, organization)
    : own;
}
