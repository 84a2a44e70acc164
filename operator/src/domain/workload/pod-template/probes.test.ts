import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Container } from '@quorum-operator/common/kube/manifests.ts';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';

const GOLDEN = join(import.meta.dirname, '../../../../test/golden');

test('no liveness probe of a golden manifest kills a start before its startup probe would', () => {
  const containers = globSync(join(GOLDEN, '*/*.yaml'))
    .flatMap((file) => [...parseAllDocuments(readFileSync(file, 'utf8'))])
    .map((document) => document.toJS()?.spec?.template?.spec)
    .flatMap((pod): Container[] => [...(pod?.initContainers ?? []), ...(pod?.containers ?? [])]);
  const deadlines = containers.flatMap(({ name, startupProbe: startup, livenessProbe: liveness }) => {
    if (!startup || !liveness) return [];
    const earliestKill =
      (liveness.initialDelaySeconds ?? 0) + liveness.periodSeconds! * (liveness.failureThreshold! - 1);
    return [[name, { start: startup.periodSeconds! * startup.failureThreshold!, earliestKill }]];
  });
  expect(Object.fromEntries(deadlines)).toEqual({
    postgres: { start: 1800, earliestKill: 1800 },
    tessera: { start: 180, earliestKill: 180 },
  });
});
