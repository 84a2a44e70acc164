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
import { expect, test } from 'vitest';
import { cli, sidecar } from './release-fixture.ts';
import { metricsOf, missing, released } from './released-interfaces.ts';

async function helpWords(...command: string[]): Promise<string[]> {
  return (await cli(...command, '--help')).match(/[\w-]+/g) ?? [];
}

test.each(released('cli'))('kubectl quorum %s has its released actions and flags', async (command, words) => {
  const help = await helpWords(command);
  const undocumented = (): string[] => words.filter((word) => !help.includes(word));
  for (const action of words.filter((word) => !word.startsWith('-'))) {
    if (undocumented().length > 0) help.push(...(await helpWords(command, action)));
  }
  expect(undocumented()).toEqual([]);
});

test('the released sidecar subcommands exist', async () => {
  expect(missing('sidecar', { subcommands: (await sidecar()).stderr.match(/(?<=^ +)\S+/gm) ?? [] })).toEqual([]);
});

test('the released npm scripts exist', () => {
  const { scripts } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
  expect(missing('npm', { scripts: Object.keys(scripts) })).toEqual([]);
});

test('the gateway offers the released JSON-RPC methods', () => {
  expect(missing('rpc', { methods: [...PASSED_METHODS, ...LOCAL_METHODS, ...PRIVATE_METHODS, TRACE_METHOD] })).toEqual(
    [],
  );
});

test('the feed has the released event types', () => {
  expect(missing('event', { types: EVENT_TYPES })).toEqual([]);
});

// The gateway's errors.test.ts compares this page with the code.
test('docs/errors.md lists the released error reasons', () => {
  const page = readFileSync(new URL('../../docs/errors.md', import.meta.url), 'utf8');
  expect(missing('error', { reasons: page.match(/(?<=^\| [^|]*`)\w+(?=`)/gm) ?? [] })).toEqual([]);
});

test('each kind has its released reasons', () => {
  expect(missing('reasons', reasonsByKind)).toEqual([]);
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
  expect(missing('operator-metric', metricsOf(registry))).toEqual([]);
});

test("the Tessera sidecar's released metrics have their labels", () => {
  const labels = { consortium: 'demo', organization: 'alpha', tessera: 'alpha-tessera' };
  const text =
    upMetric(true, labels) +
    stateMetrics({ ready: true, database: 'reachable' }, labels) +
    tesseraMetrics('tessera_P2P_GET_upCheck_RequestCount 7', labels);
  const series = [...text.matchAll(/^(\w+)\{(.*)\}/gm)].map(([, name, pairs]) => [name, pairs!.match(/\w+(?==)/g)]);
  expect(missing('tessera-metric', Object.fromEntries(series))).toEqual([]);
});
