import type { KindDefinition } from '@quorum-operator/common/api/definition.ts';
import { crdSchema, jsonSchema } from '@quorum-operator/common/api/json-schema.ts';
import { referenceFile } from '@quorum-operator/common/api/kinds.ts';
import type { StructuralSchema } from '@quorum-operator/common/api/structural.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { fieldText, isMapping, type Problem } from '../problem.ts';
import { brokenRules, type Refusal } from './rules.ts';
import { blocksRules, structureRefusals } from './structure.ts';

export type Admission =
  /** `resource` has the defaults of its CRD, and no status. */
  | { readonly kind: 'admitted'; readonly resource: KubeObject }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

const schemas = new Map<KindDefinition, { crd: StructuralSchema; json: object }>();

/**
 * Checks one manifest as the API server does with its CRD.
 * @param previous the admitted resource that the manifest would update
 */
export function admit(definition: KindDefinition, manifest: object, previous?: KubeObject): Admission {
  if (!schemas.has(definition)) schemas.set(definition, { crd: crdSchema(definition), json: jsonSchema(definition) });
  const { crd, json } = schemas.get(definition)!;
  const { status: _, ...resource } = withoutNulls(json, manifest) as KubeObject & { status?: unknown };
  const structure = structureRefusals(json, resource);
  const refusals = structure.some(blocksRules) ? structure : [...structure, ...brokenRules(crd, resource, previous)];
  if (refusals.length === 0) return { kind: 'admitted', resource };
  return { kind: 'refused', problems: refusals.map((refusal) => withRemedy(definition, refusal)) };
}

type Shape = Pick<StructuralSchema, 'properties' | 'additionalProperties' | 'items'>;

/** Copies a value without its null fields, as the API server does. An unknown field stays, so that it is reported. */
function withoutNulls(schema: Shape | undefined, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutNulls(schema?.items, item));
  if (!schema || !isMapping(value)) return value;
  const { properties = {}, additionalProperties } = schema;
  const entries = Object.entries(value).flatMap(([name, child]) => {
    const known = Object.hasOwn(properties, name) ? properties[name] : additionalProperties;
    return known && child === null ? [] : [[name, withoutNulls(known, child)]];
  });
  return Object.fromEntries(entries);
}

function withRemedy({ resource }: KindDefinition, refusal: Refusal): Problem {
  const page = `docs/reference/${referenceFile(resource.kind)}`;
  const verb = refusal.reason === 'FieldValueRequired' ? 'Set' : 'Correct';
  return {
    severity: 'Error',
    remedy: `${verb} ${fieldText(refusal.field) || 'the manifest'}. See ${page}.`,
    ...refusal,
  };
}
