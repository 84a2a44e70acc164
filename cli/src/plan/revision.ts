import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { MemberResource } from '@quorum-operator/common/api/standing.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { Entry } from '../manifests/entries.ts';
import { titleOf } from '../manifests/identify.ts';
import type { Manifest } from '../manifests/parse.ts';
import type { Problem } from '../manifests/problem.ts';

export type Resource = Consortium | MemberResource;

/** The resources before or after a change. Both maps are keyed by `titleOf`. */
export interface Revision {
  /** Oldest first. */
  readonly resources: ReadonlyMap<string, Resource>;
  /** Namespaces and ConfigMaps. */
  readonly context: ReadonlyMap<string, KubeObject>;
  /** Those of the operator's default images that a running workload shows. */
  readonly defaultImages?: Readonly<Partial<Record<`default${'Quorum' | 'Tessera' | 'Postgres'}Image`, string>>>;
}

export type DryRun =
  | { readonly kind: 'accepted'; readonly stored?: Resource }
  | { readonly kind: 'refused'; readonly problem: Problem }
  | { readonly kind: 'unknown' };

/** The side that manifests are compared with: a cluster, or an earlier revision of the manifests. */
export interface Baseline extends Revision {
  /** Absent for an earlier revision. */
  readonly cluster?: {
    dryRun(entry: Entry, stored: Resource | undefined): Promise<DryRun>;
    dryRunDeletion(stored: Resource): Promise<DryRun>;
    /** Names the claim's StorageClass if that cannot expand it. */
    fixedClassOf(namespace: string, claim: string): Promise<string | undefined>;
  };
  /** Sentences about what this side cannot show. The cluster adds to them as it is queried. */
  readonly unknown: ReadonlySet<string>;
}

export interface Input {
  readonly manifests: readonly Manifest[];
  /** Namespace of the manifests that have none. */
  readonly namespace?: string | undefined;
}

export function byTitle<T extends KubeObject>(objects: readonly T[]): Map<string, T> {
  return new Map(objects.map((object) => [titleOf(object), object]));
}

export function networkOf(resource: Resource): string {
  return resource.kind === 'Consortium' ? resource.metadata.name : resource.spec.consortiumRef.name;
}

export function ofKind<Kind extends Resource['kind']>(
  { resources }: Pick<Revision, 'resources'>,
  kind: Kind,
): Extract<Resource, { kind: Kind }>[] {
  return [...resources.values()].filter((one): one is Extract<Resource, { kind: Kind }> => one.kind === kind);
}

/** Returns the resource of the same kind and name in another revision. */
export function counterpart<T extends Resource>({ resources }: Pick<Revision, 'resources'>, of: T): T | undefined {
  return resources.get(titleOf(of)) as T | undefined;
}
