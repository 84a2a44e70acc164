import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { KubeMetrics } from '@quorum-operator/common/kube/metrics.ts';
import { backupMetrics } from '@quorum-operator/operator/controllers/backup/metrics.ts';
import { checklistMetrics } from '@quorum-operator/operator/controllers/checklist/metrics.ts';
import { transitionMetrics } from '@quorum-operator/operator/controllers/consortium/transitions/metrics.ts';
import { resourceMetrics } from '@quorum-operator/operator/domain/monitoring/resource-metrics.ts';
import { volumeMetrics } from '@quorum-operator/operator/domain/monitoring/volume-metrics.ts';
import { certificateMetrics } from '@quorum-operator/operator/domain/pki/metrics.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { openCredentials } from '@quorum-operator/signer-sidecar/features/users/open.ts';
import { startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  stateMetrics,
  tesseraMetrics,
  upMetric,
} from '@quorum-operator/signer-sidecar/server/tessera-sidecar/metrics.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import { TestPki, testConfig, testSigner } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { pino } from 'pino';
import type { Registry } from 'prom-client';
import { beforeAll, describe, expect, test } from 'vitest';
import { LocalNetwork } from '../goquorum/local-network.ts';
import { alerts } from './alerts.ts';
import { dashboards } from './dashboards.ts';
import { gethMetrics, lazyGethMetrics, otherMetrics, scrapeLabels, usesOf } from './known-metrics.ts';

const log = pino({ level: 'silent' });
/** Labels of Tessera's own metrics, which queries select by a name pattern. */
const patternLabels = ['tessera', '__name__'];
/** Label names by exposed metric name. */
const known = new Map<string, readonly string[]>();

function learn(registry: Registry): void {
  for (const metric of registry.getMetricsAsArray() as unknown as {
    name: string;
    type: string;
    labelNames: string[];
  }[]) {
    known.set(metric.name, metric.labelNames);
    if (metric.type !== 'histogram') continue;
    known.set(`${metric.name}_bucket`, [...metric.labelNames, 'le']);
    for (const part of ['sum', 'count']) known.set(`${metric.name}_${part}`, metric.labelNames);
  }
}

beforeAll(async () => {
  const operator = new KubeMetrics();
  operator.collectProcessMetrics();
  certificateMetrics(operator.registry, { secrets: () => [], others: () => [] });
  resourceMetrics(operator.registry, { resources: () => [], pods: () => [] });
  volumeMetrics(operator.registry, () => []);
  backupMetrics(operator.registry, () => []);
  checklistMetrics(operator.registry, new Map());
  transitionMetrics(operator.registry, () => []);
  learn(operator.registry);
  const pki = await TestPki.create();
  const hsm = new MemoryHsm(9);
  const signer = testSigner(hsm.account);
  const gateway = await startGateway(
    testConfig(pki, { upstream: { http: 'http://127.0.0.1:1', ws: 'ws://127.0.0.1:1' }, signer }),
    log,
    {
      hsm,
      store: new EmbeddedStore('memory://', log),
    },
  );
  // Credential metrics are registered only when passwords unlock the token, which this test's HSM does not support.
  const store = { whenReady: () => Promise.reject(new Error('no database')) };
  const parts = { node: {}, signer, store, hsm: {}, audit: {}, metrics: gateway.metrics, log };
  openCredentials(parts as unknown as Parameters<typeof openCredentials>[0]).stop();
  learn(gateway.metrics.registry);
  await gateway.stop();
  pki.remove();
  const labels = { consortium: 'demo', organization: 'alpha', tessera: 't' };
  const state = stateMetrics({ ready: true, database: 'reachable' }, labels);
  const lines = ['AverageTime_ms 1.2', 'RequestCount 7', 'RequestRate_requestsPerSeconds 0.1'];
  const own = tesseraMetrics(lines.map((line) => `tessera_P2P_GET_upCheck_${line}`).join('\n'), labels);
  for (const [, name] of (upMetric(true, labels) + state + own).matchAll(/^# TYPE (\S+)/gm)) {
    known.set(name!, Object.keys(labels));
  }
  known.set('quorum_tessera_peer_up', [...Object.keys(labels), 'peer']);
  // Only a gateway whose node has a Tessera registers this metric.
  known.set('quorum_node_tessera_up', []);
  for (const name of gethMetrics) known.set(name, []);
  for (const [name, names] of Object.entries(otherMetrics)) known.set(name, names);
});

function faults(expression: string): string[] {
  const uses = usesOf(expression);
  expect(uses, `metrics in ${expression}`).not.toEqual([]);
  return uses.flatMap(({ metric, labels }) => {
    const pattern = /^~(.*)$/.exec(metric)?.[1];
    const name =
      pattern === undefined ? metric : [...known.keys()].find((one) => new RegExp(`^(?:${pattern})$`).test(one));
    const has = known.get(name ?? '');
    if (has === undefined) return [`there is no metric ${metric}`];
    const allowed = new Set([...has, ...scrapeLabels, ...(pattern === undefined ? [] : patternLabels)]);
    return labels.filter((label) => !allowed.has(label)).map((label) => `${metric} has no label ${label}`);
  });
}

test('every dashboard query uses only existing metrics and labels', () => {
  const checked = { legends: 0, variables: 0 };
  for (const { title, panels, templating } of dashboards) {
    for (const panel of panels as { title: string; targets: { expr: string; legendFormat: string }[] }[]) {
      for (const { expr, legendFormat } of panel.targets) {
        expect(faults(expr), `${title} / ${panel.title}: ${expr}`).toEqual([]);
        const uses = usesOf(expr);
        for (const [, label] of legendFormat.matchAll(/\{\{(\w+)\}\}/g)) {
          const allowed = uses.flatMap(({ metric }) => [...(known.get(metric) ?? patternLabels), ...scrapeLabels]);
          expect(allowed, `${title} / ${panel.title}: legend ${label}`).toContain(label);
          checked.legends += 1;
        }
      }
    }
    const variables = templating.list.flatMap((one) =>
      'query' in one && typeof one.query === 'object' ? [one.query] : [],
    );
    for (const { query } of variables as { query: string }[]) {
      expect(faults(/^label_values\((.*), \w+\)$/.exec(query)![1]!), query).toEqual([]);
      checked.variables += 1;
    }
  }
  for (const [kind, count] of Object.entries(checked)) expect(count, kind).toBeGreaterThan(0);
});

test('every alert uses only existing metrics and labels', () => {
  const labelsIn = (summary: string) => [...summary.matchAll(/\$labels\.(\w+)/g)].map(([, label]) => label);
  expect(alerts.flatMap(({ summary }) => labelsIn(summary))).not.toEqual([]);
  for (const { name, expr, summary } of alerts) {
    expect(faults(expr), `${name}: ${expr}`).toEqual([]);
    const allowed = usesOf(expr).flatMap(({ metric }) => [...known.get(metric)!, ...scrapeLabels]);
    for (const label of labelsIn(summary)) expect(allowed, `${name}: ${label}`).toContain(label);
  }
});

test('the check detects unknown metrics and labels', () => {
  expect(faults('max by (tessera) ({__name__=~"tessera_.+_sum",tessera="a"})')).toEqual([
    'there is no metric ~tessera_.+_sum',
  ]);
  expect(faults('{__name__=~"tessera_.+_average_time_ms",colour="red"}')).toEqual([
    '~tessera_.+_average_time_ms has no label colour',
  ]);
  expect(faults('sum by (colour) (rate(quorum_node_blocks{consortium="a"}[5m])) > 0')).toEqual([
    'there is no metric quorum_node_blocks',
  ]);
  expect(faults('quorum_node_block{colour="red"}')).toEqual(['quorum_node_block has no label colour']);
  expect(faults('sum by (colour) (quorum_node_block)')).toEqual(['quorum_node_block has no label colour']);
  expect(faults('away{job="x"}')).toEqual(['there is no metric away']);
});

const promtool = spawnSync('promtool', ['--version']).status === 0;

test.skipIf(!promtool)('promtool: dashboard queries are valid PromQL', () => {
  const rules = dashboards.flatMap(({ uid, panels }) =>
    (panels as { targets: { expr: string }[] }[]).flatMap(({ targets }) =>
      targets.map(({ expr }) => ({ record: `a:${uid.replaceAll('-', '_')}`, expr })),
    ),
  );
  expect(rules).not.toEqual([]);
  const file = JSON.stringify({ groups: rules.map((rule, index) => ({ name: `g${index}`, rules: [rule] })) });
  const path = join(mkdtempSync(join(tmpdir(), 'promtool-')), 'queries.yaml');
  writeFileSync(path, file);
  const check = spawnSync('promtool', ['check', 'rules', '--lint=none', path], { encoding: 'utf8' });
  rmSync(dirname(path), { recursive: true });
  expect(check.status, check.stdout + check.stderr).toBe(0);
});

const binary = process.env.GOQUORUM_BIN;

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN)', () => {
  test('exposes every metric in gethMetrics, except those registered on first use', async () => {
    const network = await LocalNetwork.start(binary as string, { validators: 1 });
    try {
      const [node] = network.nodes as [(typeof network.nodes)[0]];
      await network.until('block 2', 60, async () => (await network.blockNumber(node)) >= 2);
      const text = await (await fetch(`http://127.0.0.1:${node.metricsPort}/debug/metrics/prometheus`)).text();
      const names = new Set([...text.matchAll(/^# TYPE (\S+)/gm)].map(([, name]) => name!));
      for (const name of gethMetrics) if (!lazyGethMetrics.includes(name)) expect(names, name).toContain(name);
    } finally {
      await network.remove();
    }
  });
});
