/** Converts what the operator would report to problems of a manifest. */
import type { SettingWarnings } from '@quorum-operator/operator/domain/workload/sizing/setting-warnings.ts';
import type { Finding } from '@quorum-operator/operator/runtime/finding.ts';
import { fieldPath, type Problem } from '../problem.ts';

/** The field to look at for a reason, unless the message begins with one. */
export type Fields = Readonly<Record<string, string>>;

const MEMBERSHIP_FIELDS: Fields = {
  ConsortiumNotFound: 'spec.consortiumRef.name',
  OrganizationNotHosted: 'spec.organization',
  OrganizationIsTenant: 'spec.organization',
  NamespaceMismatch: 'metadata.namespace',
};

/** Reasons with which the operator waits for a resource, and that resource's kind. Other waits end by themselves. */
const ABSENT_KINDS: Readonly<Record<string, string>> = {
  ConsortiumNotFound: 'Consortium',
  SignerNotFound: 'HsmSigner',
  TesseraNotFound: 'TesseraNode',
};

export function error(reason: string, field: string, message: string, absent?: string): Problem {
  const named = /^spec\.[\w.[\]]+/.exec(message)?.[0];
  const remedy = `Follow docs/runbooks/${reason}.md.`;
  return { severity: 'Error', field: fieldPath(named ?? field), reason, message, remedy, absent };
}

/** Keeps the findings that stall the resource, or that wait for a resource which the manifests lack. */
export function lastingProblems(findings: readonly Finding[], fields: Fields): Problem[] {
  return findings
    .filter(({ kind, reason }) => kind === 'stalled' || reason in ABSENT_KINDS)
    .map(({ reason, message, blocks }) => ({
      ...error(reason, fields[reason] ?? MEMBERSHIP_FIELDS[reason] ?? 'spec', message, ABSENT_KINDS[reason]),
      blocks,
    }));
}

export function warnings(settings: SettingWarnings): Problem[] {
  return Object.entries(settings).flatMap(([reason, messages]) =>
    messages.map((message): Problem => ({ ...error(reason, 'spec', message), severity: 'Warning' })),
  );
}
