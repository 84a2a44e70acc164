import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { acceptedBy, type MemberResource } from '@quorum-operator/common/api/standing.ts';
import type { ValuesOf } from '../base/command-line.ts';

export const allNamespacesOption = {
  '-A, --all-namespaces': 'Select all namespaces (the default). Overrides -n',
} as const;

export const namespaceOptions = {
  '-n, --namespace <NS>': ['Select only this namespace', []],
  ...allNamespacesOption,
} as const;

/** Returns an empty list for all namespaces. Throws for an invalid name. */
export function namespacesOf(values: ValuesOf<typeof namespaceOptions>): string[] {
  if (values['all-namespaces']) return [];
  // As in kubectl, an empty value is the same as none.
  const namespaces = [...new Set(values.namespace)].filter((namespace) => namespace !== '');
  if (namespaces.some((namespace) => !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(namespace)))
    throw new Error(
      '--namespace must be one name of lowercase letters, digits and dashes. Repeat the option for several namespaces',
    );
  return namespaces;
}

/** Returns the namespace of an organization's nodes, or undefined if they run in another cluster. */
export function namespaceOf({ spec, status, metadata }: Consortium, organization: string): string | undefined {
  const declared = spec.organizations.find(({ name }) => name === organization);
  if (declared?.hosted === false) return undefined;
  const recorded = status?.organizations?.find(({ name }) => name === organization)?.namespace;
  return recorded ?? declared?.namespace ?? `${metadata.name}-${organization}`;
}

/** `members` are the resources in those namespaces: an organization's Tessera may have its own namespace. */
export function organizationsIn(
  consortium: Consortium,
  namespaces: readonly string[],
  members: readonly MemberResource[],
): string[] {
  const own = acceptedBy(consortium, members);
  return consortium.spec.organizations
    .map(({ name }) => name)
    .filter(
      (name) =>
        namespaces.length === 0 ||
        namespaces.includes(namespaceOf(consortium, name) ?? '') ||
        own.some(({ spec }) => spec.organization === name),
    );
}

export function noneFound(description: string, namespaces: readonly string[]): string {
  const where = namespaces.length === 0 ? 'this cluster' : `namespace ${namespaces.join(' or ')}`;
  return `No ${description} found in ${where}.\n`;
}
