/** Finds, in the caches, the objects that a rotation or an organization's departure has left behind. */

import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { HSMSIGNERS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { Departed } from '@quorum-operator/common/api/tenancy.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import { CONFIGMAPS, NAMESPACES } from '@quorum-operator/common/kube/resources.ts';
import { type Caches, listAccepted } from '../../../domain/directory/accepted.ts';
import { wasClaimed } from '../../../domain/directory/claims.ts';
import { organizationCa, publishedCas } from '../../../domain/gateway/tenancy.ts';
import { certificatesOf } from '../../../domain/pki/inspect.ts';

/**
 * Describes the ConfigMaps in a namespace that lack the CA with which the operator or the host now issues certificates.
 * @param hosts namespace by organization
 */
export function outdatedCas(
  informers: Caches,
  namespace: string,
  operatorCa: string,
  hosts: ReadonlyMap<string, string>,
): string[] {
  const lacks = (copy: string | undefined, source: string | undefined): boolean => {
    const [issuing] = certificatesOf(source ?? '');
    return copy !== undefined && issuing !== undefined && !certificatesOf(copy).includes(issuing);
  };
  const own = informers.of(CONFIGMAPS).get({ namespace, name: objectNames.operatorCa });
  const atSigners = listAccepted(informers, HSMSIGNERS, namespace).flatMap((signer) => {
    const host = signer.spec.host?.organization ?? '';
    const { configMap, cas } = publishedCas(informers, signer);
    return lacks(cas.get(host), organizationCa(informers, hosts.get(host) ?? ''))
      ? `ConfigMap ${configMap} lacks the current CA of host ${host}.`
      : [];
  });
  return lacks(own && (own.data?.['ca.crt'] ?? ''), operatorCa)
    ? [`ConfigMap ${namespace}/${objectNames.operatorCa} lacks the operator's current CA.`, ...atSigners]
    : atSigners;
}

/** Finds the consent and the namespaces of organizations that the Consortium does not list, sorted by name. */
export function gatherDeparted(informers: Caches, { metadata, spec }: Consortium): Departed[] {
  const listed = new Set(spec.organizations.map(({ name }) => name));
  const consent = listAccepted(informers, QUORUMNODES)
    .filter((node) => node.spec.consortiumRef.name === metadata.name)
    .flatMap((node) =>
      (node.spec.tenants?.organizations ?? []).map((name) => ({
        name,
        object: `QuorumNode ${node.metadata.namespace}/${node.metadata.name}`,
      })),
    );
  const namespaces = informers
    .of(NAMESPACES)
    .list()
    .filter((one) => wasClaimed(one) && one.metadata.labels?.[labels.consortium] === metadata.name)
    .map((one) => ({
      name: one.metadata.labels![labels.organization] ?? '',
      object: `Namespace ${one.metadata.name}`,
    }));
  const left = [...consent, ...namespaces].filter(({ name }) => name !== '' && !listed.has(name));
  return [...Map.groupBy(left, ({ name }) => name)]
    .map(([name, found]) => ({ name, remains: found.map(({ object }) => object).sort() }))
    .sort((one, other) => (one.name < other.name ? -1 : 1));
}
