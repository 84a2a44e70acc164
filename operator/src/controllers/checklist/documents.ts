import type { ConsortiumObservation, DocumentObservation } from './observations.ts';

const DOCUMENTS = ['joining', 'governance', 'intellectualProperty', 'liability', 'memberships', 'activities'] as const;

export function documentsOf({ declared }: ConsortiumObservation): DocumentObservation[] {
  return DOCUMENTS.map((name) => ({
    kind: 'Document',
    namespace: '',
    name,
    organization: '',
    declared: declared.spec.documents?.[name],
  }));
}
