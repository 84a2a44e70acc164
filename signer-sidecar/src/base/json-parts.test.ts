import { expect, test } from 'vitest';
import { jsonParts } from './json-parts.ts';
import { Spool } from './spool.ts';

const logs = Array.from({ length: 20_000 }, (_, index) => ({ index, data: '€😀"\n', topics: [[]], absent: undefined }));

test.each<[string, unknown]>([
  ['empty values', [{}, [], null, '', undefined, { absent: undefined }]],
  ['a value with toJSON', { at: new Date(0) }],
  ['a batch of several parts', [{ id: '€', result: logs }, { result: { logs, text: 'x'.repeat(600_000) } }]],
])('the joined parts equal JSON.stringify for %s', (_, value) => {
  const spool = new Spool();
  for (const part of jsonParts(value, (text) => text)) spool.add(part);
  expect(spool.take(String) === JSON.stringify(value)).toBe(true);
});
