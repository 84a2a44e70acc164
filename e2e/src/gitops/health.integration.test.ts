import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { kindDefinitions } from '@quorum-operator/common/api/crd.ts';
import { ensureKstatus, type Kstatus, kstatusIsAvailable, kstatusOf } from '@quorum-operator/tools/chart/kstatus.ts';
import { findLua, HEALTH_SCRIPT, healthOf, luaLiteral } from '@quorum-operator/tools/chart/lua.ts';
import { beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { cases } from './cases.ts';

const examples = join(import.meta.dirname, '..', '..', '..', 'examples', 'gitops');

describe.skipIf(findLua() === undefined)('the health script for Argo CD, with Lua 5.1', () => {
  test.each(cases.map((one) => [one.name, one] as const))('%s', async (_, { object, argo, argoMessage }) => {
    const health = await healthOf(object);
    expect(health.status).toBe(argo);
    expect(health.message).toContain(argoMessage);
  });

  test('treats an object without status or spec as Progressing', async () => {
    expect((await healthOf({ metadata: { name: 'x', generation: 1 } })).status).toBe('Progressing');
  });

  test('passes special characters in a message through unchanged', async () => {
    const message = 'quotes " \\ and\nlines, ünïcode ]] %s';
    const status = {
      observedGeneration: 1,
      conditions: [{ type: 'Ready', status: 'True', reason: 'Serving', message }],
    };
    expect((await healthOf({ metadata: { generation: 1 }, status })).message).toBe(`Serving: ${message}`);
  });
});

test('luaLiteral encodes JSON objects, arrays, null and quotes', () => {
  expect(luaLiteral({ a: [1, true, null, 'x"'] })).toBe('{["a"] = {1, true, nil, "x\\034"}}');
});

test('argocd-cm.yaml has the health script for every kind with conditions', () => {
  const { data } = parse(readFileSync(join(examples, 'argocd-cm.yaml'), 'utf8'));
  const script = readFileSync(HEALTH_SCRIPT, 'utf8');
  const keys = kindDefinitions.map(
    ({ resource }) => `resource.customizations.health.${resource.group}_${resource.kind}`,
  );
  expect(Object.keys(data).sort()).toEqual(keys.sort());
  for (const key of keys) expect(data[key]).toBe(script);
});

describe.skipIf(!(await kstatusIsAvailable()))('kstatus, the readiness check of Flux and Helm, with Go', () => {
  let verdicts: Kstatus[];
  beforeAll(async () => {
    verdicts = await kstatusOf(
      await ensureKstatus(),
      cases.map(({ object }) => object),
    );
  }, 600_000);

  test.each(cases.map((one, index) => [one.name, index, one.kstatus] as const))('%s', (_, index, expected) => {
    expect(verdicts[index]?.status, verdicts[index]?.message).toBe(expected);
  });

  test("includes the condition's message for a stalled resource", () => {
    const index = cases.findIndex(({ name }) => name === 'stalled');
    expect(verdicts[index]?.message).toContain('Secret alpha-validator-nodekey is gone');
  });
});
