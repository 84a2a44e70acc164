import type { ConsortiumObservation, DocumentObservation } from './observations.ts';

/** Required documents, by their names in `spec.documents`. */
const DOCUMENTS = ['joining', 'governance', 'intellectualProperty', 'liability', 'memberships', 'activities'] as const;

/** Returns a subject for each required document, whether or not it is declared. */
export function documentsOf({ declared }: ConsortiumObservation): DocumentObservation[] {
  return DOCUMENTS.map((name) => ({
    kind: 'Document',
    namespace: '',
    name,
    organization: '',
    declared: declared.spec.documents?.[name],
  }));
}
