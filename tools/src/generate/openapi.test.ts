import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { OPENAPI_FILE, openApiText } from './openapi.ts';

test('docs/reference/signer-openapi.json is what the routes say (node tools/src/generate/openapi.ts)', () => {
  expect(readFileSync(OPENAPI_FILE, 'utf8')).toBe(openApiText());
});

test('references lead somewhere, and operations have names of their own', () => {
  const document = JSON.parse(openApiText());
  const text = JSON.stringify(document);
  const references = [...text.matchAll(/"\$ref":"#\/components\/schemas\/([^"]+)"/g)].map(([, name]) => name!);
  expect(references.length).toBeGreaterThan(5);
  for (const name of references) expect(Object.keys(document.components.schemas)).toContain(name);
  const operations = Object.values(document.paths as Record<string, Record<string, { operationId: string }>>)
    .flatMap((methods) => Object.values(methods))
    .map(({ operationId }) => operationId);
  expect(new Set(operations).size).toBe(operations.length);
  expect(document.paths['/v1/transfers'].post.responses['202']).toBeDefined();
});
