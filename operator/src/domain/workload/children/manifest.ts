import type { OfKind } from '@quorum-operator/common/kube/manifests.ts';
import { controllerReference, type KubeObject } from '@quorum-operator/common/kube/types.ts';

const API_VERSIONS = {
  ConfigMap: 'v1',
  Deployment: 'apps/v1',
  Job: 'batch/v1',
  LimitRange: 'v1',
  NetworkPolicy: 'networking.k8s.io/v1',
  PersistentVolumeClaim: 'v1',
  PodDisruptionBudget: 'policy/v1',
  ResourceQuota: 'v1',
  Role: 'rbac.authorization.k8s.io/v1',
  RoleBinding: 'rbac.authorization.k8s.io/v1',
  Secret: 'v1',
  Service: 'v1',
  ServiceAccount: 'v1',
  StatefulSet: 'apps/v1',
} as const;

/** The metadata that children of one resource or organization share. */
export interface ChildMetadata {
  readonly namespace: string;
  readonly labels: Record<string, string>;
  /** Absent for objects that must outlive their custom resource, such as keys. */
  readonly owner?: KubeObject | undefined;
}

interface ManifestOptions<Kind> extends ChildMetadata {
  readonly kind: Kind;
  readonly name: string;
  readonly annotations?: Record<string, string> | undefined;
}

export function manifest<Kind extends keyof typeof API_VERSIONS>(
  options: ManifestOptions<Kind>,
  body: NoInfer<Omit<OfKind<Kind>, keyof KubeObject>>,
): OfKind<Kind> {
  return {
    apiVersion: API_VERSIONS[options.kind],
    kind: options.kind,
    metadata: {
      name: options.name,
      namespace: options.namespace,
      labels: options.labels,
      ...(options.annotations ? { annotations: options.annotations } : {}),
      ...(options.owner ? { ownerReferences: [controllerReference(options.owner)] } : {}),
    },
    ...body,
  } as OfKind<Kind>;
}
