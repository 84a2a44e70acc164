import { isInFuture } from '@quorum-operator/common/kube/server-clock.ts';
import { certificatesOf, inspect } from '../../domain/pki/inspect.ts';
import { type Observation, withoutDeclaredTenants } from './observation.ts';

/** Warning period before a CA expires. Organizations need this time to exchange the new CA. */
const CA_WARNING_MS = 90 * 86_400_000;

/** Lists expired and expiring CAs. With `only`, the CAs of remote organizations are left out. */
export function expiringCas(observation: Observation, only?: 'here'): { expired: string[]; expiring: string[] } {
  const expired: string[] = [];
  const expiring: string[] = [];
  for (const { name, notAfter } of caExpiries(observation, only)) {
    const text = `${name} on ${notAfter.toISOString().slice(0, 10)}`;
    if (notAfter <= observation.now) expired.push(text);
    else if (notAfter.getTime() - observation.now.getTime() < CA_WARNING_MS) expiring.push(text);
  }
  return { expired, expiring };
}

/** Lists organizations with no CA certificate valid yet, with the earliest start time. Skips unreadable bundles. */
export function notYetValidCas(observation: Observation): string[] {
  const { consortium, now } = observation;
  const bundles = [
    ...withoutDeclaredTenants(observation).map(({ name, ca }) => ({
      name,
      pem: ca.kind === 'present' ? ca.value : '',
    })),
    ...consortium.spec.organizations.map(({ name, remote }) => ({ name, pem: remote?.caBundle ?? '' })),
  ];
  return bundles.flatMap(({ name, pem }) => {
    try {
      const [start] = certificatesOf(pem)
        .map((one) => inspect(one).notBefore)
        .sort((a, b) => a.getTime() - b.getTime());
      return start && isInFuture(start, now) ? [`organization ${name} from ${start.toISOString()}`] : [];
    } catch {
      return [];
    }
  });
}

function caExpiries(observation: Observation, only?: 'here'): { name: string; notAfter: Date }[] {
  const own = [
    { name: 'the operator', pem: observation.operatorCa.caPem },
    ...withoutDeclaredTenants(observation).flatMap(({ name, ca }) =>
      ca.kind === 'present' ? [{ name: `organization ${name}`, pem: ca.value }] : [],
    ),
  ];
  return [
    ...own.map(({ name, pem }) => ({ name, notAfter: inspect(pem).notAfter })),
    ...remoteCaExpiries(observation).flatMap(({ organization, notAfter }) =>
      notAfter && only !== 'here' ? [{ name: `organization ${organization}`, notAfter }] : [],
    ),
  ];
}

/** Latest CA expiry per remote organization (a rotation bundles several CAs). Undefined for an unreadable bundle. */
export function remoteCaExpiries({ consortium }: Observation): { organization: string; notAfter: Date | undefined }[] {
  return consortium.spec.organizations.flatMap(({ name: organization, hosted, remote }) => {
    if (hosted || remote?.caBundle === undefined) return [];
    try {
      const ends = certificatesOf(remote.caBundle).map((pem) => inspect(pem).notAfter.getTime());
      return [{ organization, notAfter: ends.length > 0 ? new Date(Math.max(...ends)) : undefined }];
    } catch {
      return [{ organization, notAfter: undefined }];
    }
  });
}
