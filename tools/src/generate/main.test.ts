import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { celField } from '@quorum-operator/common/api/common.ts';
import { customResourceDefinition, kindDefinitions } from '@quorum-operator/common/api/crd.ts';
import { type StructuralSchema, structuralSchema } from '@quorum-operator/common/api/structural.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { generatedFiles } from './main.ts';

describe('generated files', () => {
  const files = [...generatedFiles()];

  test('finds the generated files', () => {
    expect(files).not.toEqual([]);
  });

  test.each(files)('%s matches the output of `npm run generate`', (path, content) => {
    expect(readFileSync(join(repository, path), 'utf8')).toBe(content);
  });
});

describe.each(kindDefinitions.map((definition) => [definition.resource.kind, definition] as const))(
  '%s',
  (_, definition) => {
    const crd = customResourceDefinition(definition);
    const version = crd.spec.versions[0]!;
    const schema = version.schema.openAPIV3Schema as StructuralSchema;

    test('defaults observedGeneration to -1, so that kstatus does not report a new object as current', () => {
      expect(schema).toHaveProperty('properties.status.default', { observedGeneration: -1 });
    });

    test('has the printer columns Ready, Reason, Message and Age', () => {
      const names = version.additionalPrinterColumns.map((column) => column.name);
      expect(names.slice(0, 2)).toEqual(['Ready', 'Reason']);
      expect(names.slice(-2)).toEqual(['Message', 'Age']);
      expect(version.additionalPrinterColumns.find((column) => column.name === 'Message')?.priority).toBe(1);
    });

    test('has a description for every field', () => {
      const silent: string[] = [];
      walk(schema, '', (node, path) => {
        if (node.description === undefined && !/metadata$|\[\]$|\*$/.test(path)) silent.push(path);
      });
      expect(silent).toEqual([]);
    });

    test('guards every optional immutable field against being added or removed', () => {
      const unguarded: string[] = [];
      walk(schema, '', (node, path) => {
        for (const [name, child] of Object.entries(node.properties ?? {})) {
          const fixed = child['x-kubernetes-validations']?.some((rule) => rule.rule === 'self == oldSelf');
          const present = node.required?.includes(name) || child.default !== undefined;
          const guard = `has(self.${celField(name)}) == has(oldSelf.${celField(name)})`;
          const guarded = node['x-kubernetes-validations']?.some((rule) => rule.rule === guard);
          if (fixed && !present && !guarded) unguarded.push(`${path}.${name}`);
        }
      });
      expect(unguarded).toEqual([]);
    });
  },
);

test('CEL reserved words are escaped, so that the cost estimate does not treat them as unbounded', () => {
  const crds = JSON.stringify(kindDefinitions.map(customResourceDefinition));
  const rules = [...crds.matchAll(/"rule":"(.*?[^\\])"/g)].map((match) => match[1]!);
  expect(rules.length).toBeGreaterThan(30);
  expect(rules.filter((rule) => /\.(namespace|import|package|function)\b/.test(rule))).toEqual([]);
});

test('the CRDs contain the rule that the immutable-field check searches for', () => {
  expect(JSON.stringify(kindDefinitions.map(customResourceDefinition))).toContain('"rule":"self == oldSelf"');
});

describe('unsupported schemas', () => {
  test.each([
    ['a string without a bound', z.object({ a: z.string() }), /X\.a: .*maxLength/],
    ['a list without a bound', z.object({ a: z.array(z.boolean()) }), /X\.a: .*maxItems/],
    ['a union', z.object({ a: z.union([z.boolean(), z.string().max(3)]) }), /X\.a: .*anyOf/],
    ['a fraction', z.object({ a: z.number().min(0).max(1) }), /X\.a: .*fractions/],
    ['an integer without a format', z.object({ a: z.int() }), /X\.a: .*integer.*format/],
    ['an unknown format', z.object({ a: z.email().max(9) }), /X\.a: .*email/],
    ['a map without a bound', z.object({ a: z.record(z.string(), z.boolean()) }), /X\.a: .*maxProperties/],
  ])('refuses %s and names its path', (_, schema, message) => {
    expect(() => structuralSchema(schema, 'X')).toThrow(message);
  });
});

function walk(node: StructuralSchema, path: string, visit: (node: StructuralSchema, path: string) => void): void {
  visit(node, path);
  for (const [name, child] of Object.entries(node.properties ?? {})) walk(child, `${path}.${name}`, visit);
  if (node.items) walk(node.items, `${path}[]`, visit);
  if (node.additionalProperties) walk(node.additionalProperties, `${path}.*`, visit);
}
