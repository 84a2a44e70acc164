/** Finds the other side of a tenancy in the caches (ADR 0075). */
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { hostedNamespaces, membershipFinding } from '@quorum-operator/common/api/membership.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import { otherGatewaysSchema } from '@quorum-operator/common/contracts/gateway-config.ts';
import { TENANTS_FILE, tenantsFileSchema } from '@quorum-operator/common/contracts/tenants.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, NAMESPACES, PERSISTENTVOLUMECLAIMS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import { type Caches, tenantRefusal } from '../directory/accepted.ts';
import { chainDataClaim } from '../retention/objects.ts';
import { GATEWAYS_KEY } from './peers.ts';

/** Marks chain data that has been used with Tessera. geth answers from its private state even after Tessera is gone. */
export const PRIVATE_STATE_ANNOTATION = 'quorum-operator.io/private-state';

export function mayHavePrivateState(informers: Caches, node: QuorumNode): boolean {
  const claim = informers.of(PERSISTENTVOLUMECLAIMS).get({ ...keyOf(node), name: chainDataClaim(node) });
  return (
    (node.spec.tesseraRef ?? node.spec.adopt ?? claim?.metadata.annotations?.[PRIVATE_STATE_ANNOTATION]) !== undefined
  );
}

export function organizationCa(informers: Caches, namespace: string): string | undefined {
  return informers.of(CONFIGMAPS).get({ namespace, name: objectNames.organizationCa })?.data?.['ca.crt'];
}

/** Lists the nodes whose `spec.tenants` has the organization, by name. They can belong to several hosts. */
export function nodesListing(informers: Caches, consortium: string, tenant: string): QuorumNode[] {
  return informers
    .of(QUORUMNODES)
    .list()
    .filter(({ spec }) => spec.consortiumRef.name === consortium && spec.tenants?.organizations.includes(tenant))
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
}

export function signersNaming(informers: Caches, consortium: string, host: string): HsmSigner[] {
  return informers
    .of(HSMSIGNERS)
    .list()
    .filter(({ spec }) => spec.consortiumRef.name === consortium && spec.host?.organization === host);
}

/** Lists the nodes on which a tenant and its host agree. */
export function hostNodes(informers: Caches, { spec }: HsmSigner, consortium: Consortium | undefined): QuorumNode[] {
  return nodesListing(informers, spec.consortiumRef.name, spec.organization).filter(
    (node) =>
      node.spec.organization === spec.host?.organization &&
      !membershipFinding(node, consortium) &&
      !tenantRefusal(informers, node),
  );
}

/** Lists a node's tenants that the Consortium hosts. */
export function tenantsOf(
  { spec }: QuorumNode,
  consortium: Consortium | undefined,
): { organization: string; namespace: string }[] {
  if (spec.tenants === undefined) return [];
  const namespaces = hostedNamespaces(consortium);
  return spec.tenants.organizations.flatMap((organization) => {
    const namespace = namespaces.get(organization);
    return namespace === undefined ? [] : { organization, namespace };
  });
}

/** Cache by ConfigMap version. A host's file has hundreds of CAs, and each rotation reads it. */
const published = new WeakMap<ConfigMap, ReadonlyMap<string, string>>();

/** Returns the other organizations' CA bundles that the resource's gateways were given, and their ConfigMap. */
export function publishedCas(
  informers: Caches,
  { kind, metadata }: QuorumNode | HsmSigner,
): { configMap: string; cas: ReadonlyMap<string, string> } {
  const name = (kind === 'QuorumNode' ? objectNames.peers : objectNames.gateways)(metadata.name);
  const found = informers.of(CONFIGMAPS).get({ namespace: metadata.namespace, name });
  if (found && !published.has(found)) {
    const tenants = tenantsFileSchema.safeParse(parseJson(found.data?.[TENANTS_FILE] ?? '')).data?.tenants ?? [];
    const host = otherGatewaysSchema.safeParse(parseJson(found.data?.[GATEWAYS_KEY] ?? '')).data?.host ?? [];
    published.set(found, new Map(tenants.concat(host).map(({ organization, ca }) => [organization, ca])));
  }
  return { configMap: `${metadata.namespace}/${name}`, cas: found ? published.get(found)! : new Map() };
}

export interface CaCopy {
  /** `namespace/name` of the ConfigMap. */
  readonly configMap: string;
  readonly ca: string;
  readonly isAtTenant: boolean;
}

/**
 * Lists the copies of an organization's CA bundle at its hosts and tenants. Only a tenancy on which both sides agree
 * counts, so that neither side alone can hold up a rotation.
 */
export function copiesOfCa(informers: Caches, namespace: string): CaCopy[] {
  const { [labels.consortium]: consortium = '', [labels.organization]: organization = '' } =
    informers.of(NAMESPACES).get({ name: namespace })?.metadata.labels ?? {};
  const declared = informers.of(CONSORTIUMS).get({ name: consortium });
  const nodes = informers
    .of(HSMSIGNERS)
    .list(namespace)
    .flatMap((signer) =>
      signer.spec.host && !membershipFinding(signer, declared) ? hostNodes(informers, signer, declared) : [],
    )
    .filter(({ spec }) => !spec.suspend);
  const signers = signersNaming(informers, consortium, organization).filter(
    (signer) => !membershipFinding(signer, declared) && hostNodes(informers, signer, declared).length > 0,
  );
  return [...new Set(nodes), ...signers].flatMap((resource) => {
    const { configMap, cas } = publishedCas(informers, resource);
    const ca = cas.get(organization);
    return ca === undefined ? [] : { configMap, ca, isAtTenant: resource.kind === 'HsmSigner' };
  });
}
