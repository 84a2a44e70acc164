import type { BuiltIn, OfKind } from '@quorum-operator/common/kube/manifests.ts';
import { controllerReference, type KubeObject } from '@quorum-operator/common/kube/types.ts';

interface ManifestOptions<Kind> {
  readonly apiVersion: string;
  readonly kind: Kind;
  readonly name: string;
  readonly namespace: string;
  readonly labels: Record<string, string>;
  readonly annotations?: Record<string, string> | undefined;
  /** Absent for objects that must outlive their custom resource, such as keys. */
  readonly owner?: KubeObject | undefined;
}

export function manifest<Kind extends BuiltIn['kind']>(
  options: ManifestOptions<Kind>,
  body: NoInfer<Omit<OfKind<Kind>, keyof KubeObject>>,
): OfKind<Kind> {
  return {
    apiVersion: options.apiVersion,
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
