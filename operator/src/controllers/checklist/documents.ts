import type { ConsortiumSeen, DocumentSeen } from './observations.ts';

/** Documents that a consortium has to have, by their names in `spec.documents`. */
const DOCUMENTS = ['joining', 'governance', 'intellectualProperty', 'liability', 'memberships', 'activities'] as const;

/** Each of them, whether it is there or not. */
export function documentsOf({ declared }: ConsortiumSeen): DocumentSeen[] {
  return DOCUMENTS.map((name) => ({
    kind: 'Document',
    namespace: '',
    name,
    organization: '',
    declared: declared.spec.documents?.[name],
  }));
}
