import { readFileSync } from 'node:fs';
import { EVENT_TYPES } from '@quorum-operator/common/contracts/events.ts';
import { KubeMetrics } from '@quorum-operator/common/kube/metrics.ts';
import { backupMetrics } from '@quorum-operator/operator/controllers/backup/metrics.ts';
import { checklistMetrics } from '@quorum-operator/operator/controllers/checklist/metrics.ts';
import { transitionMetrics } from '@quorum-operator/operator/controllers/consortium/transitions/metrics.ts';
import { issuersControllers } from '@quorum-operator/operator/controllers/issuers/controller.ts';
import { resourceMetrics } from '@quorum-operator/operator/domain/monitoring/resource-metrics.ts';
import { volumeMetrics } from '@quorum-operator/operator/domain/monitoring/volume-metrics.ts';
import { certificateMetrics } from '@quorum-operator/operator/domain/pki/metrics.ts';
import {
  LOCAL_METHODS,
  PASSED_METHODS,
  PRIVATE_METHODS,
  TRACE_METHOD,
} from '@quorum-operator/signer-sidecar/base/methods.ts';
import {
  stateMetrics,
  tesseraMetrics,
  upMetric,
} from '@quorum-operator/signer-sidecar/server/tessera-sidecar/metrics.ts';
import { reasonsByKind } from '@quorum-operator/tools/generate/runbooks.ts';
import { pino } from 'pino';
import { describe, expect, test } from 'vitest';
import { cli, metricsOf, missing, RELEASES, released, sidecar } from './release-fixture.ts';

/** Reasons whose cause can no longer occur. The changelog names each. */
const RETIRED_REASONS = ['CpuDefaultsMissing', 'DatabasePasswordNotSupported'];

/** Cached across releases because each help text spawns a process. */
const helpTexts = new Map<string, string>();

async function helpWords(...command: string[]): Promise<string[]> {
  const key = command.join(' ');
  if (!helpTexts.has(key)) helpTexts.set(key, await cli(...command, '--help'));
  return helpTexts.get(key)!.match(/[\w-]+/g) ?? [];
}

describe.each(RELEASES)('release $name', (release) => {
  test.each(released(release, 'cli'))(
    'kubectl quorum %s has its released actions and flags',
    async (command, words) => {
      const help = await helpWords(command);
      const undocumented = (): string[] => words.filter((word) => !help.includes(word));
      for (const action of words.filter((word) => !word.startsWith('-'))) {
        if (undocumented().length > 0) help.push(...(await helpWords(command, action)));
      }
      expect(undocumented()).toEqual([]);
    },
  );

  test('the released sidecar subcommands exist', async () => {
    expect(missing(release, 'sidecar', { subcommands: (await sidecar()).stderr.match(/(?<=^ +)\S+/gm) ?? [] })).toEqual(
      [],
    );
  });

  test('the released npm scripts exist', () => {
    const { scripts } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
    expect(missing(release, 'npm', { scripts: Object.keys(scripts) })).toEqual([]);
  });

  test('the gateway offers the released JSON-RPC methods', () => {
    expect(
      missing(release, 'rpc', { methods: [...PASSED_METHODS, ...LOCAL_METHODS, ...PRIVATE_METHODS, TRACE_METHOD] }),
    ).toEqual([]);
  });

  if (release.migration >= 32) {
    test('the feed has the released event types', () => {
      expect(missing(release, 'event', { types: EVENT_TYPES })).toEqual([]);
    });
  }

  test('each kind has its released reasons', () => {
    const known = Object.entries(reasonsByKind).map(([kind, reasons]) => [kind, [...reasons, ...RETIRED_REASONS]]);
    expect(missing(release, 'reasons', Object.fromEntries(known))).toEqual([]);
  });

  test("the operator's released metrics have their types and labels", () => {
    const metrics = new KubeMetrics();
    const { registry } = metrics;
    // These controllers register their metrics in the constructor. They are never started.
    const informers = { quorumNodes: { metrics }, hsmSigners: { metrics } };
    const deps = { client: { metrics }, informers, log: pino({ level: 'silent' }) };
    issuersControllers(deps as unknown as Parameters<typeof issuersControllers>[0]);
    certificateMetrics(registry, { secrets: () => [], others: () => [] });
    resourceMetrics(registry, { resources: () => [], pods: () => [] });
    volumeMetrics(registry, () => []);
    backupMetrics(registry, () => []);
    checklistMetrics(registry, new Map());
    transitionMetrics(registry, () => []);
    expect(missing(release, 'operator-metric', metricsOf(registry))).toEqual([]);
  });

  test("the Tessera sidecar's released metrics have their labels", () => {
    const labels = { consortium: 'demo', organization: 'alpha', tessera: 'alpha-tessera' };
    const text =
      upMetric(true, labels) +
      stateMetrics({ ready: true, database: 'reachable' }, labels) +
      tesseraMetrics('tessera_P2P_GET_upCheck_RequestCount 7', labels);
    const series = [...text.matchAll(/^(\w+)\{(.*)\}/gm)].map(([, name, pairs]) => [name, pairs!.match(/\w+(?==)/g)]);
    expect(missing(release, 'tessera-metric', Object.fromEntries(series))).toEqual([]);
  });
});
