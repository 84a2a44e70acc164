import { readFileSync } from 'node:fs';
import { OPENAPI_URL } from '@quorum-operator/signer-sidecar/test/gateway/openapi-fixture.ts';
import { expect, test } from 'vitest';
import { CASES, LAST, UNMINED_CASES, UNTIMED } from './cases.ts';
import { parseStep } from './step.ts';

type Paths = Record<string, Record<string, { parameters?: { name: string; in: string }[] }>>;

test('the growth benchmark has a case for each route, and for each query parameter of a read', () => {
  const { paths }: { paths: Paths } = JSON.parse(readFileSync(OPENAPI_URL, 'utf8'));
  const requests = [...CASES, ...UNMINED_CASES, LAST]
    .flat()
    .map(parseStep)
    .filter(({ note }) => note !== UNTIMED);
  const missing = Object.entries(paths).flatMap(([template, operations]) =>
    Object.entries(operations).flatMap(([verb, { parameters = [] }]) => {
      const pattern = new RegExp(`^${verb} ${template.replace(/\{\w+\}/g, '[^/?]+')}(\\?|$)`, 'i');
      const own = requests.filter(({ method, path }) => pattern.test(`${method} ${path}`));
      if (own.length === 0) return `${verb} ${template}`;
      return parameters
        .filter((parameter) => verb === 'get' && parameter.in === 'query')
        .filter(({ name }) => !own.some(({ path }) => new URLSearchParams(path.split('?')[1]).has(name)))
        .map(({ name }) => `${verb} ${template}?${name}`);
    }),
  );
  expect(missing, 'add these to tools/src/bench/growth/cases.ts').toEqual([]);
});
