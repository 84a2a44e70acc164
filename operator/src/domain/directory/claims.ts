import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { labels, segmentNamespace } from '@quorum-operator/common/base/names.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { type Finding, reasons, stalled, waiting } from '../reasons/consortium.ts';

type Organization = Consortium['spec']['organizations'][number];

/** An organization hosted here and what its namespace allows. */
export interface Claim {
  readonly organization: Organization;
  readonly namespace: string;
  /** The second namespace of the organization, for its transaction managers. */
  readonly segment: boolean;
  /** `create`: no such namespace. `ours`: given to this organization. `blocked`: nothing may be done there, see finding. */
  readonly state: 'create' | 'ours' | 'blocked';
  readonly finding?: Finding | undefined;
}

/** Namespace of an organization hosted here. */
export function organizationNamespace(
  consortium: Pick<Consortium, 'metadata'>,
  organization: Pick<Organization, 'name' | 'namespace'>,
): string {
  return organization.namespace ?? `${consortium.metadata.name}-${organization.name}`;
}

/** Organizations hosted here, in the order of the spec. */
export function hostedOrganizations(consortium: Consortium): Organization[] {
  return consortium.spec.organizations.filter((organization) => organization.hosted);
}

/**
 * Which namespaces this Consortium may work in.
 *
 * A namespace belongs to one organization of one Consortium. One that exists already must carry the labels of consortium and organization: the word of
 * whoever may label namespaces, without which naming one in a Consortium would be enough to take it over. Of two that claim one without such labels,
 * the older Consortium has it.
 */
export function decideClaims(
  consortium: Consortium,
  others: readonly Consortium[],
  namespaces: ReadonlyMap<string, KubeObject>,
): Claim[] {
  const claims = namespacesOf(consortium);
  const decided = claims.map((claim): Claim => {
    const finding =
      sharedWithin(claim, claims) ??
      claimedByAnother(consortium, claim, others, namespaces.get(claim.namespace)) ??
      notOurs(consortium, claim, namespaces.get(claim.namespace));
    if (finding) return { ...claim, state: 'blocked', finding };
    return { ...claim, state: namespaces.has(claim.namespace) ? 'ours' : 'create' };
  });
  // Without the organization's own namespace there is nobody to vouch for its transaction managers.
  const blocked = new Set(
    decided.flatMap(({ organization, segment, state }) => (!segment && state === 'blocked' ? organization.name : [])),
  );
  return decided.map((claim) => (blocked.has(claim.organization.name) ? { ...claim, state: 'blocked' } : claim));
}

type Named = Pick<Claim, 'organization' | 'namespace' | 'segment'>;

/** Every namespace that a Consortium has here: its organizations' own first, then those of transaction managers. */
export function namespacesOf(consortium: Consortium): Named[] {
  const hosted = hostedOrganizations(consortium);
  const own = hosted.map((organization) => ({
    organization,
    namespace: organizationNamespace(consortium, organization),
    segment: false,
  }));
  const segments = own
    .filter(({ organization }) => organization.transactionManagers === 'Namespace')
    .map((claim) => ({ ...claim, namespace: segmentNamespace(claim.namespace), segment: true }));
  return [...own, ...segments];
}

function sharedWithin(claim: Named, claims: readonly Named[]): Finding | undefined {
  const other = claims.find(
    (candidate) =>
      candidate.namespace === claim.namespace &&
      candidate.organization.name !== claim.organization.name &&
      // An organization is not stopped by what another one adds to its own.
      (claim.segment || !candidate.segment),
  );
  if (!other) return undefined;
  if (claim.segment) {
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

/** Whoever has the namespace keeps it: a Consortium that names it later, even by mistake, must not stop a network that runs there. */
function claimedByAnother(
  consortium: Consortium,
  claim: Named,
  others: readonly Consortium[],
  namespace: KubeObject | undefined,
): Finding | undefined {
  const holder = namespace?.metadata.labels?.[labels.consortium];
  if (holder === consortium.metadata.name) return undefined;
  for (const other of others) {
    if (other.metadata.name === consortium.metadata.name) continue;
    if (other.metadata.name !== holder && !isOlder(other, consortium)) continue;
    const rival = namespacesOf(other).find(({ namespace }) => namespace === claim.namespace)?.organization;
    if (!rival) continue;
    return stalled(
      'namespaces',
      reasons.NamespaceConflict,
      `Namespace ${claim.namespace} of organization ${claim.organization.name} already belongs to organization ${rival.name} of Consortium ${other.metadata.name}. Choose a different one in spec.organizations[].namespace.`,
    );
  }
  return undefined;
}

function isOlder(a: Consortium, b: Consortium): boolean {
  const [left, right] = [a.metadata.creationTimestamp ?? '', b.metadata.creationTimestamp ?? ''];
  return left === right ? a.metadata.name < b.metadata.name : left < right;
}

function notOurs(consortium: Consortium, claim: Named, namespace: KubeObject | undefined): Finding | undefined {
  if (!namespace) return undefined;
  const wanted = { [labels.consortium]: consortium.metadata.name, [labels.organization]: claim.organization.name };
  const held = namespace.metadata.labels ?? {};
  const missing = Object.entries(wanted).filter(([name, value]) => held[name] !== value);
  if (missing.length > 0) {
    const found = missing
      .map(([name]) => (held[name] === undefined ? `no label ${name}` : `label ${name}=${held[name]}`))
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
