import { controllerReference, type KubeObject } from '@quorum-operator/common/kube/types.ts';

interface ManifestOptions {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly namespace: string;
  readonly labels: Record<string, string>;
  readonly annotations?: Record<string, string> | undefined;
  /** Absent for objects that must outlive their custom resource, such as keys. */
  readonly owner?: KubeObject | undefined;
}

/** Builds a manifest from its metadata and a body with the spec or data. */
export function manifest(options: ManifestOptions, body: Record<string, unknown>): KubeObject {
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
  };
}

/** Encodes values for a Secret's `data` or a ConfigMap's `binaryData`. */
export function base64Values(texts: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(texts).map(([key, text]) => [key, Buffer.from(text, 'utf8').toString('base64')]),
  );
}
