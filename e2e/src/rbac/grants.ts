import type { AuditEntry } from '@quorum-operator/common/test/api-server/audit.ts';

export interface Grant {
  /** `organizations` means the namespaces where the operator bound the role. */
  readonly where: 'cluster' | 'organizations' | { readonly namespace: string };
  readonly group: string;
  /** Includes the subresource, as in `quorumnodes/status`. */
  readonly resource: string;
  readonly verb: string;
  /** The rule's resourceNames. Absent means all objects. */
  readonly names?: readonly string[];
}

export type Use = Pick<AuditEntry, 'group' | 'resource' | 'verb' | 'namespace' | 'name'>;

interface Rule {
  apiGroups?: string[];
  resources?: string[];
  verbs: string[];
  resourceNames?: string[];
}

interface RbacManifest {
  kind: string;
  metadata: { name: string; namespace?: string };
  rules?: Rule[];
  roleRef?: { kind: string; name: string };
  subjects?: { kind: string; name: string; namespace?: string }[];
}

/** Lists the ServiceAccount's grants, including `organizationRole`, which the operator binds later. */
export function grantsOf(
  manifests: readonly RbacManifest[],
  account: { namespace: string; name: string },
  organizationRole: string,
): Grant[] {
  const rulesOf = (kind: string, name: string, namespace?: string): Rule[] => {
    const role = manifests.find(
      (manifest) =>
        manifest.kind === kind &&
        manifest.metadata.name === name &&
        (kind === 'ClusterRole' || manifest.metadata.namespace === namespace),
    );
    if (role === undefined) throw new Error(`${kind} ${name} is bound and not among the manifests`);
    return role.rules ?? [];
  };
  const bindings = manifests.filter(({ subjects }) =>
    subjects?.some(({ name, namespace }) => name === account.name && namespace === account.namespace),
  );
  return [
    ...bindings.flatMap(({ kind, roleRef, metadata: { namespace } }) => {
      const where = kind === 'ClusterRoleBinding' ? ('cluster' as const) : { namespace: namespace! };
      return flatten(rulesOf(roleRef!.kind, roleRef!.name, namespace), where);
    }),
    ...flatten(rulesOf('ClusterRole', organizationRole), 'organizations'),
  ];
}

function flatten(rules: readonly Rule[], where: Grant['where']): Grant[] {
  return rules.flatMap(({ apiGroups = [], resources = [], verbs, resourceNames }) =>
    apiGroups.flatMap((group) =>
      resources.flatMap((resource) =>
        verbs.map((verb) => ({ where, group, resource, verb, ...(resourceNames ? { names: resourceNames } : {}) })),
      ),
    ),
  );
}

/** Ignores denied requests. A server-side apply is a `patch`, and also a `create` if it returned 201. */
export function usesOf(entries: readonly AuditEntry[]): Use[] {
  return entries
    .filter(({ code }) => code !== 403)
    .flatMap((entry) =>
      entry.verb === 'patch' && entry.code === 201 ? [entry, { ...entry, verb: 'create' }] : [entry],
    );
}

export function covers(grant: Grant, use: Use, organizations: ReadonlySet<string>): boolean {
  if (grant.verb !== use.verb || grant.group !== use.group || grant.resource !== use.resource) return false;
  if (grant.names && (use.name === undefined || !grant.names.includes(use.name))) return false;
  if (grant.where === 'cluster') return true;
  if (grant.where === 'organizations') return use.namespace !== undefined && organizations.has(use.namespace);
  return use.namespace === grant.where.namespace;
}

/** A cluster-wide grant counts as used only by requests that no narrower grant covers. */
export function unusedOf(grants: readonly Grant[], uses: readonly Use[], organizations: ReadonlySet<string>): Grant[] {
  const isUsed = (grant: Grant, by: readonly Use[]) => by.some((use) => covers(grant, use, organizations));
  const narrow = grants.filter(({ where }) => where !== 'cluster');
  const beyond = uses.filter((use) => !narrow.some((grant) => covers(grant, use, organizations)));
  return grants.filter((grant) => !isUsed(grant, grant.where === 'cluster' ? beyond : uses));
}

/** Formats a grant as a key of the exceptions list. */
export function grantName({ where, verb, resource, group, names }: Grant): string {
  const scope = typeof where === 'string' ? where : where.namespace;
  const objects = names ? ` ${names.join(',')}` : '';
  return `${scope}: ${verb} ${resource}${group ? `.${group}` : ''}${objects}`;
}
