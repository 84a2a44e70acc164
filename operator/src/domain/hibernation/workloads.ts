import { FIELD_MANAGER, GROUP } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Deployment, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { DEPLOYMENTS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { Caches } from '../informers.ts';

export type Workload = StatefulSet | Deployment;

/** Annotation of a workload that hibernation scaled to zero, with its earlier number of replicas. */
const REPLICAS_ANNOTATION = `${GROUP}/hibernated-replicas`;

export function workloadsIn(informers: Caches, namespace: string): Workload[] {
  return [...informers.of(STATEFULSETS).list(namespace), ...informers.of(DEPLOYMENTS).list(namespace)];
}

export function wasScaledDown(workload: Workload | undefined): boolean {
  return workload?.metadata.annotations?.[REPLICAS_ANNOTATION] !== undefined;
}

export function scaleDown(client: KubeClient, workload: Workload): Promise<void> {
  return scale(client, workload, 0, String(workload.spec?.replicas ?? 1));
}

/** Keeps the number of replicas if the workload's controller has already applied one. */
export function scaleBack(client: KubeClient, workload: Workload): Promise<void> {
  const earlier = Number(workload.metadata.annotations?.[REPLICAS_ANNOTATION]);
  return scale(client, workload, workload.spec?.replicas || (Number.isInteger(earlier) ? earlier : 1), null);
}

/** @throws KubeApiError with a conflict if the cached workload is outdated */
async function scale(client: KubeClient, workload: Workload, replicas: number, record: string | null): Promise<void> {
  const type: ResourceType = workload.kind === DEPLOYMENTS.kind ? DEPLOYMENTS : STATEFULSETS;
  const { resourceVersion } = workload.metadata;
  const patch = { metadata: { resourceVersion, annotations: { [REPLICAS_ANNOTATION]: record } }, spec: { replicas } };
  await client.patch(type, keyOf(workload), patch, { fieldManager: FIELD_MANAGER });
}
