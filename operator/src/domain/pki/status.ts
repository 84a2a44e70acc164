import type { GivenCertificate } from './given.ts';
import type { EnsuredCertificate } from './request.ts';

/** `status.certificates` of a resource. */
export interface CertificateStatus {
  readonly name: string;
  readonly notAfter: string;
  readonly renewAt?: string | undefined;
}

/**
 * What a status tells of certificates, by name of Secret.
 * @param known what it told before; stays while the certificates were not looked at
 * @param given those that a user brings, which nobody replaces by age
 */
export function certificateStatuses(
  certificates: readonly EnsuredCertificate[] | undefined,
  known?: readonly CertificateStatus[],
  given?: readonly GivenCertificate[],
): { certificates?: CertificateStatus[] } {
  const entries = certificateEntries(certificates, given, known);
  return entries && entries.length > 0 ? { certificates: entries } : {};
}

/** The entries of `status.certificates`; undefined when nothing was ever looked at. */
export function certificateEntries(
  certificates: readonly EnsuredCertificate[] | undefined,
  given: readonly GivenCertificate[] = [],
  known?: readonly CertificateStatus[],
): CertificateStatus[] | undefined {
  const brought = given.flatMap((one): CertificateStatus[] =>
    one.kind === 'usable' ? [{ name: one.secretName, notAfter: seconds(one.notAfter) }] : [],
  );
  const names = new Set(given.map(({ secretName }) => secretName));
  const issued =
    certificates?.map(({ secretName, notAfter, renewAt }) => ({
      name: secretName,
      notAfter,
      renewAt: seconds(renewAt),
    })) ?? known?.filter(({ name }) => !names.has(name));
  if (!issued && given.length === 0) return undefined;
  return [...(issued ?? []), ...brought].sort((a, b) => (a.name < b.name ? -1 : 1));
}

function seconds(time: Date): string {
  return `${time.toISOString().slice(0, 19)}Z`;
}
