import { GROUP } from '@quorum-operator/common/base/names.ts';
import type { Pod, Role, RoleBinding } from '@quorum-operator/common/kube/manifests.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { type DeclaredDatabase, databasePods } from '../workload/networking/database-pods.ts';
import { usedByPod } from './pod-uses.ts';
import { referencesTo } from './references.ts';

type Resource = KubeObject & { readonly spec: { readonly organization: string; readonly database?: DeclaredDatabase } };
export type Binding = KubeObject & Pick<RoleBinding, 'roleRef' | 'subjects'>;
export type Rule = NonNullable<Role['rules']>[number];

/** Protected objects of an organization in one namespace. */
export interface Guarded {
  readonly namespace: string;
  readonly resources: readonly Resource[];
  /** Secrets and claims that the operator created, as `<kind> <name>`. */
  readonly managed: ReadonlySet<string>;
}

/** A pod or a binding that gives access to an organization's keys or data. */
export interface KeyExposure {
  readonly through: 'pod' | 'binding';
  readonly namespace: string;
  /** A clause that names the pod or binding, and the access. */
  readonly what: string;
  /** The affected custom resources, as `<kind> <name>`. */
  readonly resources: readonly string[];
}

export const kindAndName = ({ kind, metadata }: KubeObject): string => `${kind} ${metadata.name}`;

/** @param pod a pod that the operator did not create */
export function podExposures({ namespace, resources, managed }: Guarded, pod: Pod): KeyExposure[] {
  return usedByPod(pod).flatMap((object): KeyExposure[] => {
    const affected = resources.filter((resource) =>
      referencesTo(resource, object).some(({ database }) => !(database && isDatabaseOf(resource, pod))),
    );
    if (affected.length === 0 && !managed.has(object)) return [];
    const what = `pod ${namespace}/${pod.metadata.name} uses ${object}`;
    return [{ through: 'pod', namespace, what, resources: affected.map(kindAndName) }];
  });
}

function isDatabaseOf({ spec }: Resource, { metadata }: Pod): boolean {
  const { namespace = metadata.namespace, labels = {} } = databasePods(spec.database ?? {}) ?? {};
  const wanted = Object.entries(labels);
  return (
    namespace === metadata.namespace &&
    wanted.length > 0 &&
    wanted.every(([key, value]) => metadata.labels?.[key] === value)
  );
}

const EVERYONE = new Set([
  'Group system:authenticated',
  'Group system:authenticated:oauth',
  'Group system:unauthenticated',
  'Group system:serviceaccounts',
  'User system:anonymous',
]);

/** Lists the subjects of a binding that stand for everyone, or for ServiceAccounts of another organization. */
export function foreignSubjects({ metadata, subjects }: Binding, isForeign: (namespace: string) => boolean): string[] {
  return (subjects ?? []).flatMap(({ kind, name, namespace = metadata.namespace }) => {
    const subject = kind === 'ServiceAccount' ? `${kind} ${namespace}/${name}` : `${kind} ${name}`;
    const home = /^(?:ServiceAccount |User system:serviceaccount:|Group system:serviceaccounts:)([^:/]+)/.exec(
      subject,
    )?.[1];
    return EVERYONE.has(subject) || (home !== undefined && isForeign(home)) ? [subject] : [];
  });
}

/** @param rules the rules of the binding's role */
export function bindingExposures(
  guarded: Guarded,
  binding: Binding,
  subjects: readonly string[],
  rules: readonly Rule[],
): KeyExposure[] {
  const { namespace } = guarded;
  return grantedAccess(guarded, rules).map(({ action, affected }) => ({
    through: 'binding',
    namespace,
    what: `${kindAndName(binding)} lets ${subjects.join(' and ')} ${action} in ${namespace}`,
    resources: affected.map(kindAndName),
  }));
}

function grantedAccess(
  { resources, managed }: Guarded,
  rules: readonly Rule[],
): { action: string; affected: readonly Resource[] }[] {
  // With resourceNames, list and watch still return the Secret to a client that selects it by name. So does patch.
  const reading = rules.filter((rule) => allows(rule, '', ['secrets'], ['get', 'list', 'watch', 'patch']));
  if (reading.some(({ resourceNames }) => !resourceNames?.length))
    return [{ action: 'read all Secrets', affected: resources }];
  // An editor can replace an image or the PKCS#11 module, or become the recipient of a backup.
  const kinds = ['quorumnodes', 'hsmsigners', 'tesseranodes', 'quorumbackups'];
  if (rules.some((rule) => allows(rule, GROUP, kinds, ['create', 'update', 'patch'])))
    return [{ action: 'edit the resources that use the keys', affected: resources }];
  return [...new Set(reading.flatMap(({ resourceNames }) => resourceNames ?? []))].flatMap((name) => {
    const secret = `Secret ${name}`;
    const affected = resources.filter((resource) => referencesTo(resource, secret).length > 0);
    return affected.length > 0 || managed.has(secret) ? [{ action: `read ${secret}`, affected }] : [];
  });
}

function allows(rule: Rule, group: string, resources: readonly string[], verbs: readonly string[]): boolean {
  const grants = (granted: readonly string[] | undefined, wanted: readonly string[]): boolean =>
    (granted ?? []).some((one) => one === '*' || wanted.includes(one));
  return grants(rule.apiGroups, [group]) && grants(rule.resources, resources) && grants(rule.verbs, verbs);
}
