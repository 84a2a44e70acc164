import { kindDefinitions, reportDefinitions } from '@quorum-operator/common/api/crd.ts';
import type { KindDefinition } from '@quorum-operator/common/api/definition.ts';
import { GROUP } from '@quorum-operator/common/base/names.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { z } from 'zod';
import { isMapping, type Problem } from './problem.ts';

export type Identified =
  /** `content` has the namespace that it would be applied to. */
  | {
      readonly kind: 'resource';
      readonly definition: KindDefinition;
      readonly content: Record<string, unknown>;
      /** Such as `QuorumNode demo-alpha/member`. */
      readonly title: string;
      readonly lacksNamespace: boolean;
    }
  /** A Namespace or ConfigMap, which the operator's decisions read. */
  | { readonly kind: 'context'; readonly object: KubeObject }
  | { readonly kind: 'unknown'; readonly problem: Problem }
  | { readonly kind: 'other' };

const strings = z
  .record(z.string(), z.string())
  .nullish()
  .transform((map) => map ?? undefined);
const context = z.object({
  apiVersion: z.literal('v1'),
  kind: z.enum(['Namespace', 'ConfigMap']),
  metadata: z.object({ name: z.string(), namespace: z.string().nullish(), labels: strings, annotations: strings }),
  data: strings,
  binaryData: strings,
});

/**
 * Finds the kind of a manifest. One of our kinds counts whatever its `apiVersion`, so that a typo there is reported.
 * @param fallback namespace of a manifest that has none
 */
export function identify(content: unknown, fallback: string | undefined): Identified {
  if (!isMapping(content)) return { kind: 'other' };
  const definition = kindDefinitions.find(({ resource }) => resource.kind === content.kind);
  if (definition) {
    const { kind, namespaced } = definition.resource;
    const metadata = isMapping(content.metadata) ? content.metadata : {};
    const namespace = namespaced ? metadata.namespace || fallback : undefined;
    const title = titleOf({ kind, metadata: { namespace, name: metadata.name } });
    const placed = { ...content, metadata: { ...metadata, namespace: namespace ?? null } };
    return { kind: 'resource', definition, content: placed, title, lacksNamespace: namespaced && !namespace };
  }
  const isReport = reportDefinitions.some(({ resource }) => resource.kind === content.kind);
  if (typeof content.apiVersion === 'string' && content.apiVersion.split('/')[0] === GROUP && !isReport) {
    const message = `API group ${GROUP} has no such kind.`;
    const remedy = `Set kind to one of ${kindDefinitions.map(({ resource }) => resource.kind).join(', ')}.`;
    return { kind: 'unknown', problem: { severity: 'Error', field: ['kind'], reason: 'UnknownKind', message, remedy } };
  }
  const { data: object } = context.safeParse(content);
  if (!object) return { kind: 'other' };
  const namespace = object.kind === 'ConfigMap' ? object.metadata.namespace || fallback : undefined;
  return { kind: 'context', object: { ...object, metadata: { ...object.metadata, namespace } } };
}

/** Such as `QuorumNode demo-alpha/member`. */
export function titleOf({
  kind,
  metadata,
}: {
  kind: string;
  metadata: { namespace?: unknown; name: unknown };
}): string {
  return `${kind} ${[metadata.namespace, metadata.name].filter((part) => typeof part === 'string').join('/')}`;
}
