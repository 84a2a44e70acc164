import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { PodSettings } from '@quorum-operator/common/api/pod.ts';
import type { Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { describe, expect, test } from 'vitest';
import { consortium } from '../../../../test/consortium/testing.ts';
import { observe, quorumNode } from '../../../../test/quorum-node/testing.ts';
import { nodeStatefulSet } from '../../../controllers/quorum-node/build/stateful-set.ts';
import { parentOf, podPlanOf } from '../../../controllers/quorum-node/plan.ts';
import { templateKey } from '../../../controllers/quorum-node/rollout/roll-back.ts';
import { backupPodSettings } from '../../backup/pod-settings.ts';
import type { ControllerDeps } from '../../deps.ts';
import { isStuckWithOldSettings, jobProblem } from '../jobs/stuck-job.ts';
import { mergePodSettings, withPodSettings } from './pod-settings.ts';

const spread = (topologyKey: string, maxSkew = 1) => ({
  topologyKey,
  maxSkew,
  whenUnsatisfiable: 'ScheduleAnyway' as const,
});
const tolerates = (key: string) => ({ key, operator: 'Exists' as const });

test.each<[string, PodSettings, PodSettings, PodSettings]>([
  [
    'maps by key',
    { labels: { a: '1', b: '1' }, annotations: { a: '1' }, nodeSelector: { os: 'linux', pool: 'a' } },
    { labels: { b: '2' }, annotations: { b: '2' }, nodeSelector: { pool: 'b' } },
    { labels: { a: '1', b: '2' }, annotations: { a: '1', b: '2' }, nodeSelector: { os: 'linux', pool: 'b' } },
  ],
  [
    'tolerations as a union',
    { tolerations: [tolerates('a')] },
    { tolerations: [{ operator: 'Exists', key: 'a' }, tolerates('b')] },
    { tolerations: [tolerates('a'), tolerates('b')] },
  ],
  [
    'pull Secrets as a union',
    { imagePullSecrets: [{ name: 'a' }] },
    { imagePullSecrets: [{ name: 'b' }, { name: 'a' }] },
    { imagePullSecrets: [{ name: 'a' }, { name: 'b' }] },
  ],
  [
    'spread constraints by topologyKey',
    { topologySpreadConstraints: [spread('zone'), spread('rack')] },
    { topologySpreadConstraints: [spread('zone', 2)] },
    { topologySpreadConstraints: [spread('rack'), spread('zone', 2)] },
  ],
  ['an absent priority class', { priorityClassName: 'a' }, {}, { priorityClassName: 'a' }],
  ['a different priority class', { priorityClassName: 'a' }, { priorityClassName: 'b' }, { priorityClassName: 'b' }],
  ['an empty priority class', { priorityClassName: 'a' }, { priorityClassName: '' }, {}],
])('merges %s', (_, defaults, own, expected) => {
  expect(mergePodSettings(defaults, undefined, own)).toStrictEqual(expected);
});

describe('a pod template', () => {
  const built = nodeStatefulSet(parentOf(observe()), podPlanOf(observe(), 'config'));
  const template = (settings?: PodSettings) => withPodSettings(built, settings).spec.template;

  test('gets the settings and keeps every field that its builder set', () => {
    const { labels, annotations } = built.spec.template.metadata!;
    const overwritten = (map: object = {}) => ({
      ...Object.fromEntries(Object.keys(map).map((key) => [key, 'x'])),
      team: 'a',
    });
    const scheduling = {
      nodeSelector: { pool: 'a' },
      tolerations: [tolerates('a')],
      priorityClassName: 'a',
      imagePullSecrets: [{ name: 'a' }],
    };
    const { metadata, spec } = template({
      labels: overwritten(labels),
      annotations: overwritten(annotations),
      ...scheduling,
    });
    expect(metadata).toMatchObject({ labels: { ...labels, team: 'a' }, annotations: { ...annotations, team: 'a' } });
    expect(spec).toEqual({ ...built.spec.template.spec, ...scheduling });
  });

  test('opts out of service meshes unless the settings opt in', () => {
    expect(template().metadata).toMatchObject({
      labels: {
        'sidecar.istio.io/inject': 'false',
        'istio.io/dataplane-mode': 'none',
        'kuma.io/sidecar-injection': 'disabled',
      },
      annotations: { 'linkerd.io/inject': 'disabled', 'consul.hashicorp.com/connect-inject': 'false' },
    });
    const annotations = { 'linkerd.io/inject': 'enabled', 'sidecar.istio.io/inject': 'true' };
    const { metadata } = template({ annotations, labels: { 'istio.io/dataplane-mode': 'ambient' } });
    expect(metadata).toMatchObject({ annotations, labels: { 'istio.io/dataplane-mode': 'ambient' } });
    expect(metadata!.labels!['sidecar.istio.io/inject']).toBeUndefined();
  });

  test('opts out of monitoring agents unless the settings opt in', () => {
    const injection = (value: string): PodSettings => ({
      labels: { 'admission.datadoghq.com/enabled': value },
      annotations: {
        'dynatrace.com/inject': value,
        'sidecar.opentelemetry.io/inject': value,
        'instrumentation.opentelemetry.io/inject-java': value,
        'instrumentation.opentelemetry.io/inject-nodejs': value,
      },
    });
    expect(template().metadata).toMatchObject(injection('false'));
    expect(template(injection('true')).metadata).toMatchObject(injection('true'));
  });

  test('spreads over pods of the same component and role unless a selector is given', () => {
    const withSelector = { ...spread('rack'), labelSelector: { matchLabels: { team: 'a' } } };
    const matchLabels = {
      'app.kubernetes.io/name': 'goquorum',
      'quorum-operator.io/component': 'node',
      'quorum-operator.io/role': 'validator',
    };
    expect(
      template({ topologySpreadConstraints: [spread('zone'), withSelector] }).spec.topologySpreadConstraints,
    ).toEqual([{ ...spread('zone'), labelSelector: { matchLabels } }, withSelector]);
  });
});

test('every use of a pod builder applies the pod settings', () => {
  const source = join(import.meta.dirname, '..', '..', '..');
  const files = globSync('**/*.ts', { cwd: source })
    .filter((file) => !file.endsWith('.test.ts'))
    .map((file) => readFileSync(join(source, file), 'utf8'));
  const builders = files
    .filter((text) => /\bcontainers: \[(?!'name')/.test(text))
    .map((text) =>
      text
        .split(/^export function /m)
        .filter((body) => /\btemplate: \{/.test(body))
        .map((body) => /^\w+/.exec(body)![0]),
    );
  expect(builders.length).toBeGreaterThanOrEqual(10);
  for (const names of builders) expect(names, 'a file with containers exports its builder').not.toEqual([]);
  const all = files.join('\n');
  for (const name of builders.flat()) {
    const calls = [...all.matchAll(new RegExp(String.raw`(withPodSettings\(\s*)?(?<!function )\b${name}\(`, 'g'))];
    expect(new Set(calls.map(([, wrapped]) => wrapped !== undefined)), `${name} is wrapped in withPodSettings`).toEqual(
      new Set([true]),
    );
  }
});

test('corrected pod settings start a new rollout, which ends a rollback', () => {
  const { node, operator } = observe();
  const pod = { nodeSelector: { pool: 'b' } };
  const before = templateKey({ node, operator });
  expect(templateKey({ node, operator: { ...operator, podDefaults: { labels: {} } } })).toBe(before);
  expect(templateKey({ node, operator: { ...operator, podDefaults: pod } })).not.toBe(before);
  expect(templateKey({ node: { ...node, spec: { ...node.spec, pod } }, operator })).not.toBe(before);
});

test("backup Jobs inherit their node's scheduling and the pull Secrets for the restore test", () => {
  const { metadata, spec } = quorumNode();
  const pod = {
    labels: { own: 'x' },
    priorityClassName: 'validator',
    nodeSelector: { pool: 'node' },
    tolerations: [tolerates('node')],
    imagePullSecrets: [{ name: 'geth' }],
  };
  const tessera = { metadata, spec: { ...spec, pod: { imagePullSecrets: [{ name: 'tessera' }] } } };
  const informers = {
    of: ({ kind }: ResourceType) => ({
      get: () => (kind === 'Consortium' ? consortium() : { metadata, spec: { ...spec, pod } }),
      list: () => (kind === 'TesseraNode' ? [tessera] : []),
    }),
  };
  const podDefaults = { nodeSelector: { pool: 'default' } };
  const settings = (backup: object) =>
    backupPodSettings(
      { informers, config: { podDefaults } } as unknown as ControllerDeps,
      { metadata, spec: backup } as QuorumBackup,
    );
  expect(settings({})).toEqual(podDefaults);
  expect(
    settings({
      restoreTest: true,
      chainData: { nodeRef: { name: metadata.name } },
      pod: { tolerations: [tolerates('backup')] },
    }),
  ).toEqual({
    nodeSelector: { pool: 'node' },
    tolerations: [tolerates('node'), tolerates('backup')],
    imagePullSecrets: [{ name: 'geth' }, { name: 'tessera' }],
  });
});

describe('a Job', () => {
  const bare: Job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'job', uid: 'job' },
    spec: { template: { metadata: { labels: {} }, spec: { containers: [] } } },
  };
  const before = { priorityClassName: 'before' };
  const podOf = (status: object, uid = 'job') =>
    ({ metadata: { name: 'pod', ownerReferences: [{ uid }] }, status }) as unknown as Pod;
  const tainted = {
    conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'taint' }],
  };
  const notPulled = { initContainerStatuses: [{ name: 'a', state: { waiting: { reason: 'ImagePullBackOff' } } }] };

  test.each<[string, object, Pod[], boolean]>([
    ['whose pod is unschedulable', { active: 1 }, [podOf(tainted)], true],
    ['whose image cannot be pulled', { active: 1 }, [podOf(notPulled)], true],
    ['whose pod was rejected', {}, [], true],
    ['that is running', { active: 1 }, [podOf({ phase: 'Running' }), podOf(tainted, 'other')], false],
    ['whose pod is not in the cache yet', { active: 1 }, [], false],
    ['that has finished', { conditions: [{ type: 'Failed', status: 'True' }] }, [], false],
  ])('%s is replaced for new settings only if it is stuck', (_, status, pods, stuck) => {
    const job = { ...withPodSettings(bare, before), status };
    expect(isStuckWithOldSettings(job, pods, { priorityClassName: 'after' })).toBe(stuck);
    expect(isStuckWithOldSettings(job, pods, before)).toBe(false);
  });

  test('reports why its pod does not start', () => {
    expect(jobProblem(bare, [podOf(tainted, 'other'), podOf(notPulled)])).toBe('container a: ImagePullBackOff');
  });
});
