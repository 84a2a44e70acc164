/** Converts a kind's CRD to the JSON Schema that editors, kubeconform and `kubectl quorum validate` check a manifest with. */
import { z } from 'zod';
import { GROUP, VERSION } from '../base/names.ts';
import { dnsLabel } from './common.ts';
import { customResourceDefinition } from './crd.ts';
import type { KindDefinition } from './definition.ts';
import { labelKey, labelValue } from './pod.ts';
import type { StructuralSchema } from './structural.ts';

type JsonSchema = Record<string, unknown>;

/** Fields of ObjectMeta that manifests have only when they were read from a cluster. */
const SERVER_FIELDS = [
  'creationTimestamp',
  'deletionGracePeriodSeconds',
  'deletionTimestamp',
  'generateName',
  'generation',
  'managedFields',
  'ownerReferences',
  'resourceVersion',
  'selfLink',
  'uid',
];

/** A CRD leaves `metadata` to the API server. */
const metadata = z.strictObject({
  ...Object.fromEntries(SERVER_FIELDS.map((name) => [name, z.unknown().optional()])),
  name: dnsLabel(),
  namespace: dnsLabel().optional(),
  labels: z.record(labelKey, labelValue).optional(),
  annotations: z.record(z.string(), z.string()).optional(),
  finalizers: z.array(z.string()).optional(),
});

/** The schema of the CRD's only version, with its CEL rules. */
export function crdSchema(definition: KindDefinition): StructuralSchema {
  return customResourceDefinition(definition).spec.versions[0]!.schema.openAPIV3Schema;
}

/** Returns a draft 7 schema that refuses unknown fields. JSON Schema cannot express the CEL rules and the keys of lists. */
export function jsonSchema(definition: KindDefinition): JsonSchema {
  const { description, properties } = crdSchema(definition);
  const { $schema, ...objectMeta } = z.toJSONSchema(metadata, { target: 'draft-7' });
  return {
    $schema,
    description,
    type: 'object',
    required: ['apiVersion', 'kind', 'metadata', 'spec'],
    additionalProperties: false,
    properties: {
      apiVersion: { enum: [`${GROUP}/${VERSION}`] },
      kind: { enum: [definition.resource.kind] },
      metadata: objectMeta,
      spec: convert(properties!.spec!),
      status: { description: 'Written by the operator. An apply ignores it.' },
    },
  };
}

function convert(node: StructuralSchema): JsonSchema {
  // `allOf` only words the API server's refusal of a fraction, and the bounds of an integer imply its format.
  const { properties, additionalProperties, items, allOf: _, format, ...rest } = node;
  const schema: JsonSchema = Object.fromEntries(Object.entries(rest).filter(([key]) => !key.startsWith('x-')));
  if (node['x-kubernetes-int-or-string']) schema.type = ['integer', 'string'];
  if (node.type === 'string' && format) schema.format = format;
  if (node.type === 'object')
    schema.additionalProperties = additionalProperties ? convert(additionalProperties) : false;
  if (items) schema.items = convert(items);
  if (properties) {
    schema.properties = Object.fromEntries(Object.entries(properties).map(([name, child]) => [name, convert(child)]));
  }
  return schema;
}
