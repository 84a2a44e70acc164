import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { CHART, findHelm, render } from '../chart/helm.ts';
import { alerts } from './alerts.ts';

const known = ['--api-versions', 'monitoring.coreos.com/v1'];
const monitored = ['--set', 'monitoring.namespace=monitoring'];
const kinds = ['PodMonitor', 'ServiceMonitor', 'PrometheusRule'];
const of = (manifests: Manifest[], kind: string) => manifests.filter((manifest) => manifest.kind === kind);

describe.skipIf(findHelm() === undefined)('monitoring in the chart, with helm', () => {
  test('renders monitors and rules only with the Prometheus Operator CRDs and monitoring.namespace', async () => {
    for (const args of [[], known, monitored]) {
      const manifests = await render({ args });
      expect(
        manifests.map(({ kind }) => kind).filter((kind) => kinds.includes(kind)),
        args.join(' '),
      ).toEqual([]);
    }
    const manifests = await render({ args: [...known, ...monitored] });
    expect(
      of(manifests, 'PodMonitor')
        .map(({ metadata }) => metadata.name)
        .sort(),
    ).toEqual(['quorum-node', 'quorum-signer', 'quorum-tessera']);
    expect(of(manifests, 'ServiceMonitor')).toHaveLength(1);
  });

  test('monitors scrape the ops port over mutual TLS and set the labels that alerts use', async () => {
    const manifests = await render({ args: [...known, ...monitored] });
    for (const { metadata, spec } of of(manifests, 'PodMonitor')) {
      const byAddress = metadata.name === 'quorum-signer';
      const [endpoint] = spec.podMetricsEndpoints;
      expect(endpoint).toMatchObject({ port: 'ops', scheme: 'https', honorLabels: true });
      expect(JSON.stringify(endpoint.tlsConfig)).not.toContain('insecure');
      expect(endpoint.tlsConfig).toEqual({
        ca: { configMap: { name: 'quorum-operator-monitoring-ca', key: 'ca.crt' } },
        cert: { secret: { name: 'quorum-operator-monitoring-tls', key: 'tls.crt' } },
        keySecret: { name: 'quorum-operator-monitoring-tls', key: 'tls.key' },
        serverName: byAddress ? 'quorum-signer.svc' : undefined,
      });
      const targets = endpoint.relabelings.map(({ targetLabel }: Manifest) => targetLabel).filter(Boolean);
      expect(targets).toEqual([...(byAddress ? [] : ['__address__']), 'consortium', 'organization', 'node']);
      const sources = endpoint.relabelings.flatMap(({ sourceLabels }: Manifest) => sourceLabels);
      for (const label of [labels.consortium, labels.organization, labels.instance]) {
        expect(sources).toContain(`__meta_kubernetes_pod_label_${label.replace(/[^a-zA-Z0-9]/g, '_')}`);
      }
    }
  });

  test('the PrometheusRule matches the rule file, with runbookUrl prepended to its links', async () => {
    const args = [
      ...known,
      ...monitored,
      '--set',
      'monitoring.rules.runbookUrl=https://wiki.example/quorum',
      '--set',
      'monitoring.monitors.labels.release=prometheus',
    ];
    const [rule] = of(await render({ args }), 'PrometheusRule');
    expect(rule.metadata.labels.release).toBe('prometheus');
    const file = parse(readFileSync(join(CHART, 'files/alerts.yaml'), 'utf8'));
    const rules = rule.spec.groups.flatMap((group: Manifest) => group.rules);
    expect(rules.map(({ alert }: Manifest) => alert).sort()).toEqual(alerts.map(({ name }) => name).sort());
    expect(rules[0].annotations.runbook_url).toBe(
      `https://wiki.example/quorum/${file.groups[0].rules[0].annotations.runbook_url}`,
    );
    expect(rules.map(({ expr }: Manifest) => expr)).toEqual(
      file.groups.flatMap((group: Manifest) => group.rules).map(({ expr }: Manifest) => expr),
    );
  });

  test('passes monitoring.namespace to the operator, and allows scrapes only from that namespace', async () => {
    const manifests = await render({ args: monitored });
    const deployment = manifests.find(
      ({ kind, metadata }) => kind === 'Deployment' && metadata.name === 'quorum-operator',
    );
    expect(deployment.spec.template.spec.containers[0].env).toContainEqual({
      name: 'MONITORING_NAMESPACE',
      value: 'monitoring',
    });
    const [policy] = of(manifests, 'NetworkPolicy');
    const scrape = policy.spec.ingress.filter(({ ports }: Manifest) =>
      ports.some(({ port }: Manifest) => port === 9402),
    );
    expect(scrape).toEqual([
      {
        from: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'monitoring' } } }],
        ports: [{ port: 9402, protocol: 'TCP' }],
      },
    ]);
  });

  test("renders dashboards as ConfigMaps with Grafana's discovery label", async () => {
    expect(of(await render(), 'ConfigMap')).toEqual([]);
    const maps = of(await render({ args: ['--set', 'monitoring.dashboards.enabled=true'] }), 'ConfigMap');
    expect(maps).toHaveLength(6);
    for (const { metadata, data } of maps) {
      expect(metadata.labels.grafana_dashboard).toBe('1');
      expect(JSON.parse(Object.values(data)[0] as string).title).toMatch(/^Quorum \//);
    }
  });

  test('renders reused values that lack monitoring and logging', async () => {
    const manifests = await render({ args: [...known, '--set-json', 'monitoring=null', '--set-json', 'logging=null'] });
    expect(manifests.length).toBeGreaterThan(5);
  });
});
