import { timestamp } from '../../base/timestamp.ts';
import type { EnsuredCertificate } from './request.ts';
import type { UserCertificate } from './user-certificate.ts';

export interface CertificateStatus {
  readonly name: string;
  readonly notAfter: string;
  readonly renewAt?: string | undefined;
}

/**
 * @param known the previous entries, kept if the certificates were not reconciled
 * @param userCertificates user-provided certificates, which have no renewal time
 */
export function certificateStatuses(
  certificates: readonly EnsuredCertificate[] | undefined,
  known?: readonly CertificateStatus[],
  userCertificates?: readonly UserCertificate[],
): { certificates?: CertificateStatus[] } {
  const entries = certificateEntries(certificates, userCertificates, known);
  return entries && entries.length > 0 ? { certificates: entries } : {};
}

/** Undefined if no certificate was ever reconciled. */
export function certificateEntries(
  certificates: readonly EnsuredCertificate[] | undefined,
  userCertificates: readonly UserCertificate[] = [],
  known?: readonly CertificateStatus[],
): CertificateStatus[] | undefined {
  const provided = userCertificates.flatMap((one): CertificateStatus[] =>
    one.kind === 'usable' ? [{ name: one.secretName, notAfter: timestamp(one.notAfter) }] : [],
  );
  const names = new Set(userCertificates.map(({ secretName }) => secretName));
  const issued =
    certificates?.map(({ secretName, notAfter, renewAt }) => ({
      name: secretName,
      notAfter,
      renewAt: timestamp(renewAt),
    })) ?? known?.filter(({ name }) => !names.has(name));
  if (!issued && userCertificates.length === 0) return undefined;
  return [...(issued ?? []), ...provided].sort((a, b) => (a.name < b.name ? -1 : 1));
}
