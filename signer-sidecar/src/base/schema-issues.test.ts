import { expect, test } from 'vitest';
import { z } from 'zod';
import { describeIssue } from './schema-issues.ts';

test.each<[string, z.ZodType, unknown]>([
  ['must be given', z.string(), undefined],
  ['must be text, not a number', z.string(), 1],
  ['must not be empty', z.string().min(1), ''],
  ['must have at least 12 characters', z.string().min(12), 'a'],
  ['must have at most 2 items', z.array(z.int()).max(2), [1, 2, 3]],
  ['must have exactly 2 characters', z.string().length(2), 'a'],
  ['must be more than 0', z.number().positive(), 0],
  ['must be at most 60', z.int().max(60), 61],
  ['must be one of "json", "csv"', z.enum(['json', 'csv']), 'xml'],
  ['must be true', z.literal(true), false],
  ['must match pattern /^a$/', z.string().regex(/^a$/), 'b'],
  ['must be a valid UUID', z.uuid(), 'a'],
  ['has an unknown field: "amont"', z.strictObject({}), { amont: 1 }],
  ['is not valid', z.union([z.string(), z.int()]), true],
  ['must be an address', z.string().min(42, 'must be an address'), ''],
])('says that a field %s', (expected, schema, value) => {
  expect(describeIssue(schema.safeParse(value).error!.issues[0]!)).toBe(expected);
});
