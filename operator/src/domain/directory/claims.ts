import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { FIELD_MANAGER, labels, MANAGED_BY, segmentNamespace } from '@quorum-operator/common/base/names.ts';
import type { Namespace } from '@quorum-operator/common/kube/manifests.ts';
import { stalled, waiting } from '../../runtime/finding.ts';
import { type Finding, reasons } from '../reasons/consortium.ts';

type Organization = Consortium['spec']['organizations'][number];

export interface Claim {
  readonly organization: Organization;
  readonly namespace: string;
  readonly isTesseraNamespace: boolean;
  /** `create`: does not exist. `ours`: belongs to this organization. `blocked`: must not be used, see `finding`. */
  readonly state: 'create' | 'ours' | 'blocked';
  readonly finding?: Finding | undefined;
}

export function organizationNamespace(
  consortium: Pick<Consortium, 'metadata'>,
  organization: Pick<Organization, 'name' | 'namespace'>,
): string {
  return organization.namespace ?? `${consortium.metadata.name}-${organization.name}`;
}

export function hostedOrganizations(consortium: Consortium): Organization[] {
  return consortium.spec.organizations.filter((organization) => organization.hosted);
}

/**
 * A namespace belongs to one organization of one Consortium. An existing one must carry the consortium and organization
 * labels, so that naming it in a Consortium is not enough to take it over. If two Consortiums claim an unlabeled
 * namespace, the older one wins.
 */
export function decideClaims(
  consortium: Consortium,
  others: readonly Consortium[],
  namespaces: ReadonlyMap<string, Namespace>,
): Claim[] {
  const claims = namespacesOf(consortium);
  const byNamespace = Map.groupBy(claims, ({ namespace }) => namespace);
  const decided = claims.map((claim): Claim => {
    const live = namespaces.get(claim.namespace);
    // An organization keeps its namespace when a new entry names it too.
    const isHolder = live?.metadata.labels?.[labels.organization] === claim.organization.name;
    const finding =
      (isHolder ? undefined : sharedWithin(claim, byNamespace.get(claim.namespace)!)) ??
      claimedByAnother(consortium, claim, others, live) ??
      ownershipProblem(consortium, claim, live);
    if (finding) return { ...claim, state: 'blocked', finding };
    return { ...claim, state: namespaces.has(claim.namespace) ? 'ours' : 'create' };
  });
  // A Tessera namespace depends on the CA in the organization's own namespace.
  const blocked = new Set(
    decided.flatMap(({ organization, isTesseraNamespace, state }) =>
      !isTesseraNamespace && state === 'blocked' ? organization.name : [],
    ),
  );
  return decided.map((claim) => (blocked.has(claim.organization.name) ? { ...claim, state: 'blocked' } : claim));
}

/** Whether the operator has applied the Namespace. Its managed-by label may be that of another tool, such as Helm. */
export function wasClaimed(namespace: Namespace | undefined): boolean {
  const { labels: found, annotations } = namespace?.metadata ?? {};
  return found?.[labels.managedBy] === MANAGED_BY || annotations?.[`${FIELD_MANAGER}.io/applied`] !== undefined;
}

type Named = Pick<Claim, 'organization' | 'namespace' | 'isTesseraNamespace'>;

/** Lists the Consortium's hosted namespaces: the organizations' first, then the separate Tessera namespaces. */
export function namespacesOf(consortium: Consortium): Named[] {
  const hosted = hostedOrganizations(consortium);
  const own = hosted.map((organization) => ({
    organization,
    namespace: organizationNamespace(consortium, organization),
    isTesseraNamespace: false,
  }));
  const tesseraNamespaces = own
    .filter(({ organization }) => organization.transactionManagers === 'Namespace')
    .map((claim) => ({ ...claim, namespace: segmentNamespace(claim.namespace), isTesseraNamespace: true }));
  return [...own, ...tesseraNamespaces];
}

/** @param claims the claims on the same namespace */
function sharedWithin(claim: Named, claims: readonly Named[]): Finding | undefined {
  const other = claims.find(
    (candidate) =>
      candidate.organization.name !== claim.organization.name &&
      // Another organization's Tessera namespace never blocks an organization's own namespace.
      (claim.isTesseraNamespace || !candidate.isTesseraNamespace),
  );
  if (!other) return undefined;
  if (claim.isTesseraNamespace) {
    return stalled(
      'namespaces',
      reasons.NamespaceConflict,
      `Organization ${claim.organization.name} needs namespace ${claim.namespace} for Tessera (transactionManagers: Namespace), but organization ${other.organization.name} uses it. Change spec.organizations[].namespace for one of them.`,
    );
  }
  return stalled(
    'namespaces',
    reasons.NamespaceConflict,
    `Organizations ${claim.organization.name} and ${other.organization.name} both use namespace ${claim.namespace}. Give each a separate namespace in spec.organizations[].namespace.`,
  );
}

/** The current owner keeps a namespace, so that a later or mistaken claim cannot stop a running network. */
function claimedByAnother(
  consortium: Consortium,
  claim: Named,
  others: readonly Consortium[],
  namespace: Namespace | undefined,
): Finding | undefined {
  const holder = namespace?.metadata.labels?.[labels.consortium];
  if (holder === consortium.metadata.name) return undefined;
  for (const other of others) {
    if (other.metadata.name === consortium.metadata.name) continue;
    if (other.metadata.name !== holder && !isOlder(other, consortium)) continue;
    const owner = namespacesOf(other).find(({ namespace }) => namespace === claim.namespace)?.organization;
    if (!owner) continue;
    return stalled(
      'namespaces',
      reasons.NamespaceConflict,
      `Namespace ${claim.namespace} of organization ${claim.organization.name} already belongs to organization ${owner.name} of Consortium ${other.metadata.name}. Choose a different one in spec.organizations[].namespace.`,
    );
  }
  return undefined;
}

function isOlder(a: Consortium, b: Consortium): boolean {
  const [left, right] = [a.metadata.creationTimestamp ?? '', b.metadata.creationTimestamp ?? ''];
  return left === right ? a.metadata.name < b.metadata.name : left < right;
}

function ownershipProblem(consortium: Consortium, claim: Named, namespace: Namespace | undefined): Finding | undefined {
  if (!namespace) return undefined;
  const expected = { [labels.consortium]: consortium.metadata.name, [labels.organization]: claim.organization.name };
  const actual = namespace.metadata.labels ?? {};
  const missing = Object.entries(expected).filter(([name, value]) => actual[name] !== value);
  if (missing.length > 0) {
    const found = missing
      .map(([name]) => (actual[name] === undefined ? `no label ${name}` : `label ${name}=${actual[name]}`))
      .join(' and ');
    return stalled(
      'namespaces',
      reasons.NamespaceNotOurs,
      `Namespace ${claim.namespace} already exists with ${found}. To use it for organization ${claim.organization.name}, run: kubectl label namespace ${claim.namespace} ${missing.map((pair) => pair.join('=')).join(' ')}`,
    );
  }
  if (namespace.metadata.deletionTimestamp === undefined) return undefined;
  return waiting(
    'namespaces',
    reasons.NamespaceTerminating,
    `Namespace ${claim.namespace} is terminating. Waiting for its deletion to finish.`,
  );
}
