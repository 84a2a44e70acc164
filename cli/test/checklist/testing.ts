import type { ChecklistReport, ScopeVerdict } from '@quorum-operator/common/api/checklist-report.ts';

export const WRITTEN = '2026-06-01T12:00:00Z';

export function scope(change: Partial<ScopeVerdict> = {}): ScopeVerdict {
  return {
    kind: 'QuorumNode',
    namespace: 'demo-alpha',
    name: 'alpha-member',
    verdict: 'Pass',
    reason: 'uid 10001, no capability, no new privileges, seccomp filters',
    evidence: 'Uid: 10001; CapEff: 0; NoNewPrivs: 1; Seccomp: 2',
    observedAt: '2026-06-01T11:59:30Z',
    maxAgeSeconds: 120,
    ...change,
  };
}

/** A report with all four verdicts. */
export function report(): ChecklistReport {
  const failing = scope({
    kind: 'TesseraNode',
    name: 'alpha-tessera',
    verdict: 'Fail',
    reason: 'the key lies in Secret <alpha-keys>; a "plain" one',
    evidence: 'spec.keys[0].secretRef',
    remedy: 'Have the key sealed by the HSM.',
  });
  const attested = scope({
    kind: 'Organization',
    namespace: '',
    name: 'alpha',
    verdict: 'Attested',
    reason: 'by A. Auditor until 2027-01-31',
    evidence: 'https://audit.example/mfa.pdf',
  });
  const control = (id: string, scopes: ScopeVerdict[]) => ({
    id,
    sentence: `what ${id} asks`,
    enforcedBy: 'an admission policy',
    scopes,
  });
  return {
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'ChecklistReport',
    metadata: { name: 'demo' },
    generatedAt: WRITTEN,
    heartbeatSeconds: 300,
    summary: { pass: 1, fail: 1, attested: 1, notApplicable: 1 },
    controls: [
      control('host.hardened', [scope(), scope({ name: 'alpha-validator' })]),
      control('tessera.keys', [scope({ kind: 'TesseraNode', name: 'bravo-tessera' }), failing]),
      control('tessera.allowlist-mfa', [attested]),
      control('hsm.redundancy', [scope({ verdict: 'NotApplicable', reason: 'no signer', observedAt: undefined })]),
    ],
  };
}
