import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { resourceMetrics } from './resource-metrics.ts';

const node = (status: string, reason: string) => ({
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'QuorumNode',
  metadata: { name: 'alpha-validator', namespace: 'demo-alpha' },
  spec: { consortiumRef: { name: 'demo' }, organization: 'alpha' },
  status: { conditions: [{ type: 'Ready', status, reason, message: '', lastTransitionTime: '' }] },
});

test('exports one series per condition and drops the previous one', async () => {
  const registry = new Registry();
  let resources = [node('True', 'Serving')];
  resourceMetrics(registry, { resources: () => resources as never, pods: () => [] });
  const series = async () =>
    (await registry.getSingleMetricAsString('quorum_condition')).split('\n').filter((line) => !line.startsWith('#'));
  const labels =
    'kind="QuorumNode",namespace="demo-alpha",name="alpha-validator",consortium="demo",organization="alpha",type="Ready"';
  expect(await series()).toEqual([`quorum_condition{${labels},reason="Serving"} 1`]);
  resources = [node('Unknown', 'NotObserved')];
  expect(await series()).toEqual([`quorum_condition{${labels},reason="NotObserved"} -1`]);
});

test('exports failed container exits, and attestation expiry at the end of the last day', async () => {
  const registry = new Registry();
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'alpha-member-0',
      namespace: 'demo-alpha',
      labels: {
        'app.kubernetes.io/instance': 'alpha-member',
        'quorum-operator.io/consortium': 'demo',
        'quorum-operator.io/organization': 'alpha',
      },
    },
    status: {
      containerStatuses: [
        { name: 'geth', lastState: { terminated: { exitCode: 112, finishedAt: '2026-01-01T00:00:10Z' } } },
      ],
      initContainerStatuses: [
        { name: 'genesis-init', state: { terminated: { exitCode: 0, finishedAt: '2026-01-01T00:00:01Z' } } },
      ],
    },
  };
  const consortium = {
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'Consortium',
    metadata: { name: 'demo' },
    spec: {
      consensus: { blockPeriodSeconds: 20, requestTimeoutSeconds: 30 },
      attestations: [
        { control: 'tessera.allowlist-mfa', subject: 'alpha', by: 'x', date: '2026-01-01', expires: '2026-06-30' },
      ],
    },
  };
  resourceMetrics(registry, { resources: () => [consortium] as never, pods: () => [pod] as never });
  const text = await registry.metrics();
  expect(text).toContain(
    'quorum_container_failed_timestamp_seconds{consortium="demo",organization="alpha",namespace="demo-alpha",node="alpha-member",container="geth",exit_code="112"} 1767225610',
  );
  expect(text).not.toContain('genesis-init');
  expect(text).toContain(
    `quorum_attestation_not_after_seconds{consortium="demo",control="tessera.allowlist-mfa",subject="alpha"} ${Date.UTC(2026, 6, 1) / 1000}`,
  );
  expect(text).toContain('quorum_consortium_request_timeout_seconds{consortium="demo"} 30');
});

test("derives an imported chain's timeouts from its genesis", async () => {
  const registry = new Registry();
  const times = { block: 0, blockPeriodSeconds: 5, emptyBlockPeriodSeconds: 60, requestTimeoutSeconds: 20 };
  const consortium = {
    kind: 'Consortium',
    metadata: { name: 'demo' },
    spec: { consensus: { blockPeriodSeconds: 2, requestTimeoutSeconds: 3, maxRequestTimeoutSeconds: 30 } },
    status: { genesis: { consensus: [times] } },
  };
  resourceMetrics(registry, { resources: () => [consortium] as never, pods: () => [] });
  const text = await registry.metrics();
  expect(text).toContain('quorum_consortium_request_timeout_seconds{consortium="demo"} 20');
  // Rounds end after 20 s, 60 s, 140 s and 300 s.
  expect(text).toContain('quorum_consortium_fresh_block_seconds{consortium="demo"} 305');
});

test('marks only a Consortium whose hibernation has begun', async () => {
  const registry = new Registry();
  const consortiums = Object.entries({ asleep: { phase: 'Stopping' }, refused: undefined }).map(
    ([name, hibernation]) => ({
      kind: 'Consortium',
      metadata: { name },
      spec: { hibernate: true },
      status: { observedGeneration: 1, hibernation },
    }),
  );
  resourceMetrics(registry, { resources: () => consortiums as never, pods: () => [] });
  const lines = (await registry.getSingleMetricAsString('quorum_consortium_hibernated')).split('\n');
  expect(lines.filter((line) => !line.startsWith('#'))).toEqual([
    'quorum_consortium_hibernated{consortium="asleep"} 1',
  ]);
});
