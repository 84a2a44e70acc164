import { segmentNamespace } from '../base/names.ts';
import type { Consortium, ConsortiumSpec } from './consortium.ts';

export interface Member {
  readonly metadata: { readonly name: string; readonly namespace?: string };
  readonly spec: {
    readonly consortiumRef: { readonly name: string };
    readonly organization: string;
    readonly environment: ConsortiumSpec['environment'];
  };
}

export type MembershipReason =
  | 'ConsortiumNotFound'
  | 'OrganizationUnknown'
  | 'OrganizationNotHosted'
  | 'NamespaceMismatch'
  | 'EnvironmentMismatch';

/** A mismatch between a resource and its Consortium. `waiting` resolves when the Consortium is created. */
interface MembershipFinding {
  readonly kind: 'waiting' | 'stalled';
  readonly blocks: 'children';
  readonly reason: MembershipReason;
  readonly message: string;
}

function stalled(reason: MembershipReason, message: string): MembershipFinding {
  return { kind: 'stalled', blocks: 'children', reason, message };
}

type Organization = ConsortiumSpec['organizations'][number];

export function organizationOf(member: Member, consortium: Consortium | undefined): Organization | undefined {
  return consortium?.spec.organizations.find((entry) => entry.name === member.spec.organization);
}

export function namespaceOf(consortium: Consortium, organization: Organization): string {
  return organization.namespace ?? `${consortium.metadata.name}-${organization.name}`;
}

/** Maps each hosted organization to its namespace. */
export function hostedNamespaces(consortium: Consortium | undefined): Map<string, string> {
  const hosted = consortium?.spec.organizations.filter((one) => one.hosted) ?? [];
  return new Map(hosted.map((one) => [one.name, namespaceOf(consortium!, one)]));
}

/** Undefined if the organization's Tesseras have no separate namespace. */
export function tesseraNamespaceOf(
  consortium: Consortium | undefined,
  organization: Organization | undefined,
): string | undefined {
  if (!consortium || !organization?.hosted || organization.transactionManagers !== 'Namespace') return undefined;
  return segmentNamespace(namespaceOf(consortium, organization));
}

/** Allowed namespace of a resource: the organization's (`Shared`), its Tesseras' (`Namespace`), or either. */
export type NamespaceRule = 'Shared' | 'Namespace' | 'Either';

export function membershipFinding(
  member: Member,
  consortium: Consortium | undefined,
  rule: NamespaceRule = 'Shared',
): MembershipFinding | undefined {
  const { spec } = member;
  if (!consortium) {
    const message = `Consortium ${spec.consortiumRef.name} does not exist. Create it, or correct spec.consortiumRef.name.`;
    return { kind: 'waiting', blocks: 'children', reason: 'ConsortiumNotFound', message };
  }
  const organization = organizationOf(member, consortium);
  if (!organization) {
    const names = consortium.spec.organizations.map((entry) => entry.name);
    const listed = names.length > 16 ? 'no such organization' : names.join(', ');
    return stalled(
      'OrganizationUnknown',
      `spec.organization is ${spec.organization}, but Consortium ${consortium.metadata.name} lists ${listed}.`,
    );
  }
  if (!organization.hosted) {
    return stalled(
      'OrganizationNotHosted',
      `Organization ${organization.name} has hosted: false in Consortium ${consortium.metadata.name}, so it cannot have resources in this cluster.`,
    );
  }
  const problem = namespaceProblem(member, consortium, organization, rule);
  if (problem) return stalled('NamespaceMismatch', problem);
  if (consortium.spec.environment !== spec.environment) {
    return stalled(
      'EnvironmentMismatch',
      `spec.environment is ${spec.environment}, but Consortium ${consortium.metadata.name} has ${consortium.spec.environment}. They must match.`,
    );
  }
  return undefined;
}

function namespaceProblem(
  { metadata }: Member,
  consortium: Consortium,
  organization: Organization,
  rule: NamespaceRule,
): string | undefined {
  const mainNamespace = namespaceOf(consortium, organization);
  const segment = rule === 'Namespace' ? segmentNamespace(mainNamespace) : tesseraNamespaceOf(consortium, organization);
  const allowed = rule === 'Shared' ? [mainNamespace] : rule === 'Namespace' ? [segment] : [mainNamespace, segment];
  if (allowed.includes(metadata.namespace)) return undefined;
  const [expected] = allowed;
  const qualifier = rule === 'Namespace' ? ' for Tessera with segment: Namespace' : '';
  return `${metadata.name} is in namespace ${metadata.namespace}, but organization ${organization.name} uses namespace ${expected}${qualifier}. Create it there.`;
}
