import { kindDefinitions } from '@quorum-operator/common/api/crd.ts';
import { crdSchema } from '@quorum-operator/common/api/json-schema.ts';
import type { StructuralSchema } from '@quorum-operator/common/api/structural.ts';
import { expect, test } from 'vitest';
import { compileRule } from './cel.ts';
import { brokenRules } from './rules.ts';

function rulesOf(schema: StructuralSchema | undefined): { rule: string }[] {
  if (!schema) return [];
  const children = [...Object.values(schema.properties ?? {}), schema.items, schema.additionalProperties];
  return [...(schema['x-kubernetes-validations'] ?? []), ...children.flatMap(rulesOf)];
}

test('every rule of every CRD compiles', () => {
  const rules = kindDefinitions.flatMap((definition) => rulesOf(crdSchema(definition)));
  expect(rules.length).toBeGreaterThan(300);
  for (const rule of rules) expect(compileRule(rule), rule.rule).toBeTypeOf('function');
});

test('every pattern in a rule has only syntax that JavaScript knows', () => {
  const rules = kindDefinitions.flatMap((definition) => rulesOf(crdSchema(definition)));
  const literals = rules.flatMap(({ rule }) => [...rule.matchAll(/\.matches\((r?'[^']*'|r?"[^"]*")?/g)]);
  expect(literals.length).toBeGreaterThan(50);
  // With the flag u, JavaScript refuses the syntax that only RE2 has, such as [[:alpha:]], \z and (?i).
  for (const [, literal] of literals)
    expect(compileRule({ rule: `''.matches(${literal})` })('', '')).toBeTypeOf('boolean');
});

test.each([
  ['a function that the library lacks, even in a branch that is not taken', 'true || self.isSorted()'],
  ['a field that is absent', 'self.absent == 1'],
])('a rule with %s refuses the value', (_, rule) => {
  const schema: StructuralSchema = { type: 'object', 'x-kubernetes-validations': [{ rule, message: 'must hold' }] };
  expect(brokenRules(schema, {}, undefined)).toMatchObject([{ reason: 'RuleNotEvaluated' }]);
});
