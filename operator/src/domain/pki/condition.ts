import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { NewCondition } from '../../runtime/conditions.ts';
import { requestedLifetime } from './lifetime.ts';
import type { EnsuredCertificate } from './request.ts';
import { type CertificateStatus, certificateEntries } from './status.ts';
import type { UserCertificate } from './user-certificate.ts';

export const certificateReasons = {
  CertificatesValid: 'CertificatesValid',
  /** A certificate is still valid, but was not replaced in time. */
  CertificateExpiring: 'CertificateExpiring',
  CertificateExpired: 'CertificateExpired',
  /** A user-provided certificate is unusable. */
  CertificateInvalid: 'CertificateInvalid',
  /** The CA or cert-manager has not issued a certificate yet. */
  CertificateNotReady: 'CertificateNotReady',
} as const;

type CertificateReason = (typeof certificateReasons)[keyof typeof certificateReasons];

export interface CertificateView {
  readonly owner: Pick<KubeObject, 'metadata'>;
  readonly now: Date;
  /** The certificates ensured in this reconcile. Undefined if that step was skipped or failed. */
  readonly certificates?: readonly EnsuredCertificate[] | undefined;
  /** User-provided certificates. */
  readonly given?: readonly UserCertificate[] | undefined;
  /** The previous `status.certificates`. */
  readonly known?: readonly CertificateStatus[] | undefined;
  /** Why the certificates could not be ensured. */
  readonly problem?: string | undefined;
}

/** Renewal normally takes minutes. After this delay, something is blocking it. */
const OVERDUE_MS = 6 * 3_600_000;
const DAY_MS = 86_400_000;

/** Warning period before a user-provided certificate expires. CloudNativePG renews its own seven days before expiry. */
function warningMs(given: UserCertificate | undefined): number {
  return given?.kind === 'usable' && given.renewed ? 6 * DAY_MS : 21 * DAY_MS;
}

/** The message names the Secrets with the most serious problem. */
export function certificatesValid(view: CertificateView): Omit<NewCondition, 'observedGeneration'> {
  const { problem, given = [] } = view;
  const broken = given.flatMap((one) =>
    one.kind === 'unusable' ? [`${at(view, one.secretName)} ${one.message}`] : [],
  );
  if (broken.length > 0)
    return condition('False', 'CertificateInvalid', `${broken.join('. ')}. Provide a valid certificate and key.`);
  const entries = certificateEntries(view.certificates, given, view.known) ?? [];
  const expired = entries.filter(({ notAfter }) => Date.parse(notAfter) <= view.now.getTime());
  if (expired.length > 0) {
    const advice = problem === undefined ? renewalAdvice(expired) : `${problem}.`;
    return condition('False', 'CertificateExpired', `Expired: ${named(view, expired)}. ${advice}`);
  }
  if (problem !== undefined) return condition('False', 'CertificateNotReady', `${problem}.`);
  const expiring = entries.filter((entry) => isExpiring(entry, view));
  if (expiring.length > 0) {
    return condition(
      'True',
      'CertificateExpiring',
      `Expiring soon: ${named(view, expiring)}. ${renewalAdvice(expiring)}`,
    );
  }
  const life = requestedLifetime(view.owner);
  const note = life.kind === 'invalid' ? ` However, ${life.message}.` : '';
  return condition(
    'True',
    'CertificatesValid',
    `${entries.length > 0 ? 'Every certificate is valid.' : 'This resource has no certificates.'}${note}`,
  );
}

function condition(status: 'True' | 'False', reason: CertificateReason, message: string) {
  return { type: 'CertificatesValid', status, reason: certificateReasons[reason], message };
}

function isExpiring({ name, notAfter, renewAt }: CertificateStatus, { now, given }: CertificateView): boolean {
  if (renewAt !== undefined) return Date.parse(renewAt) + OVERDUE_MS < now.getTime();
  const provided = given?.find(({ secretName }) => secretName === name);
  return Date.parse(notAfter) - warningMs(provided) < now.getTime();
}

function named(view: CertificateView, entries: readonly CertificateStatus[]): string {
  return entries.map(({ name, notAfter }) => `${at(view, name)} at ${notAfter}`).join(', ');
}

function at({ owner }: CertificateView, secretName: string): string {
  return `Secret ${owner.metadata.namespace}/${secretName}`;
}

function renewalAdvice(entries: readonly CertificateStatus[]): string {
  return entries.some(({ renewAt }) => renewAt === undefined)
    ? 'The operator does not renew user-provided certificates. Replace the certificate in the Secret.'
    : 'Renewal is overdue. See the operator log.';
}
