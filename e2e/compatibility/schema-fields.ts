import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';

const CRDS = fileURLToPath(new URL('../../crds', import.meta.url));
const VALUES = new URL('../../charts/quorum-operator/values.yaml', import.meta.url);
const VALUES_SCHEMA = new URL('../../charts/quorum-operator/values.schema.json', import.meta.url);

/** The JSON Schema keywords of one field, without its children and description. */
export type Keywords = Record<string, unknown>;

interface Schema extends Keywords {
  properties?: Record<string, Schema>;
  items?: Schema;
  additionalProperties?: Schema | boolean;
  definitions?: Record<string, Schema>;
  $ref?: string;
  'x-kubernetes-validations'?: { rule: string }[];
}

type Field = [path: string, keywords: Keywords];

/** Every field of every CRD version, and every chart value, by path. */
export function schemaFields(): Map<string, Keywords> {
  const fields: Field[] = [];
  for (const file of readdirSync(CRDS)) {
    const { group, scope, names, versions } = parse(readFileSync(join(CRDS, file), 'utf8')).spec;
    for (const { name, served, schema, subresources } of versions) {
      const resource = { group, scope, served, subresources, ...names };
      fields.push(...flatten(`${name}/${names.kind}`, { ...schema.openAPIV3Schema, ...resource }));
    }
  }
  const { definitions, $schema: _, ...values }: Schema = JSON.parse(readFileSync(VALUES_SCHEMA, 'utf8'));
  fields.push(...flatten('values', values, definitions, parse(readFileSync(VALUES, 'utf8'))));
  return new Map(fields);
}

function* flatten(
  path: string,
  unresolved: Schema,
  definitions: Schema['definitions'] = {},
  value?: unknown,
): Generator<Field> {
  const schema = { ...definitions[unresolved.$ref?.split('/').at(-1) ?? ''], ...unresolved };
  const { properties, items, 'x-kubernetes-validations': validations, ...keywords } = schema;
  for (const ignored of ['description', 'title', '$ref']) delete keywords[ignored];
  if (validations) keywords.rules = validations.map(({ rule }) => rule);
  if (value !== undefined && !properties) keywords.default = value;
  if (typeof keywords.additionalProperties === 'object') {
    yield* flatten(`${path}.*`, keywords.additionalProperties, definitions);
    delete keywords.additionalProperties;
  }
  yield [path, keywords];
  if (items) yield* flatten(`${path}[]`, items, definitions);
  for (const [name, child] of Object.entries(properties ?? {})) {
    yield* flatten(`${path}.${name}`, child, definitions, (value as Keywords | undefined)?.[name]);
  }
}
