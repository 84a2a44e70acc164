import { TRUSTS_ANNOTATION } from '../../domain/pki/annotations.ts';
import { certificatesOf, shortFingerprint } from '../../domain/pki/inspect.ts';
import type { TesseraObservation } from './observation.ts';

/**
 * Selects the CAs in `members-ca` that Tessera trusts: those of its own organization and of the organizations that have
 * a Tessera. Tessera reads them only at startup, so trusting every member would restart it for organizations that it
 * never connects to.
 *
 * The CAs of the current pod template are kept while they include the needed ones and all still belong to members.
 * @returns PEM certificates, in the order of the bundle
 */
export function peerCas(
  observation: Pick<TesseraObservation, 'tessera' | 'caBundles' | 'directory' | 'statefulSet'>,
): string[] {
  const { tessera, caBundles, directory, statefulSet } = observation;
  const all = certificatesOf(caBundles.members ?? '');
  const owners = parseOwners(caBundles.memberOwners);
  if (!owners || !directory) return all;
  const peers = directory.organizations.filter(({ tesseras }) => tesseras.length > 0).map(({ name }) => name);
  const needed = [tessera.spec.organization, ...peers].flatMap((name) => owners.get(name) ?? []);
  const current: string[] = statefulSet?.spec?.template?.metadata?.annotations?.[TRUSTS_ANNOTATION]?.split('-') ?? [];
  const complete = [...owners.values()].filter((cas) => cas.every((ca) => current.includes(ca))).flat();
  const keeps = [...needed, ...current].every((ca) => complete.includes(ca));
  return all.filter((pem) => (keeps ? current : needed).includes(shortFingerprint(pem)));
}

/** @returns fingerprints by organization; undefined until the Consortium controller has written a valid annotation */
function parseOwners(annotation: string | undefined): Map<string, string[]> | undefined {
  try {
    const entries = Object.entries(JSON.parse(annotation ?? '') as Record<string, string>);
    return new Map(entries.map(([name, cas]) => [name, cas.split('-').filter(Boolean)]));
  } catch {
    return undefined;
  }
}
