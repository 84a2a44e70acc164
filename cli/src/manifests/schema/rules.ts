/** Checks what Kubernetes adds to JSON Schema: CEL rules, and the uniqueness of list entries. */
import { celField } from '@quorum-operator/common/api/common.ts';
import type { StructuralSchema } from '@quorum-operator/common/api/structural.ts';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { type FieldPath, fieldPath, fieldText, isMapping, type Problem } from '../problem.ts';
import { type CompiledRule, compileRule } from './cel.ts';

type Rule = NonNullable<StructuralSchema['x-kubernetes-validations']>[number];

/** A refusal without the remedy, which is the kind's reference page. */
export type Refusal = Pick<Problem, 'field' | 'reason' | 'message'> & Partial<Pick<Problem, 'remedy'>>;

const compiled = new WeakMap<Rule, CompiledRule>();

/**
 * @param value has the types of the schema, and its defaults
 * @param previous the value that `value` replaces, for the rules about changes
 */
export function brokenRules(schema: StructuralSchema, value: unknown, previous: unknown): Refusal[] {
  const oldSelf = previous === undefined ? undefined : celValue(schema, inOrderOf(schema, previous, value));
  return walk(schema, celValue(schema, value), oldSelf, []);
}

/** Sorts the sets and keyed lists of `value` like those of `model`, because Kubernetes compares them without order. */
function inOrderOf(schema: StructuralSchema | undefined, value: unknown, model: unknown): unknown {
  if (isMapping(value) && isMapping(model)) {
    const child = (name: string): unknown =>
      inOrderOf(schema?.properties?.[name] ?? schema?.additionalProperties, value[name], model[name]);
    return Object.fromEntries(Object.keys(value).map((name) => [name, child(name)]));
  }
  const type = schema?.['x-kubernetes-list-type'] ?? 'atomic';
  if (!Array.isArray(value) || !Array.isArray(model) || type === 'atomic') return value;
  const identity = (item: Record<string, unknown>): unknown =>
    schema!['x-kubernetes-list-map-keys']?.map((key) => item[key]).join('\0') ?? item;
  const indexes = new Map(model.map((item, index) => [identity(item), index]));
  const indexOf = (item: Record<string, unknown>): number => indexes.get(identity(item)) ?? model.length;
  return value
    .toSorted((one, other) => indexOf(one) - indexOf(other))
    .map((item) => inOrderOf(schema!.items, item, model[indexOf(item)]));
}

/** Integers become bigints, and objects become Maps with escaped field names. */
function celValue(schema: StructuralSchema | undefined, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => celValue(schema?.items, item));
  if (!isMapping(value)) return Number.isInteger(value) ? BigInt(value as number) : value;
  const { properties, additionalProperties } = schema ?? {};
  return new Map(
    Object.entries(value).map(([name, child]) =>
      properties ? [celField(name), celValue(properties[name], child)] : [name, celValue(additionalProperties, child)],
    ),
  );
}

function walk(schema: StructuralSchema, self: unknown, oldSelf: unknown, path: FieldPath): Refusal[] {
  if (self === undefined) return [];
  const own = (schema['x-kubernetes-validations'] ?? []).flatMap((rule) => apply(rule, schema, self, oldSelf, path));
  if (Array.isArray(self)) return [...own, ...walkList(schema, self, (oldSelf ?? []) as unknown[], path)];
  if (!(self instanceof Map)) return own;
  const { properties = {}, additionalProperties: values } = schema;
  const children = values
    ? [...self.keys()].map((name: string) => ({ name, key: name, child: values }))
    : Object.entries(properties).map(([name, child]) => ({ name, key: celField(name), child }));
  const old = oldSelf as Map<string, unknown> | undefined;
  return own.concat(
    children.flatMap(({ name, key, child }) => walk(child, self.get(key), old?.get(key), [...path, name])),
  );
}

function walkList(schema: StructuralSchema, items: unknown[], oldItems: unknown[], path: FieldPath): Refusal[] {
  const type = schema['x-kubernetes-list-type'];
  const keys = schema['x-kubernetes-list-map-keys'];
  const identity = (item: unknown): unknown =>
    keys ? keys.map((key) => (item as Map<string, unknown>).get(celField(key))).join('\0') : item;
  // As in the API server, only the entries of a list with keys have a previous value.
  const previous = new Map(keys && oldItems.map((item) => [identity(item), item]));
  const firstIndex = new Map(items.map((item, index) => [identity(item), index] as const).reverse());
  return items.flatMap((item, index) => {
    const field = [...path, index];
    const refusals = walk(schema.items!, item, previous.get(identity(item)), field);
    const first = firstIndex.get(identity(item))!;
    if (type === 'atomic' || first === index) return refusals;
    const message = `The entry has the same ${keys?.join(' and ') ?? 'value'} as ${fieldText([...path, first])}.`;
    return [...refusals, { field, reason: 'FieldValueDuplicate', message, remedy: 'Remove or change one of them.' }];
  });
}

function apply(rule: Rule, schema: StructuralSchema, self: unknown, oldSelf: unknown, path: FieldPath): Refusal[] {
  const refusal = (reason: string, message: string): Refusal[] => [
    { field: [...path, ...subjectOf(rule, schema)], reason, message },
  ];
  try {
    if (!compiled.has(rule)) compiled.set(rule, compileRule(rule));
    return compiled.get(rule)!(self, oldSelf) ? [] : refusal(rule.reason ?? 'FieldValueInvalid', rule.message);
  } catch (error) {
    // The API server also refuses a value on which a rule fails.
    return refusal('RuleNotEvaluated', `${rule.message} (not evaluated: ${messageOf(error).split('\n')[0]})`);
  }
}

/** Most rules are on `spec`, and their message begins with the field that they are about. */
function subjectOf({ fieldPath: declared, message }: Rule, { properties = {} }: StructuralSchema): FieldPath {
  const subject = fieldPath(declared ?? /^[\w.]*/.exec(message)![0]);
  return Object.hasOwn(properties, subject[0] ?? '') ? subject : [];
}
