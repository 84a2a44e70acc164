import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ReadClient } from '@quorum-operator/operator/domain/deps.ts';
import type { Caches } from '@quorum-operator/operator/domain/directory/accepted.ts';
import { Store } from '@quorum-operator/operator/runtime/store.ts';

/** An empty cluster to which manifests were just applied, behind the interfaces through which the operator reads. */
export interface Applied {
  readonly informers: Caches;
  readonly client: Pick<ReadClient, 'get'>;
}

/** The operator's configuration. It is taken to have default images, as the chart's has. */
export const OPERATOR = {
  namespace: 'quorum-system',
  serviceAccount: 'quorum-operator',
  clusterDomain: 'cluster.local',
  sidecarImage: 'default',
  defaultQuorumImage: 'default',
  defaultTesseraImage: 'default',
  defaultSofthsmImage: 'default',
  defaultPostgresImage: 'default',
} as const;

/** Where the operator prefers the older of two resources, the earlier object counts as the older one. */
export function apply(objects: readonly KubeObject[]): Applied {
  const stores = new Map<string, Store>();
  const storeOf = (kind: string): Store => stores.get(kind) ?? stores.set(kind, new Store()).get(kind)!;
  for (const [index, object] of objects.entries()) {
    const { name, namespace, labels, annotations } = object.metadata;
    const creationTimestamp = new Date(index * 1000).toISOString();
    storeOf(object.kind).set({ ...object, metadata: { name, namespace, labels, annotations, creationTimestamp } });
  }
  const of = <T extends KubeObject>({ kind }: ResourceType<T>): Store<T> => storeOf(kind) as unknown as Store<T>;
  return { informers: { of }, client: { get: async (type, key) => of(type).get(key) } };
}
