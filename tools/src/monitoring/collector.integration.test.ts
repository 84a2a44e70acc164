import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { CHART, findHelm, helm, REQUIRED, render, set } from '../chart/helm.ts';
import { findLua } from '../chart/lua.ts';

const collector = (kind: string, sink: string, more: string[] = []) => [
  '--set',
  `logging.collector.kind=${kind}`,
  '--set',
  `logging.collector.sink=${sink}`,
  ...more,
];
const endpoints: Record<string, string[]> = {
  loki: ['--set', 'logging.collector.endpoint=https://loki.example:3100'],
  elasticsearch: ['--set', 'logging.collector.endpoint=https://es.example:9200'],
  s3: ['--set', 'logging.collector.bucket=logs', '--set', 'logging.collector.region=eu-1'],
  file: [],
};
const sinks = Object.keys(endpoints);
const configOf = (manifests: Manifest[]) => {
  const map = manifests.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === 'quorum-collector');
  const [[name, text]] = Object.entries(map.data) as [[string, string]];
  return { name, config: parse(text) };
};

/** Vector's documented sink options. Debian packages neither Vector nor Fluent Bit, so their validators cannot run. */
const vector: Record<string, readonly string[]> = {
  loki: ['inputs', 'type', 'endpoint', 'encoding', 'out_of_order_action', 'labels', 'buffer'],
  elasticsearch: ['inputs', 'type', 'endpoints', 'mode', 'data_stream', 'buffer'],
  aws_s3: [
    'inputs',
    'type',
    'bucket',
    'region',
    'endpoint',
    'key_prefix',
    'compression',
    'framing',
    'encoding',
    'buffer',
  ],
  file: ['inputs', 'type', 'path', 'encoding'],
};

describe.skipIf(findHelm() === undefined)('collector configuration in the chart, with helm', () => {
  test('the collector is off by default, and a missing required value is named', async () => {
    expect((await render()).filter(({ metadata }) => metadata.name === 'quorum-collector')).toEqual([]);
    for (const [sink, setting] of [
      ['loki', 'endpoint'],
      ['elasticsearch', 'endpoint'],
      ['s3', 'bucket'],
    ] as const) {
      const result = await helm(['template', 'quorum-operator', CHART, ...set(REQUIRED), ...collector('Vector', sink)]);
      expect(result.stderr).toMatch(new RegExp(`execution error.*logging.collector.${setting}\\b`));
    }
  });

  test.each(sinks)('Vector to %s uses known options, a disk buffer and acknowledgements', async (sink) => {
    const { name, config } = configOf(await render({ args: collector('Vector', sink, endpoints[sink]) }));
    expect(name).toBe('vector.yaml');
    expect(Object.keys(config).sort()).toEqual(['acknowledgements', 'data_dir', 'sinks', 'sources', 'transforms']);
    expect(config.acknowledgements).toEqual({ enabled: true });
    expect(config.transforms.named.source).toContain('quorum-operator.io/organization');
    expect(config.transforms.named.inputs).toEqual(Object.keys(config.sources));
    expect(config.sources).toMatchObject({
      pods: { extra_label_selector: 'app.kubernetes.io/managed-by=quorum-operator' },
      operator: { extra_label_selector: 'app.kubernetes.io/name=quorum-operator' },
    });
    const { out } = config.sinks;
    expect(vector[out.type]).toEqual(expect.arrayContaining(Object.keys(out)));
    expect(out.inputs).toEqual(['named']);
    if (sink !== 'file') expect(out.buffer).toEqual({ type: 'disk', max_size: 1073741824, when_full: 'block' });
    if (sink === 'loki') expect(out.labels.organization).toBe('{{ organization }}');
    if (sink === 'file')
      expect(out.path).toBe('/var/lib/quorum-logs/{{ organization }}/{{ member }}/{{ container }}/%Y-%m-%d.log');
  });

  test.each(sinks)('Fluent Bit to %s buffers on disk and retries forever', async (sink) => {
    const { name, config } = configOf(await render({ args: collector('FluentBit', sink, endpoints[sink]) }));
    expect(name).toBe('fluent-bit.yaml');
    const [input] = config.pipeline.inputs;
    expect(input).toMatchObject({ 'storage.type': 'filesystem', 'multiline.parser': 'cri' });
    const [output] = config.pipeline.outputs;
    expect(output).toMatchObject({ retry_limit: 'no_limits', 'storage.total_limit_size': '1024M' });
    if (sink === 'loki') expect(output).toMatchObject({ host: 'loki.example', port: 3100, drop_single_key: 'raw' });
    expect(config.pipeline.filters.map(({ name: filter }: Manifest) => filter)).toEqual(['kubernetes', 'lua']);
  });

  test('sets an S3 endpoint only if one is given, and otherwise uses AWS', async () => {
    const endpoint = 'https://s3.example';
    for (const [kind, find] of [
      ['Vector', (config: Manifest) => config.sinks.out],
      ['FluentBit', (config: Manifest) => config.pipeline.outputs[0]],
      ['OpenTelemetry', (config: Manifest) => config.exporters.awss3.s3uploader],
    ] as const) {
      const own = ['--set', `logging.collector.endpoint=${endpoint}`];
      const withEndpoint = configOf(await render({ args: collector(kind, 's3', [...endpoints.s3!, ...own]) }));
      expect(find(withEndpoint.config)).toMatchObject({ endpoint, region: 'eu-1' });
      expect(find(configOf(await render({ args: collector(kind, 's3', endpoints.s3) })).config)).not.toHaveProperty(
        'endpoint',
      );
    }
  });

  // otelcol.integration.test.ts runs this configuration in a real collector.
  test.each(sinks)('OpenTelemetry to %s buffers on disk and retries forever', async (sink) => {
    const { name, config } = configOf(await render({ args: collector('OpenTelemetry', sink, endpoints[sink]) }));
    expect(name).toBe('otelcol.yaml');
    expect(config.receivers.file_log).toMatchObject({
      storage: 'file_storage',
      retry_on_failure: { max_elapsed_time: 0 },
    });
    const [[exporter, options]] = Object.entries(config.exporters) as [[string, Manifest]];
    expect(config.service.pipelines.logs.exporters).toEqual([exporter]);
    if (sink === 'file') expect(options.rotation).toBeDefined();
    else expect(options.sending_queue).toMatchObject({ storage: 'file_storage', queue_size: 1073741824 });
  });

  test('the log export is a restricted CronJob with its key from a Secret, and names missing values', async () => {
    const claims = ['logsClaim=logs', 'backupClaim=backup', 'keySecret=seal'].flatMap((value) => [
      '--set',
      `logging.export.${value}`,
    ]);
    const manifests = await render({ args: ['--set', 'logging.export.enabled=true', ...claims] });
    const { spec } = manifests.find(({ kind }) => kind === 'CronJob');
    expect(spec.concurrencyPolicy).toBe('Forbid');
    const pod = spec.jobTemplate.spec.template.spec;
    expect(pod).toMatchObject({ automountServiceAccountToken: false, securityContext: { runAsNonRoot: true } });
    expect(pod.containers[0].securityContext).toMatchObject({
      readOnlyRootFilesystem: true,
      allowPrivilegeEscalation: false,
    });
    const map = manifests.find(({ metadata }) => metadata.name === 'quorum-log-export' && metadata);
    expect(JSON.parse(map.data['export.json'])).toEqual({
      logs: '/logs',
      backup: '/backup',
      keyFile: '/etc/quorum/seal/seal.key',
      retentionDays: 400,
    });
    const result = await helm([
      'template',
      'quorum-operator',
      CHART,
      ...set(REQUIRED),
      '--set',
      'logging.export.enabled=true',
    ]);
    expect(result.stderr).toMatch(/execution error.*logging\.export\.logsClaim/);
  });
});

test.skipIf(findLua() === undefined)(
  "Fluent Bit's Lua script extracts owner, program, level and time, and keeps the line unchanged",
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'collector-'));
    const run = (line: string, labels: Record<string, string>, container: string): string[] => {
      const quoted = (text: string) => `[==[${text}]==]`;
      const table = Object.entries(labels)
        .map(([name, value]) => `[${JSON.stringify(name)}] = ${JSON.stringify(value)}`)
        .join(', ');
      writeFileSync(
        join(folder, 'run.lua'),
        `${readFileSync(join(CHART, 'files/collector/named.lua'), 'utf8')}
local code, at, r = named("t", 0, { log = ${quoted(line)} .. "\\n", kubernetes = { container_name = ${JSON.stringify(container)}, labels = { ${table} } } })
print(code); if code == 1 then print(string.format("%.3f", at)) end
print(r.consortium or ""); print(r.organization or ""); print(r.member or ""); print(r.program or ""); print(r.level or ""); print(r.message or "")`,
      );
      return execFileSync(findLua()!, [join(folder, 'run.lua')], { encoding: 'utf8' })
        .trimEnd()
        .split('\n');
    };
    try {
      const podLabels = {
        'app.kubernetes.io/managed-by': 'quorum-operator',
        'quorum-operator.io/consortium': 'demo',
        'quorum-operator.io/organization': 'alpha',
        'app.kubernetes.io/instance': 'alpha-member',
      };
      const ledger =
        '{"level":30,"time":"2026-01-01T00:00:00.000Z","program":"ledger","event":"block","chain":{"writer":"a/b","sequence":1,"previous":"00"}}';
      const owner = ['demo', 'alpha', 'alpha-member'];
      expect(run(ledger, podLabels, 'door')).toEqual(['1', '1767225600.000', ...owner, 'ledger', 'info', ledger]);
      for (const time of ['2024-02-29T23:59:59.123Z', '2100-03-01T00:00:00.000Z', '1999-12-31T12:30:00.500Z']) {
        const [, at] = run(ledger.replace('2026-01-01T00:00:00.000Z', time), podLabels, 'door');
        expect(Number(at)).toBe(Date.parse(time) / 1000);
      }
      const geth = '{"lvl":"warn","msg":"Round change","t":"2026-01-01T00:00:00Z"}';
      expect(run(geth, podLabels, 'geth')).toEqual(['1', '1767225600.000', ...owner, 'geth', 'warn', geth]);
      expect(run('{"lvl":"eror"}', podLabels, 'geth').slice(-2)).toEqual(['error', '{"lvl":"eror"}']);
      const tessera = '2026-01-01 00:00:00.000 [main] INFO  c.q.t.Launcher - started';
      expect(run(tessera, podLabels, 'tessera')).toEqual(['2', ...owner, 'tessera', 'info', tessera]);
      const helm = { 'app.kubernetes.io/managed-by': 'Helm', 'app.kubernetes.io/instance': 'release' };
      const operator = { ...helm, 'app.kubernetes.io/name': 'quorum-operator' };
      const own = '{"level":40,"time":"2026-01-01T00:00:00.000Z","program":"quorum-operator"}';
      expect(run(own, operator, 'operator')).toEqual([
        '1',
        '1767225600.000',
        '',
        '',
        'release',
        'quorum-operator',
        'warn',
        own,
      ]);
      expect(run('{"level":30}', helm, 'x')[0]).toBe('-1');
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
);
