import { ARGO_SYNC_OPTIONS, FLUX_PRUNE, NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import { GROUP } from '@quorum-operator/common/base/names.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { namespacesOf } from '@quorum-operator/operator/domain/directory/claims.ts';
import { admitAll, type Entry } from '../manifests/entries.ts';
import { titleOf } from '../manifests/identify.ts';
import type { Problem } from '../manifests/problem.ts';
import { differingPaths, pathText } from './differences.ts';
import type { Change } from './effect.ts';
import { type Baseline, byTitle, type Input, networkOf, ofKind, type Resource, type Revision } from './revision.ts';
import { withKeptFields } from './sources/kept-fields.ts';

export interface Scope {
  /** Whether the resources that the manifests lack are deleted. */
  readonly prune?: boolean;
  /** Whether the manifests cover only the namespaces in which they have a resource. */
  readonly partial?: boolean;
}

/** The result of submitting the manifests to the API server. */
export interface Proposal {
  /** A refused resource stays as it was. */
  readonly after: Revision;
  readonly entries: readonly Entry[];
  readonly changes: readonly Change[];
  /** Objects that the manifests lack, whether or not they are pruned. */
  readonly absent: readonly KubeObject[];
  readonly refusedDeletions: ReadonlyMap<string, Problem>;
}

export async function propose(before: Baseline, { manifests, namespace }: Input, scope: Scope): Promise<Proposal> {
  const checked = admitAll(manifests, { namespace, stored: before.resources, edit: withKeptFields });
  const entries = await mapConcurrently(checked.entries, (entry) => withDryRun(before, entry));
  const resources = new Map(before.resources);
  for (const { title, admitted } of entries) {
    if (admitted) resources.set(title!, updated(before.resources.get(title!), admitted));
  }
  const absent = absentFrom(before, entries, checked.context, scope);
  const context = new Map([...before.context, ...byTitle(mergedContext(before, checked.context))]);
  const refusedDeletions = new Map<string, Problem>();
  await mapConcurrently(scope.prune ? absent : [], async (object) => {
    const title = titleOf(object);
    const result = resources.has(title) ? await before.cluster?.dryRunDeletion(object as Resource) : undefined;
    if (result?.kind === 'refused') refusedDeletions.set(title, result.problem);
    else if (!resources.delete(title)) context.delete(title);
  });
  const after = { resources, context };
  return { after, entries, absent, refusedDeletions, changes: changesOf(before, after) };
}

function updated(stored: Resource | undefined, admitted: KubeObject): Resource {
  const { creationTimestamp, deletionTimestamp, finalizers } = stored?.metadata ?? {};
  const metadata = { ...admitted.metadata, creationTimestamp, deletionTimestamp, finalizers };
  return { ...admitted, metadata, status: stored?.status } as Resource;
}

/** The API server has the last word, because it runs admission policies, and accepts an invalid value that is stored. */
async function withDryRun({ cluster, resources }: Baseline, entry: Entry): Promise<Entry> {
  const { title, submitted, admitted, problems } = entry;
  const stored = resources.get(title!);
  if (!cluster || !submitted || (admitted && stored && changedFields(stored, admitted).length === 0)) return entry;
  const result = await cluster.dryRun(entry, stored);
  if (result.kind === 'accepted') {
    // An update submits only the spec, so problems elsewhere in the manifest remain.
    const remaining = problems.filter(({ field, reason }) => field[0] !== 'spec' && reason !== 'FieldValueInvalid');
    return { ...entry, admitted: admitted || remaining.length === 0 ? result.stored : undefined, problems: remaining };
  }
  if (result.kind === 'unknown' || !admitted) return entry;
  return { ...entry, admitted: undefined, problems: [...problems, result.problem] };
}

/** A Namespace that the operator has claimed keeps its labels, so only the manifests of other Namespaces count. */
function mergedContext({ cluster, context, resources }: Baseline, proposed: readonly KubeObject[]): KubeObject[] {
  if (!cluster) return [...proposed];
  const claimed = new Set(
    ofKind({ resources }, 'Consortium')
      .flatMap(namespacesOf)
      .map(({ namespace }) => namespace),
  );
  return proposed.flatMap((object) => {
    if (object.kind !== 'Namespace') return object;
    const labels = { ...context.get(titleOf(object))?.metadata.labels, ...object.metadata.labels };
    return claimed.has(object.metadata.name) ? [] : { ...object, metadata: { ...object.metadata, labels } };
  });
}

/**
 * In a cluster, the manifests cover the network of each Consortium among them, and each namespace in which they have a
 * resource. Nothing counts as absent while a document cannot be read.
 */
function absentFrom(
  before: Baseline,
  entries: readonly Entry[],
  context: readonly KubeObject[],
  { partial }: Scope,
): KubeObject[] {
  if (entries.some(({ submitted }) => !submitted)) return [];
  const present = new Set([...entries.map(({ title }) => title), ...context.map(titleOf)]);
  const namespaces = new Set(entries.flatMap(({ submitted }) => (submitted as KubeObject).metadata.namespace ?? []));
  const isCovered = (one: Resource): boolean =>
    namespaces.has(one.metadata.namespace!) || (!partial && present.has(`Consortium ${networkOf(one)}`));
  const stored = [...before.resources.values()];
  const covered = before.cluster ? stored.filter(isCovered) : [...stored, ...before.context.values()];
  return covered.filter((one) => !present.has(titleOf(one)) && !one.metadata.deletionTimestamp && !isProtected(one));
}

/** Whether Helm, Argo CD and Flux all keep the object when it is removed from the manifests. */
function isProtected({ metadata: { annotations = {} } }: KubeObject): boolean {
  return (
    annotations['helm.sh/resource-policy'] === 'keep' &&
    annotations[FLUX_PRUNE] === NO_PRUNE_MARKS[FLUX_PRUNE] &&
    /\bPrune=false\b/.test(annotations[ARGO_SYNC_OPTIONS] ?? '')
  );
}

function changesOf(before: Baseline, after: Revision): Change[] {
  const [earlier, later] = [before, after].map(({ resources, context }) => {
    // Only the ConfigMaps that a resource names have been read from a cluster.
    const known = [...context].filter(([title]) => title.startsWith('ConfigMap') && before.context.has(title));
    return new Map<string, KubeObject>([...resources, ...known]);
  }) as [Map<string, KubeObject>, Map<string, KubeObject>];
  return [...new Set([...later.keys(), ...earlier.keys()])].flatMap((resource): Change | [] => {
    const [one, other] = [earlier.get(resource), later.get(resource)];
    if (!one || !other) return { action: one ? 'delete' : 'create', resource, fields: [] };
    const fields = changedFields(one, other);
    return fields.length > 0 ? { action: 'update', resource, fields } : [];
  });
}

/** Compares what the operator acts on: the spec or data, and the annotations of its API group. */
function changedFields(before: KubeObject, after: KubeObject): string[] {
  const [one, other] = [before, after].map(({ metadata, ...content }) => {
    const { spec, data, binaryData } = content as Record<string, unknown>;
    const own = Object.entries(metadata.annotations ?? {}).filter(([name]) => name.startsWith(`${GROUP}/`));
    return { spec, data, binaryData, metadata: { annotations: spec && Object.fromEntries(own) } };
  });
  return differingPaths(one, other).map(pathText);
}
