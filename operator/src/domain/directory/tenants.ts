/** Decides which organizations are tenants. Nothing in a tenant's namespace may affect another organization (ADR 0078). */
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { type Caches, listAccepted, listPeerTesseras } from './accepted.ts';
import { namespacesOf } from './claims.ts';

/** Names the declared tenants, and the other hosted organizations that have no node. */
export function tenantNames({ spec }: Consortium, hasNodes: (organization: string) => boolean): Set<string> {
  const withValidators = new Set(spec.validators.map(({ organization }) => organization));
  const tenants = spec.organizations.filter(
    ({ name, hosted, tenant }) => hosted && !withValidators.has(name) && (tenant || !hasNodes(name)),
  );
  return new Set(tenants.map(({ name }) => name));
}

export function declaredTenants(consortium: Consortium): Set<string> {
  return tenantNames(consortium, () => true);
}

/** Maps each namespace of a tenant to its organization, judging by the cached resources. */
export function tenantNamespaces(informers: Caches, consortium: Consortium): Map<string, string> {
  const namespaces = namespacesOf(consortium);
  const withNodes = new Set(
    namespaces
      .filter(
        ({ namespace }) =>
          listAccepted(informers, QUORUMNODES, namespace).length + listPeerTesseras(informers, namespace).length > 0,
      )
      .map(({ organization }) => organization.name),
  );
  const tenants = tenantNames(consortium, (name) => withNodes.has(name));
  return new Map(
    namespaces.flatMap(({ namespace, organization: { name } }) => (tenants.has(name) ? [[namespace, name]] : [])),
  );
}
